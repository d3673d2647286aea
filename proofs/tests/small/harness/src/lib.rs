//! Answers two questions about a one-file algorithm: does it keep its properties, and does it take
//! its model's steps? A [`Report`] gives both answers.
//!
//! This crate does not depend on the files. A macro such as [`check_mutex!`] takes the name of a
//! module, and makes only the calls that a user makes. So the same check serves the file, its
//! seeded bugs and its variants, and still compiles after a field is added.
//!
//! For [`raft`], [`paxos`] and the [`hash_ring`], this crate checks the properties, and
//! `bisim-small-proofs` the steps. For the [`mutex`], the [`counter`] and the [`thread_pool`], it
//! checks both, in three layers:
//!
//! 1. [`Programs`] draws short programs with proptest, and shrinks one that fails.
//! 2. loom explores the schedules of each program. The file under test is compiled against the
//!    [`stand_in`] for `std`, which reports each atomic operation, unlock, sleep and wake-up.
//! 3. For the second question, a mapping turns each reported step into an action of the model, by a
//!    fixed rule.

#![forbid(unsafe_code)]

pub mod counter;
mod explore;
pub mod hash_ring;
mod lockstep;
pub mod mutex;
pub mod paxos;
mod programs;
pub mod raft;
mod report;
mod run;
mod sampling;
mod schedule;
pub mod stand_in;
mod states_only;
mod step;
pub mod thread_pool;
mod watchdog;

pub use programs::Programs;
pub use report::{Answer, Question, Report};
pub use sampling::Sampling;
pub use states_only::StatesOnly;
pub use watchdog::{beat, watched};
