//! Random schedules of shipped nodes: proptest picks the actions, and the nodes and their model
//! take each step together.
//!
//! A schedule is a list of [`Choice`]s, each of which picks one of the actions that are possible
//! when its turn comes: a message arrives, arrives twice or is lost, a write becomes durable, a
//! timer fires, a node crashes. On every step the label that the implementation
//! recorded is taken on the model, and the model must end in the image of the implementation's
//! state. A schedule that fails shrinks to a short one. The seed decides everything.
//!
//! Each case draws its own weights and kinds of faults, cuts nodes off for a while, and holds
//! messages back. If the protocol names [`Situation`]s, faults also follow the critical ones, and
//! some cases continue from a prefix that has reached a rare one.

mod case;
mod corpus;
mod evidence;
mod journal;
mod prepared;
mod run;
mod swarm;
mod visit;
mod walk;

pub use evidence::{Schedules, schedules};
pub use prepared::Prepared;
pub use run::{Choice, Failed, Sampled, Sampling, sample};
pub(crate) use visit::visit;
pub use walk::Walk;

use proptest::strategy::Strategy;

use crate::cluster::{ClusterAction, NodeRefinement, Shared, Site, Situation};
use crate::refinement::{ConcreteAction, ConcreteState};

/// The default of [`Scheduled::LONGEST`].
pub(crate) const LONGEST: usize = 500;

/// Shipped nodes that can be run on random schedules.
pub trait Scheduled: NodeRefinement {
    /// The sampled clusters in a few words.
    const SAMPLED: &'static str;
    /// The meaning of [`done`](Scheduled::done): "a client was answered".
    const DONE: &'static str;
    /// The kinds of actions, each with its weight: how often it is picked.
    const KINDS: &'static [(&'static str, u32)];
    /// The length of the longest schedule, in choices. A quick run keeps to the default.
    const LONGEST: usize = LONGEST;
    /// The name in trace files. Two sampled systems of one target need different names.
    const TRACED_AS: &'static str = "nodes on schedules";

    /// The kind of an action: an index into [`KINDS`](Scheduled::KINDS).
    fn kind_of(action: &ConcreteAction<Self>) -> usize;

    /// The sampled clusters.
    fn scopes() -> impl Strategy<Value = Self::Scope>;

    /// Returns whether the nodes have reached their purpose.
    fn done(&self, state: &ConcreteState<Self>) -> bool;

    /// The situations that a sample must reach; none by default. They need
    /// [`sites`](Self::sites) and [`cluster_action`](Self::cluster_action).
    fn situations() -> Vec<Situation<Self::Node>> {
        Vec::new()
    }

    /// Returns the nodes of a state with their disks, if the system is a cluster.
    fn sites(_state: &ConcreteState<Self>) -> &[Shared<Site<Self::Node>>] {
        &[]
    }

    /// Returns an action as that of a cluster. Without it, cases differ only in their weights.
    fn cluster_action(_action: &ConcreteAction<Self>) -> Option<&ClusterAction<Self::Node>> {
        None
    }
}
