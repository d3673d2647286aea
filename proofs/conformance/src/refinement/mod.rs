//! Refinement, on every edge: is each step of a system a step that its model allows, and does
//! the system offer each step that the model allows?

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
    MOST_EXCEPTIONS, Mismatch, Refinement,
};
pub use outcome::{Coverage, Divergence, ExceptionCount, Failure, Refined, RefinedOf, RefinedPath};
pub use replay::replay_refinement;
pub use report::Claim;
pub use search::{MOST_STATES, refine};
