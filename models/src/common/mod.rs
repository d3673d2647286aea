//! The parts that all models share: the [`Spec`] trait, parameters, and small value types.

mod bag;
#[doc(hidden)]
pub mod derived;
mod draft;
mod fairness;
mod limit;
mod parameter;
mod property;
mod sequence;
mod set;
mod shared;
mod sorted;
mod spec;
mod symmetry;
mod temporal;

pub use bag::Bag;
pub use draft::Draft;
#[cfg(feature = "algorithms")]
pub(crate) use draft::{Taken, clone_by_fields};
pub use fairness::{FairActions, Fairness, KeyOfStep, Strength};
pub use limit::Limit;
pub use parameter::{Kind, Parameter, ParameterError, Params, Preset};
pub use property::{StateProperty, StepCondition, StepProperty};
pub use sequence::Sequence;
pub use set::SmallSet;
pub use shared::{Shared, SharedList};
pub use sorted::SortedSet;
pub use spec::{ActionClass, Disabled, Plain, Spec, Value};
pub use symmetry::Symmetry;
pub use temporal::{TemporalCondition, TemporalKind, TemporalProperty};

// The parts of Stateright that a model's file needs.
pub use stateright::{Expectation, Model, Property};
