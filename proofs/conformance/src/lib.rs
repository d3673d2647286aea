//! Checks an implementation against its Stateright model.

#![forbid(unsafe_code)]

pub use bisim_checker as checker;
use bisim_checker::{explorer, report};
pub use bisim_models::common as spec;

mod cases;
pub mod cluster;
pub mod evidence;
pub mod nodes;
pub mod refinement;
pub mod sampling;
pub mod sequences;
pub mod simulation;
pub mod target;
#[cfg(feature = "threads")]
pub mod threads;
