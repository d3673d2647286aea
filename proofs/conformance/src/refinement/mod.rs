//! Exhaustive refinement checks of a *concrete* system against an *abstract* model.
//!
//! A [`Refinement`] maps each concrete state to an abstract state, its *image*. It maps each
//! concrete transition to a list of model actions, its *label*. A transition with an empty label is
//! a *stutter*. [`refine`] checks that the model allows every concrete transition. It also checks
//! *coverage*: that the concrete system can take every action that the model enables.

mod bounded;
mod coverage;
mod edge;
mod evidence;
mod expand;
mod judge;
mod mapping;
mod outcome;
mod replay;
mod report;
mod search;
mod stutters;

pub use bounded::BoundedRefinement;
pub use edge::check_edge;
pub(crate) use evidence::replayed;
pub use evidence::{Edges, concrete};
pub use mapping::{
    AbstractAction, AbstractState, ConcreteAction, ConcreteState, Exception, LabelledEnd,
    MOST_EXCEPTIONS, Mismatch, RefinedOf, RefinedPath, Refinement,
};
pub use outcome::{Coverage, Divergence, ExceptionCount, Failure, Refined};
pub use replay::replay_refinement;
pub use report::Claim;
pub use search::{MOST_STATES, refine};
