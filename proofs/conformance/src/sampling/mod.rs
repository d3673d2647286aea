//! Random schedules of shipped nodes: proptest picks the actions, and the nodes and their model
//! take each step together.
//!
//! A schedule is a list of [`Choice`]s, each of which picks one of the actions that are possible
//! when its turn comes: a message arrives, arrives twice or is lost, a write becomes durable, a
//! timer fires, a node crashes. On every step the label that the implementation
//! recorded is taken on the model, and the model must end in the image of the implementation's
//! state. A schedule that fails shrinks to a short one. The seed decides everything.

mod evidence;
mod run;
mod walk;

pub use evidence::{Schedules, schedules};
pub use run::{Choice, Failed, Sampled, Sampling, sample};
pub use walk::Walk;

use proptest::strategy::Strategy;

use crate::cluster::NodeRefinement;
use crate::refinement::{ConcreteAction, ConcreteState};

/// Shipped nodes that can be run on random schedules.
pub trait Scheduled: NodeRefinement {
    /// The sampled clusters in a few words.
    const SAMPLED: &'static str;
    /// The meaning of [`done`](Scheduled::done): "a client was answered".
    const DONE: &'static str;
    /// The kinds of actions, each with its weight: how often it is picked.
    const KINDS: &'static [(&'static str, u32)];

    /// The kind of an action: an index into [`KINDS`](Scheduled::KINDS).
    fn kind_of(action: &ConcreteAction<Self>) -> usize;

    /// The sampled clusters.
    fn scopes() -> impl Strategy<Value = Self::Scope>;

    /// Returns whether the nodes have reached their purpose.
    fn done(&self, state: &ConcreteState<Self>) -> bool;
}
