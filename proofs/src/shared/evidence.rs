//! The types that describe a target (a model with its implementations and seeded bugs), and the
//! options and reports of its checks. They are re-exported from [`bisim_conformance`].

pub use bisim_conformance::evidence::*;
pub use bisim_conformance::target::*;
