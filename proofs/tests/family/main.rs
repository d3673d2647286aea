//! The named tests of some families, without the other families and the command line:
//! `cargo test -p bisim-family -F lock mutex::sampled`.
//!
//! This is a second root for the sources of `bisim-proofs`. It stands for that crate, so that the
//! same tests compile against both.
//!
//! The features that select the families are here, so that `bisim-proofs` has only one
//! configuration. A crate for each family would make the shared harness public. The price of a
//! second root is that no family may use another.

#![allow(dead_code, unused_imports, unreachable_pub, reason = "the other families are missing")]
#![allow(unfulfilled_lint_expectations, reason = "a test exports nothing that needs documentation")]

extern crate self as bisim_proofs;

use bisim_checker as checker;
use bisim_checker::{liveness, report};
use bisim_conformance::{refinement, sampling, sequences, threads};
use catalogue::{targets, theorems};
use properties::runner;
use shared::{cluster, evidence, simulation};

#[path = "../../src/catalogue/mod.rs"]
mod catalogue;
#[path = "../../src/shared/mod.rs"]
mod shared;
#[path = "../../src/cli"]
mod cli {
    mod baseline;
    pub use baseline::{Baseline, Known};
}

#[cfg(feature = "counter")]
#[path = "../../src/counter/mod.rs"]
mod counter;
#[cfg(feature = "lock")]
#[path = "../../src/lock/mod.rs"]
mod lock;
#[cfg(feature = "channel")]
#[path = "../../src/channel/mod.rs"]
mod channel;
#[cfg(feature = "scheduler")]
#[path = "../../src/scheduler/mod.rs"]
mod scheduler;
#[cfg(feature = "rpc")]
#[path = "../../src/rpc/mod.rs"]
mod rpc;
#[cfg(feature = "paxos")]
#[path = "../../src/paxos/mod.rs"]
mod paxos;
#[cfg(feature = "raft")]
#[path = "../../src/raft/mod.rs"]
mod raft;
#[cfg(feature = "zab")]
#[path = "../../src/zab/mod.rs"]
mod zab;
#[cfg(feature = "service")]
#[path = "../../src/service/mod.rs"]
mod service;
#[cfg(feature = "hash_ring")]
#[path = "../../src/hash_ring/mod.rs"]
mod hash_ring;
#[cfg(feature = "classics")]
#[path = "../../src/classics/mod.rs"]
mod classics;

/// The targets of the chosen families, in reading order.
const FAMILIES: &[&[shared::entry::Entry]] = &[
    #[cfg(feature = "counter")]
    counter::ENTRIES,
    #[cfg(feature = "lock")]
    lock::ENTRIES,
    #[cfg(feature = "channel")]
    channel::ENTRIES,
    #[cfg(feature = "scheduler")]
    scheduler::ENTRIES,
    #[cfg(feature = "rpc")]
    rpc::ENTRIES,
    #[cfg(feature = "paxos")]
    paxos::ENTRIES,
    #[cfg(feature = "raft")]
    raft::ENTRIES,
    #[cfg(feature = "zab")]
    zab::ENTRIES,
    #[cfg(feature = "service")]
    service::ENTRIES,
    #[cfg(feature = "hash_ring")]
    hash_ring::ENTRIES,
    #[cfg(feature = "classics")]
    classics::ENTRIES,
];

#[allow(clippy::result_large_err, reason = "a test returns one result")]
#[path = "../properties"]
mod properties {
    #[cfg(feature = "channel")]
    mod channel;
    #[cfg(feature = "classics")]
    mod classics;
    #[cfg(feature = "counter")]
    mod counter;
    #[cfg(feature = "hash_ring")]
    mod hash_ring;
    #[cfg(feature = "lock")]
    mod lock;
    #[cfg(feature = "paxos")]
    mod paxos;
    #[cfg(feature = "raft")]
    mod raft;
    #[cfg(feature = "rpc")]
    mod rpc;
    #[cfg(feature = "scheduler")]
    mod scheduler;
    #[cfg(feature = "service")]
    mod service;
    #[cfg(feature = "zab")]
    mod zab;
    pub(crate) mod runner;

    pub(crate) const FAMILIES: &[runner::Family] = &[
        #[cfg(feature = "counter")]
        counter::FAMILY,
        #[cfg(feature = "lock")]
        lock::FAMILY,
        #[cfg(feature = "channel")]
        channel::FAMILY,
        #[cfg(feature = "scheduler")]
        scheduler::FAMILY,
        #[cfg(feature = "rpc")]
        rpc::FAMILY,
        #[cfg(feature = "paxos")]
        paxos::FAMILY,
        #[cfg(feature = "raft")]
        raft::FAMILY,
        #[cfg(feature = "zab")]
        zab::FAMILY,
        #[cfg(feature = "service")]
        service::FAMILY,
        #[cfg(feature = "hash_ring")]
        hash_ring::FAMILY,
        #[cfg(feature = "classics")]
        classics::FAMILY,
    ];
}

fn main() -> std::process::ExitCode {
    runner::run(properties::FAMILIES, |family| format!("cargo test -p bisim-family -F {family}"))
}
