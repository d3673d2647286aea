//! The refinement mapping from a cluster of Paxos nodes to the model `paxos`.
//!
//! Each `Step` that a node records, `Phase1a` to `Phase2b`, is the model's action of the same name.
//! The check compares acceptors and messages. An acceptor is the content of its node's disk. The
//! messages `1a` to `2b` are each `Prepare`, `Promise`, `Accept` and `Accepted` ever sent.
//!
//! A node's memory is not mapped, so counting a promise or a vote, or starting a write, is a
//! stutter step. So are refusals and learners' queries, which the model does not need: its leaders
//! may begin any ballot at any time, and its messages never disappear.

mod voting;

use bisim::paxos::{self as shipped, Message, Node, Record, Step};
use bisim::protocol::NodeId;
use bisim_models::common::SortedSet;
use bisim_models::paxos::paxos::{self as model, AcceptorState, Action, Paxos};
use bisim_models::paxos::{Acceptor, Ballot, Constants};

use super::scenarios::{PaxosCluster, PaxosScope, PaxosState, Proposal, REFINED, SMALL};
use crate::cluster::{
    ClusterAction, Envelope, NodeMutation, NodeRefinement, Remembers, Transition,
};
use crate::evidence::ConformOptions;
use crate::refinement::{ConcreteState, Exception, LabelledEnd, Mismatch, Refinement};
use crate::report::NodeEvent;

pub use voting::PaxosRefinesVoting;

/// The refinement mapping from a cluster of Paxos nodes to the model `paxos`. `N` is the type of
/// the network between the nodes.
pub struct Implementation<N: Remembers<Message<Proposal>>> {
    scope: PaxosScope,
    cluster: PaxosCluster<N>,
    specification: Paxos,
}

impl<N: Remembers<Message<Proposal>>> NodeRefinement for Implementation<N> {
    type Node = Node<Proposal>;
    type Scope = PaxosScope;

    fn new(scope: PaxosScope, bug: Option<NodeMutation<Node<Proposal>>>) -> Self {
        let small = |count: u32| u8::try_from(count).expect("the bounds of a scope are small");
        let constants =
            Constants::new(small(scope.acceptors), small(scope.values), small(scope.max_ballot));
        Self { scope, cluster: scope.cluster().mutated(bug), specification: Paxos { constants } }
    }

    fn memoized(self) -> Self {
        Self { cluster: self.cluster.memoized(), ..self }
    }

    fn scope(&self) -> &PaxosScope {
        &self.scope
    }

    fn bounds(options: &ConformOptions) -> Vec<PaxosScope> {
        match (options.exhaustive, options.quick) {
            (_, true) => vec![SMALL],
            (true, false) => REFINED.into(),
            (false, false) => Vec::new(),
        }
    }
}

impl<N: Remembers<Message<Proposal>>> Implementation<N> {
    /// Returns the ids of the proposers. Of `n` proposers, the one at `b % n` owns ballot `b`.
    pub(super) fn proposers(&self) -> &[NodeId] {
        self.cluster.nodes().first().map_or(&[], |node| node.members().proposers())
    }

    /// Returns the ids of the acceptors. The model's acceptor `i` is at index `i`.
    pub(super) fn acceptors(&self) -> &[NodeId] {
        self.cluster.nodes().first().map_or(&[], |node| node.members().acceptors())
    }

    /// Returns the model's acceptor for `node`, or `None` if the node is not an acceptor.
    pub fn acceptor(&self, node: NodeId) -> Option<Acceptor> {
        u8::try_from(self.acceptors().binary_search(&node).ok()?).ok()
    }

    pub(super) fn message(&self, envelope: &Envelope<Message<Proposal>>) -> Option<model::Message> {
        let acc = || self.acceptor(envelope.from);
        Some(match &envelope.message {
            Message::Prepare { ballot } => model::Message::OneA { bal: number(*ballot) },
            Message::Promise { ballot, accepted } => model::Message::OneB {
                acc: acc()?,
                bal: number(*ballot),
                mbal: accepted.as_ref().map(|vote| number(vote.ballot)),
                mval: accepted.as_ref().map(|vote| vote.value),
            },
            Message::Accept { ballot, value } => {
                model::Message::TwoA { bal: number(*ballot), val: *value }
            }
            Message::Accepted { ballot, value } => {
                model::Message::TwoB { acc: acc()?, bal: number(*ballot), val: *value }
            }
            Message::Refused { .. } | Message::Learn | Message::Propose { .. } => return None,
        })
    }

