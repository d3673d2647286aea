//! Checks a cluster of real protocol nodes against its model on random schedules.
//!
//! A schedule is a list of [`Choice`]s, each of which picks one enabled action: a message is
//! delivered, duplicated or lost, a write becomes durable, a timer fires, or a node crashes. After
//! each action, the model takes the steps that the node recorded, and must reach the state that the
//! refinement mapping gives. A failing schedule is shrunk. The same seed gives the same schedules.
//!
//! Each schedule has its own random weights and kinds of faults, isolates nodes for a while, and
//! delays messages. If the protocol defines coverage goals ([`Situation`]s), faults are injected
//! right after the critical ones, and some schedules continue a run that has reached a rare one.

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
pub use run::{Failed, Sampled, Sampling, sample};
pub use swarm::Choice;
pub(crate) use visit::visit;
pub use walk::Walk;

use proptest::strategy::Strategy;

use crate::cluster::{ClusterAction, NodeRefinement, Shared, Site, Situation};
use crate::refinement::{ConcreteAction, ConcreteState};

/// The default of [`Scheduled::LONGEST`].
pub(crate) const LONGEST: usize = 500;

/// A cluster of protocol nodes that can be checked against its model on random schedules.
pub trait Scheduled: NodeRefinement {
    /// A short description, for reports, of the clusters that the schedules run on.
    const SAMPLED: &'static str;
    /// The goal that [`done`](Scheduled::done) tests, in words, such as "a client was answered".
    const DONE: &'static str;
    /// The name of each kind of action, and its weight: the relative frequency of choosing it.
    const KINDS: &'static [(&'static str, u32)];
    /// The maximum length of a schedule, in choices of an action. A quick run caps it at 500.
    const LONGEST: usize = LONGEST;
    /// The name of this check in trace files. It must be unique among the checks of an algorithm.
    const TRACED_AS: &'static str = "nodes on schedules";

    /// Returns the kind of `action`, as an index into [`KINDS`](Scheduled::KINDS).
    fn kind_of(action: &ConcreteAction<Self>) -> usize;

    /// Returns the proptest strategy that generates the cluster bounds for each schedule.
    fn scopes() -> impl Strategy<Value = Self::Scope>;

    /// Returns whether a run has reached its goal. A sample in which no run does so is vacuous.
    fn done(&self, state: &ConcreteState<Self>) -> bool;

    /// Returns the coverage goals: rare cases that a sample must reach. Defaults to none. To use
    /// them, also implement [`sites`](Self::sites) and [`cluster_action`](Self::cluster_action).
    fn situations() -> Vec<Situation<Self::Node>> {
        Vec::new()
    }

    /// Returns each node of a state with its disk. Defaults to an empty slice.
    fn sites(_state: &ConcreteState<Self>) -> &[Shared<Site<Self::Node>>] {
        &[]
    }

    /// Converts an action to a cluster action, or returns `None` (the default) if it is not one.
    /// The sampler needs this to isolate nodes, delay messages and aim faults.
    fn cluster_action(_action: &ConcreteAction<Self>) -> Option<&ClusterAction<Self::Node>> {
        None
    }
}
