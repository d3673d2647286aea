//! The clusters of Paxos nodes that are explored and sampled.

mod exceptions;
mod scope;

use bisim::paxos::{Message, Node};
use proptest::prelude::Strategy;

use super::Implementation;
use crate::cluster::{ClusterAction, RememberedBag, SentSet, Shared, Site, kind_of, kinds};
use crate::sampling::Scheduled;

pub use scope::{PaxosCluster, PaxosScope, PaxosState, Proposal, chosen};

/// The network of the exhaustive checks. As in `Paxos.tla`, it is the set of all messages ever
/// sent, and can deliver each any number of times.
pub type Published = SentSet<Message<Proposal>>;

/// The network of the checks on random schedules. It loses, duplicates and reorders messages.
pub type Faulty = RememberedBag<Message<Proposal>>;

/// The bounds within which the implementation is checked exhaustively against the model: two
/// ballots with one crash, three ballots without a crash, and two ballots with the messages that
/// only liveness needs.
pub const REFINED: [PaxosScope; 3] =
    [SMALL.with_crashes(1), SMALL.with_max_ballot(2), PaxosScope { progress: true, ..SMALL }];

/// Small bounds, with two proposers and three acceptors, that a search exhausts in seconds.
pub const SMALL: PaxosScope = PaxosScope {
    proposers: 2,
    acceptors: 3,
    learners: 1,
    all_roles: false,
    max_ballot: 1,
    crashes: 0,
    values: 2,
    progress: false,
};

impl Scheduled for Implementation<Faulty> {
    const SAMPLED: &'static str = "3 to 7 nodes, each with all three roles";
    const DONE: &'static str = "a value was learned";
    const KINDS: &'static [(&'static str, u32)] = &kinds(false);

    fn kind_of(action: &ClusterAction<Node<Proposal>>) -> usize {
        kind_of(action)
    }

    /// Draws scopes with 3 values, up to 20 crashes, and more ballots than a schedule can use.
    fn scopes() -> impl Strategy<Value = PaxosScope> {
        (3..=7_u32).prop_map(|nodes| PaxosScope {
            proposers: nodes,
            acceptors: nodes,
            learners: nodes,
            all_roles: true,
            max_ballot: 250,
            crashes: 20,
            values: 3,
            progress: true,
        })
    }

    fn sites(state: &PaxosState<Faulty>) -> &[Shared<Site<Self::Node>>] {
        &state.sites
    }

    fn cluster_action(action: &ClusterAction<Self::Node>) -> Option<&ClusterAction<Self::Node>> {
        Some(action)
    }

    fn done(&self, state: &PaxosState<Faulty>) -> bool {
        !state.replies.is_empty()
    }
}
