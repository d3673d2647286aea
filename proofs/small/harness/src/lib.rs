//! Answers two questions about a one-file algorithm: does it keep its properties, and does it take
//! its model's steps? A [`Report`] gives both answers.
//!
//! This crate does not depend on the files. A macro such as [`check_mutex!`] takes the name of a
//! module, and makes only the calls that a user makes. So the same check serves the file, its
//! seeded bugs and its variants, and still compiles after a field is added.
//!
//! For [`raft`], [`paxos`] and the [`hash_ring`], this crate checks the properties, and
//! `bisim-small-proofs` the steps. For the [`mutex`], the [`counter`] and the [`thread_pool`], it
//! checks both: [`Programs`] draws and shrinks short programs, and [`bisim_small_runner`] explores
//! each under loom.

#![forbid(unsafe_code)]

pub mod counter;
pub mod hash_ring;
pub mod mutex;
pub mod paxos;
mod programs;
pub mod raft;
mod report;
mod sampling;
mod states_only;
pub mod thread_pool;

pub use bisim_small_runner::{Question, beat, new_counter, new_mutex, new_thread_pool};
pub use programs::Programs;
pub use report::{Answer, Report, watched};
pub use sampling::Sampling;
pub use states_only::StatesOnly;
