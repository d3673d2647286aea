//! The fault simulator: [`bisim_conformance::simulation`], with replicas of a key-value store over
//! the suite's consensus algorithms.

mod replicas;
pub mod services;
mod settings;

pub use bisim_conformance::simulation::*;
pub use replicas::{Algorithm, Replicas};
pub use settings::ReplicaSettings;
