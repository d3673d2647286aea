#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]

pub use bisim_checker as checker;
use bisim_checker::{explorer, heartbeat, report};
pub use bisim_models::common as spec;
pub use checker::Verdict;
pub use proptest;
pub use testing::{
    Calls, Lockstep, Operations, PanicWatch, PlainModel, Refines, Report, Step, Test,
};

mod cases;
pub mod cluster;
pub mod evidence;
pub mod nodes;
pub mod one_step;
mod panics;
mod progress;
pub mod recovery;
pub mod refinement;
mod rng;
pub mod sampling;
pub mod sequences;
mod service;
pub mod simulation;
mod simulator;
pub mod target;
mod testing;
#[cfg(feature = "threads")]
pub mod threads;
