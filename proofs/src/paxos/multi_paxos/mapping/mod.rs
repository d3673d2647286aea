//! The refinement mapping from a cluster of Multi-Paxos nodes to the model `multi-paxos`.
//!
//! Each `Step` that a node records is the model's action of the same name. A resent proposal is a
//! stutter step, as is any event that records no step.
//!
//! The check compares acceptors and messages. An acceptor is the promise and the votes on a node's
//! disk. The messages come from the recorded steps: phase 2 has one for each slot, and a promise
//! lists all votes, even those that the real message omits. The model has no state for leaders or
//! learners, so `output` checks each decision against the values that the model has chosen.

mod output;
mod paxos;
mod snapshots;

use std::marker::PhantomData;
use std::sync::Arc;

use bisim::consensus::Request;
use bisim::paxos::multi_paxos::{Ballot, Log, LogIndex, Members, Message, Node, Role, Step, Timer};
use bisim::protocol::NodeId;
use bisim_models::paxos::multi_paxos::{self as model, Action, MultiPaxos, State, Vote, Voter};
use bisim_models::paxos::{Constants, ValueId};
use proptest::strategy::Strategy;

use super::scenarios::{EXPLORED, exceptions, situations};
use crate::cluster::{
    Bag, Bounds, Cluster, ClusterAction, Network, NodeMapping, NodeMutation, Nodes, NodesOf,
    Output, SentSet, Site, Situation, StateOf, small,
};
use crate::refinement::{Exception, Mismatch, Refinement as _};
use crate::shared::consensus::snapshots::{SnapshotMapping, Snapshots};

pub use paxos::SlotRefinesPaxos;

/// The refinement mapping from a cluster of Multi-Paxos nodes to the model `multi-paxos`. `N` is
/// the type of the network between the nodes.
pub struct MultiPaxosNodes<N = SentSet<Message<u64>>>(PhantomData<N>);

/// [`MultiPaxosNodes`] on a network that loses and duplicates messages.
pub type FaultyMultiPaxos = MultiPaxosNodes<Bag<Message<u64>>>;

/// The highest ballot within the bounds.
fn last_ballot(scope: &Bounds) -> u64 {
    u64::from(scope.nodes * scope.timeouts).min(100)
}

/// Returns the model's number of slots: the longest log in bounds, plus three that one event adds.
fn slots(scope: &Bounds) -> model::Slot {
    small(scope.max + 4)
}

impl<N: Network<Message<u64>> + Sync> NodeMapping for MultiPaxosNodes<N> {
    type Node = Node<u64>;
    type Model = MultiPaxos;
    type Network = N;
    type Scope = Bounds;

    const CLAIM: &'static str = "the implementation refines multi-paxos";
    const EXPLORED: &'static [Bounds] = EXPLORED;
    const SAMPLED: &'static str = "2 to 5 nodes";
    const DONE: &'static str = "a follower knows a decision";
    const LONGEST: usize = 1_200;

    fn cluster(scope: &Bounds) -> NodesOf<Self> {
        let members = Arc::new(Members::first(scope.nodes));
        let slots = LogIndex(slots(scope).into());
        let nodes = (0..scope.nodes).map(|id| Node::new(NodeId(id), Arc::clone(&members)));
        let commands = 1..=u64::from(scope.max);
        let requests = (0..scope.nodes).flat_map(|id| {
            commands.clone().map(move |command| (NodeId(id), Request::Propose(command)))
        });
        let cluster = Cluster::new(nodes.collect(), N::default())
            .with_requests(requests.collect())
            .without_write_names()
            .keeping_steps()
            .bounded_by(move |node| {
                node.server().is_none_or(|server| {
                    server.log().last_index() <= slots && server.promised().0 <= u8::MAX.into()
                })
            });
        // Heartbeats affect only timing, so a scope without network faults drops them.
        let heartbeats = |message: &Message<u64>| match message {
            Message::Accept(accept) => accept.entries.is_empty(),
            _ => false,
        };
        let cluster = if scope.faulty { cluster } else { cluster.losing(heartbeats) };
        let elections = |action: &ClusterAction<_>| {
            matches!(action, ClusterAction::Fire { timer: Timer::Election, .. })
        };
        let (longest, last) = (LogIndex(u64::from(scope.max) + 1), Ballot(last_ballot(scope)));
        let within = move |site: &Site<Node<u64>>| {
            site.disk.log.last_index() <= longest && site.disk.hard <= last
        };
        scope.bound(cluster, elections, within, |_, _| false)
    }

    fn model(scope: &Bounds) -> MultiPaxos {
        let last_ballot = small(last_ballot(scope) + u64::from(scope.nodes));
        // The model needs one more value than there are commands: value 0 is the no-op.
        let constants = Constants::new(small(scope.nodes), small(scope.max + 1), last_ballot);
        // `Forget` needs a vote that the next leader's quorum misses: three nodes and two ballots.
        let forgets = scope.nodes > 2 && scope.timeouts > 1;
        let majority = scope.nodes as usize / 2 + 1;
        MultiPaxos { constants, slots: slots(scope), quorums: [majority; 2], forgets }
    }

    fn map(nodes: &Nodes<Self>, state: &StateOf<Self>) -> State {
        let slots = nodes.specification().slots;
        let acceptors = state.sites.iter().map(|site| Voter {
            max_bal: promised(site.disk.hard),
            votes: votes(&site.disk.log, slots),
        });
        let acceptors = acceptors.collect();
        State {
            acceptors,
            msgs: state.taken.iter().filter_map(|step| message(step, slots)).collect(),
        }
    }