    /// Returns the model's action for a step that a node recorded, or `None` if it has none.
    pub fn action(&self, step: &Step<Proposal>) -> Option<Action> {
        Some(match step {
            Step::Phase1a { ballot } => Action::Phase1a { bal: number(*ballot) },
            Step::Phase1b { acceptor, ballot } => {
                Action::Phase1b { acc: self.acceptor(*acceptor)?, bal: number(*ballot) }
            }
            Step::Phase2a { ballot, value } => {
                Action::Phase2a { bal: number(*ballot), val: *value }
            }
            Step::Phase2b { acceptor, ballot, value } => Action::Phase2b {
                acc: self.acceptor(*acceptor)?,
                bal: number(*ballot),
                val: *value,
            },
        })
    }
}

/// Converts a ballot to the model's single byte, which suffices for every scope.
fn number(ballot: shipped::Ballot) -> Ballot {
    Ballot::try_from(ballot.0).expect("a scope bounds the ballots far below 256")
}

impl<N: Remembers<Message<Proposal>>> Refinement for Implementation<N> {
    type Concrete = PaxosCluster<N>;
    type Abstract = Paxos;

    fn name(&self) -> &'static str {
        "the implementation refines paxos"
    }

    fn concrete(&self) -> &PaxosCluster<N> {
        &self.cluster
    }

    fn specification(&self) -> &Paxos {
        &self.specification
    }

    fn map(&self, state: &PaxosState<N>) -> model::State {
        let acceptor = |id: &NodeId| {
            let disk = &state.sites[id.0 as usize].disk;
            AcceptorState {
                max_bal: disk.promised.map(number),
                max_vbal: disk.accepted.as_ref().map(|vote| number(vote.ballot)),
                max_val: disk.accepted.as_ref().map(|vote| vote.value),
            }
        };
        let sent = state.network.sent().iter();
        let mut msgs: Vec<_> = sent.filter_map(|envelope| self.message(envelope)).collect();
        // The copies of a broadcast are adjacent, and map to a single message of the model.
        msgs.dedup();
        let acceptors = self.acceptors().iter().map(acceptor).collect();
        model::State { acceptors, msgs: SortedSet::from(msgs) }
    }

    fn label(
        &self,
        before: &PaxosState<N>,
        action: &ClusterAction<Node<Proposal>>,
        _after: &PaxosState<N>,
    ) -> Vec<Action> {
        let steps = self.cluster.run(before, action).map(|transition| transition.steps);
        steps.iter().flatten().filter_map(|step| self.action(step)).collect()
    }

    /// Runs `action` only once to get both the next state and the model's actions.
    fn edge(
        &self,
        before: &PaxosState<N>,
        action: &ClusterAction<Node<Proposal>>,
    ) -> Option<LabelledEnd<Self>> {
        let Transition { state, steps, .. } = self.cluster.run(before, action)?;
        let label = steps.iter().filter_map(|step| self.action(step)).collect();
        (state != *before || !steps.is_empty()).then_some((state, label))
    }

    /// Checks that each new ballot of a proposer is above its last one. The model rejects a reused
    /// ballot only at its second proposal, which few schedules reach.
    fn observe(
        &self,
        before: &PaxosState<N>,
        action: &ClusterAction<Node<Proposal>>,
        after: &PaxosState<N>,
    ) -> Result<(), Mismatch> {
        let Some(id) = action.node() else { return Ok(()) };
        let (old, new) = (&before.sites[id.0 as usize], &after.sites[id.0 as usize]);
        let tried = old.node.as_ref().and_then(|node| node.proposer()?.tried());
        new.pending.iter().skip(old.pending.len()).try_for_each(|write| {
            let Record::Tried(ballot) = write.record else { return Ok(()) };
            Mismatch::unless(Some(ballot) > tried, "a proposer's ballots ascend", || {
                format!("{id} begins {ballot}, which is not above its last ballot")
            })
        })
    }

    fn exceptions(&self) -> Vec<Exception<Self>> {
        self.classes()
    }

    fn node_event(
        &self,
        before: &ConcreteState<Self>,
        action: &ClusterAction<Node<Proposal>>,
    ) -> Option<NodeEvent> {
        self.cluster.node_event(before, action)
    }

    fn lanes(&self) -> Vec<String> {
        self.cluster.nodes().iter().map(|node| self.lane(node)).collect()
    }

    fn lane_of(&self, action: &ClusterAction<Node<Proposal>>) -> Option<usize> {
        action.node().map(|node| node.0 as usize)
    }
}

impl<N: Remembers<Message<Proposal>>> Implementation<N> {
    /// The name of a node in a trace: its role, if it has only one.
    fn lane(&self, node: &Node<Proposal>) -> String {
        let (id, members) = (node.id(), node.members());
        if self.scope.all_roles {
            return format!("node {}", id.0);
        }
        let place = |role: &[NodeId]| role.binary_search(&id).ok();
        let roles = [
            ("proposer", members.proposers()),
            ("acceptor", members.acceptors()),
            ("learner", members.learners()),
        ];
        let named = roles.iter().find_map(|(name, role)| Some(format!("{name} {}", place(role)?)));
        named.unwrap_or_else(|| id.to_string())
    }
}
