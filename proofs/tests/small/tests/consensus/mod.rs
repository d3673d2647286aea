//! The checks that the small Raft and Paxos share: sampled runs, and an exhaustive search.

mod calm;
mod paxos;
mod raft;
mod sample;
mod schedule;
mod search;

use bisim_conformance::PlainModel;
use bisim_models::common::Model;
use bisim_small_proofs::cluster::{Algorithm, Cluster, Difference, Event};

use calm::Calm;
pub(crate) use sample::sample;
pub(crate) use search::{Bounds, explore};

/// The parts of the checks that differ between the algorithms.
pub(crate) trait Checked: Algorithm<Model: PlainModel> {
    /// The most events of a sampled run, for each node.
    const EVENTS_PER_NODE: usize;

    /// The number of sampled runs with three nodes. The other sizes get a part of that.
    const CASES: u32;

    /// The kinds of messages.
    const KINDS: &'static [&'static str];

    /// Returns the weight of an event of a node, where a message in flight has 64. `haste` is the
    /// weight of an event that starts a term or a ballot.
    fn weight(node: &Self::Node, event: Event, haste: u32) -> u32;

    /// Runs without faults until the connected nodes have decided.
    fn make_progress(calm: &mut Calm<'_, Self>) -> Result<(), Difference>;

    /// Returns whether a search goes on after an event that has led to this cluster.
    fn is_within(cluster: &Cluster<Self>, path: &[Event], bounds: &Bounds) -> bool;

    /// Returns the state of the model, if the nodes and the network do not determine its future.
    fn history(state: &StateOf<Self>) -> Option<&StateOf<Self>>;
}

type StateOf<A> = <<A as Algorithm>::Model as Model>::State;
