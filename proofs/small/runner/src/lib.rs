//! Runs one program of a one-file algorithm. The caller draws the programs.
//!
//! [`run::isolated`] turns a panic, a deadlock or a hang into a counterexample. Inside it, the
//! function `explore` of the [`mutex`], the [`counter`] or the [`thread_pool`] does two things:
//!
//! 1. loom explores the schedules of the program. The file under test is compiled against the
//!    [`stand_in`] for `std`, which reports each atomic operation, unlock, sleep and wake-up.
//! 2. For [`Question::Steps`], a mapping turns each reported step into an action of the model, by a
//!    fixed rule.

#![forbid(unsafe_code)]

pub mod counter;
mod explore;
mod lockstep;
pub mod mutex;
pub mod run;
mod schedule;
pub mod stand_in;
mod step;
pub mod thread_pool;
mod watchdog;

pub use stand_in::spin::LONG_SPIN;
pub use watchdog::{beat, first_result};

/// A question about a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// Does the file keep the algorithm's properties? Only this question can call a change wrong.
    Properties,
    /// Does the file take the model's steps? A safe variant may not.
    Steps,
}
