//! The named tests of the family `classics`, at full size. This head is generated.
//!
//! `cargo test -p bisim-family -F classics` runs them. `docs/property-tests.md` has more.
//!
//! # abstract-lock
//!
//! - Tests: `abstract_lock::explored`, `abstract_lock::mutants`
//! - Model: `models/src/classics/mutual_exclusion/abstract_lock.rs`
//!
//! # dijkstra-mutex
//!
//! - Tests: `dijkstra_mutex::explored`, `dijkstra_mutex::mutants`
//! - Model: `models/src/classics/mutual_exclusion/dijkstra.rs`
//!
//! # bakery
//!
//! - Tests: `bakery::explored`, `bakery::mutants`
//! - Model: `models/src/classics/mutual_exclusion/bakery.rs`
//!
//! # lamport-mutex
//!
//! - Tests: `lamport_mutex::explored`, `lamport_mutex::mutants`
//! - Model: `models/src/classics/mutual_exclusion/lamport.rs`
//!
//! # readers-writers
//!
//! - Tests: `readers_writers::explored`, `readers_writers::mutants`
//! - Model: `models/src/classics/mutual_exclusion/readers_writers.rs`
//!
//! # peterson
//!
//! - Tests: `peterson::explored`, `peterson::refined`, `peterson::covered`, `peterson::mutants`
//! - Model: `models/src/classics/peterson/mod.rs`
//!
//! # two-phase-commit
//!
//! - Tests: `two_phase_commit::explored`, `two_phase_commit::mutants`
//! - Model: `models/src/classics/two_phase_commit/mod.rs`
//!
//! # termination-detection
//!
//! - Tests: `termination_detection::explored`, `termination_detection::mutants`
//! - Model: `models/src/classics/termination_detection/mod.rs`

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family::named("classics");
