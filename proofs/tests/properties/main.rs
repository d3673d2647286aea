//! One named test for each target and kind of evidence, such as `raft::sampled`.
//!
//! Each family's file lists its tests, and says where their models, code and generators are.
//! `runner` derives the common tests from the catalogue, and runs each in a process of its own.
//! `bisim-family` builds the same tests for one family alone.

#![allow(clippy::result_large_err, reason = "a test returns one result")]

mod channel;
mod classics;
mod counter;
mod hash_ring;
mod lock;
mod paxos;
mod raft;
mod rpc;
mod runner;
mod scheduler;
mod service;
mod zab;

const FAMILIES: &[runner::Family] = &[
    counter::FAMILY,
    lock::FAMILY,
    channel::FAMILY,
    scheduler::FAMILY,
    rpc::FAMILY,
    paxos::FAMILY,
    raft::FAMILY,
    zab::FAMILY,
    service::FAMILY,
    hash_ring::FAMILY,
    classics::FAMILY,
];

fn main() -> std::process::ExitCode {
    runner::run(FAMILIES, |_| "cargo test --release --test properties".to_owned())
}
