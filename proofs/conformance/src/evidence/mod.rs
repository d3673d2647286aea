//! Type-erased checks, reports and seeded bugs, which the `bisim` command runs and prints.

mod bug;
mod conformance;
mod explored;
mod stored;

#[doc(hidden)]
pub use crate::annotations::{deviates, deviates_next};
pub use bisim_checker::report::{CheckReport, PropertyInfo, PropertyReport};
pub use bisim_checker::{Instance, TargetModel, breaks, params_of, replay_path, stale, verdict_of};
pub use bug::{Bug, BugOptions, Deferred, Fate, Known, Mutant, Seeded, deferred, known};
pub use conformance::{ConformOptions, ConformReport, Conformance, Evidence, Figure};
pub use explored::{MutatedModel, explored, explored_at, walked};
pub(crate) use stored::from_value;