    fn actions(
        _: &Nodes<Self>,
        before: &StateOf<Self>,
        _: NodeId,
        step: &Step<u64>,
    ) -> Vec<Action> {
        // Resending a proposal to a lagging follower is a stutter step.
        let repeats = matches!(step, Step::Phase2a(..)) && before.taken.contains(step);
        if repeats { Vec::new() } else { vec![action(step)] }
    }

    fn observe(
        _: &Nodes<Self>,
        before: &StateOf<Self>,
        output: &Output<Self::Node>,
        after: &StateOf<Self>,
    ) -> Result<(), Mismatch> {
        output::observe(before, output, after)
    }

    fn exceptions(_: &Bounds) -> Vec<Exception<Nodes<Self>>> {
        exceptions::exceptions()
    }

    fn situations() -> Vec<Situation<Self::Node>> {
        situations::sampled()
    }

    fn scopes() -> impl Strategy<Value = Bounds> {
        Bounds::sampled(2..=5, 30..=30)
    }

    fn done(state: &StateOf<Self>) -> bool {
        let mut servers = state.sites.iter().filter_map(|site| site.node.as_ref()?.server());
        servers.any(|server| {
            matches!(server.role(), Role::Follower(_)) && server.decided() > LogIndex(0)
        })
    }
}

impl SnapshotMapping for FaultyMultiPaxos {
    const INSTALLS_FIRST: bool = true;

    /// Returns the last discarded slot. Entries that the log retains still count as votes.
    fn snapshot(log: &Log<u64>) -> LogIndex {
        log.discarded()
    }

    fn reports(state: &StateOf<Self>) -> <MultiPaxos as Snapshots>::Reports {
        let promises = state.taken.iter().filter_map(|step| match step {
            Step::Phase1b(acceptor, ballot, log) => {
                Some((small(acceptor.0), small(ballot.0), small(Self::snapshot(log).0)))
            }
            _ => None,
        });
        promises.collect()
    }

    /// Imitates large commands: in odd ballots, cuts each batch to half of its proposals. In most
    /// of those ballots, a batch that repeats decided slots is cut to one.
    fn large_commands() -> Option<NodeMutation<Self::Node>> {
        Some(NodeMutation::on_sending(|_, message| {
            if let Message::Accept(accept) = message
                && accept.ballot.0 % 2 == 1
            {
                let half = accept.entries.len().div_ceil(2);
                let is_tight = accept.ballot.0 % 8 != 7 && accept.after < accept.decided;
                accept.entries = accept.entries[..if is_tight { half.min(1) } else { half }].into();
            }
        }))
    }

    fn snapshot_situations() -> Vec<Situation<Self::Node>> {
        situations::snapshots().into_iter().chain(situations::batches()).collect()
    }
}

/// Returns the model's action for a step that a node recorded.
pub(super) fn action(step: &Step<u64>) -> Action {
    match step {
        Step::Phase1a(ballot) => Action::Phase1a { bal: small(ballot.0) },
        Step::Phase1b(acceptor, ballot, _) => {
            Action::Phase1b { acc: small(acceptor.0), bal: small(ballot.0) }
        }
        Step::Phase2a(ballot, at, command) => {
            Action::Phase2a { bal: small(ballot.0), slot: slot(*at), val: value(*command) }
        }
        Step::Phase2b(acceptor, ballot, at, command) => Action::Phase2b {
            acc: small(acceptor.0),
            bal: small(ballot.0),
            slot: slot(*at),
            val: value(*command),
        },
        Step::Forget(acceptor, at) => Action::Forget { acc: small(acceptor.0), slot: slot(*at) },
    }
}

/// Maps a promised ballot. No node leads in ballot 0, so it stands for no promise.
pub(super) fn promised(ballot: Ballot) -> Option<u8> {
    (ballot > Ballot(0)).then(|| small(ballot.0))
}

fn value(command: u64) -> ValueId {
    small(command)
}

fn slot(at: LogIndex) -> model::Slot {
    small(at.0 - 1)
}

/// Returns the vote that `log` holds in each of the model's slots.
pub(super) fn votes(log: &Log<u64>, slots: model::Slot) -> Vec<Vote> {
    let vote = |at| log.get(at).map(|entry| (small(entry.term.0), value(entry.command)));
    let mut votes = vec![None; slots.into()];
    for at in 0..log.last_index().0.min(slots.into()) {
        votes[at as usize] = vote(LogIndex(at + 1));
    }
    votes
}

pub(super) fn message(step: &Step<u64>, slots: model::Slot) -> Option<model::Message> {
    Some(match step {
        Step::Phase1a(ballot) => model::Message::OneA { bal: small(ballot.0) },
        Step::Phase1b(acceptor, ballot, log) => model::Message::OneB {
            acc: small(acceptor.0),
            bal: small(ballot.0),
            votes: votes(log, slots),
        },
        Step::Phase2a(ballot, at, command) => {
            model::Message::TwoA { bal: small(ballot.0), slot: slot(*at), val: value(*command) }
        }
        Step::Phase2b(acceptor, ballot, at, command) => model::Message::TwoB {
            acc: small(acceptor.0),
            bal: small(ballot.0),
            slot: slot(*at),
            val: value(*command),
        },
        Step::Forget(..) => return None,
    })
}
