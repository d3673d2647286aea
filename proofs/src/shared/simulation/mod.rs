//! A deterministic simulator that runs clusters in virtual time, with injected faults. This module
//! re-exports [`bisim_conformance::simulation`], and adds replicas of a key-value store on the
//! suite's consensus algorithms.

mod replicas;
pub mod services;
mod settings;

pub use bisim_conformance::simulation::*;
pub use replicas::{Algorithm, Replicas};
pub use settings::ReplicaSettings;
