//! Targets and their evidence, as the commands run and print them.

pub use bisim_conformance::evidence::*;
pub use bisim_conformance::target::*;
