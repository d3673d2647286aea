//! The refinement mapping from a cluster of Raft nodes to the model `raft`.
//!
//! Each `Step` that a node records is the model's action of the same name. A crash is `Restart`, a
//! duplicated message is `DuplicateMessage`, and a lost or ignored one is `DropMessage`. These
//! actions must lead from the mapped state before an event to the mapped state after it:
//!
//! - A server has the term and the vote on the node's *disk*. Its other fields are the node's
//!   memory before the oldest write that it waits for, because no other node has seen anything
//!   later. A node that is down maps to its state after a restart.
//! - A leader does not wait for the writes of its own entries: they are in the model's log at once,
//!   and `synced` says how much of the log is on the disk.
//! - A message is in the model's network from the end of the write that it waited for until the
//!   receiver's last step for it. The model has no pre-votes.
//! - Terms count from 0 in the code, and from 1 in the model. `mcommitIndex` is `leader_commit`,
//!   limited to the last entry of the message.
//! - The model's rejection has no conflict hint. A leader that uses one takes `SetNextIndex`.
//!
//! `output` also compares the node's state machine, snapshot and replies with its committed log.

mod archive;
mod memory;
mod message;
mod output;

use bisim::raft::{self as shipped, Received, Step};
use bisim::state_machine::Logged;
use bisim_models::raft::Log;
use bisim_models::raft::{
    self as model, Action, Constants, Durable, Entry, Raft, State, ValueId, Volatile,
};

use super::scenarios::{
    Add, RECOMMENDED, RECOMMENDED_AND_CRASH, REFINED, RaftCluster, RaftNetwork, RaftNode,
    RaftScope, RaftState, SMALL,
};
use crate::cluster::{
    ClusterAction, Envelope, Move, NodeMutation, NodeRefinement, Site, Transition,
};
use crate::evidence::ConformOptions;
use crate::refinement::{ConcreteState, Exception, LabelledEnd, Mismatch, Refinement};
use crate::report::NodeEvent;
pub use archive::SentEntry;
use archive::entries_up_to;
use memory::{index, number, server, term, volatile};

/// The refinement mapping from a cluster of Raft nodes to the model `raft`.
pub struct Implementation {
    scope: RaftScope,
    cluster: RaftCluster,
    specification: Raft,
}

impl NodeRefinement for Implementation {
    type Node = RaftNode;
    type Scope = RaftScope;

    fn new(scope: RaftScope, bug: Option<NodeMutation<RaftNode>>) -> Self {
        let values = u32::from(scope.no_op) + scope.clients * scope.commands;
        let constants = Constants {
            start: Default::default(),
            servers: u8::try_from(scope.nodes).expect("a scope has a few nodes"),
            values: u16::try_from(values).expect("a scope has a few commands"),
            max_term: number(scope.max_term.into()),
            max_log: scope.max_log as usize,
            max_msgs: scope.room as usize,
            max_dup: 1,
            // At 1 the model must send an entry if it has one, but real heartbeats may be empty.
            max_entries: scope.max_entries.max(2) as usize,
            history: false,
            hardened: true,
            step_down: scope.check_quorum,
            free_next: scope.window > 1 || scope.fast_backtracking,
            sync: true,
            snapshots: scope.snapshots > 0,
        };
        let cluster = scope.cluster().mutated(bug);
        Self { scope, cluster, specification: Raft { constants } }
    }

    fn memoized(self) -> Self {
        Self { cluster: self.cluster.memoized(), ..self }
    }

    fn scope(&self) -> &RaftScope {
        &self.scope
    }

    fn bounds(options: &ConformOptions) -> Vec<RaftScope> {
        match (options.exhaustive, options.quick) {
            // `bisim` without arguments takes a small sample, and has time for one search.
            (_, true) if options.cases < ConformOptions::FULL_SAMPLE => vec![SMALL],
            (_, true) => vec![SMALL, RECOMMENDED],
            (true, false) => [&REFINED[..], &[RECOMMENDED, RECOMMENDED_AND_CRASH]].concat(),
            (false, false) => Vec::new(),
        }
    }
}

impl Implementation {
    /// Returns the cluster of Raft nodes under test.
    pub fn cluster(&self) -> &RaftCluster {
        &self.cluster
    }

    /// Returns the value that represents `command` in the model. A sequence number beyond the
    /// bounds, which only a mutant produces, maps to the same value as a smaller one.
    pub fn value(&self, command: &Add) -> ValueId {
        let first = u16::from(self.scope.no_op);
        match command {
            Logged::Command(command) => {
                let commands = u64::from(self.scope.commands.max(1));
                let place = command.sequence.0.saturating_sub(1) % commands;
                let of_client = command.client.0.saturating_mul(commands);
                first.saturating_add(number(of_client.saturating_add(place)))
            }
            // A leader's no-op is the value 0.
            Logged::Internal(_) => 0,
        }
    }

    fn log<'e>(&self, entries: impl IntoIterator<Item = &'e shipped::Entry<Add>>) -> Log {
        let entry = |entry: &shipped::Entry<Add>| Entry {
            term: term(entry.term),
            value: self.value(&entry.command),
        };
        entries.into_iter().map(entry).collect()
    }

    fn server(&self, state: &RaftState, site: &Site<RaftNode>) -> model::Server {
        let held = site.held().and_then(|pending| pending.before.as_ref());
        let node = held.map(|before| &*before.node).or(site.node.as_ref());
        let running = node.and_then(|node| node.core().server());
        let log = running.map_or(&site.disk.log, shipped::Server::log);
        let discarded = log.term_at(log.discarded()).unwrap_or_default();
        let discarded = entries_up_to(state.network.sent(), log.discarded(), discarded);
        let durable = Durable {
            current_term: term(site.disk.hard.current_term),
            voted_for: site.disk.hard.voted_for.map(server),
            log: self.log(discarded.iter().chain(log.entries())),
            synced: index(site.disk.log.last_index()),
            snapshot: memory::snapshot(&site.disk.log),
        };
        let volatile = running.map(volatile);
        let started = || Volatile {
            commit_index: memory::snapshot(&site.disk.log),
            ..Volatile::started(self.scope.nodes as usize)
        };
        model::Server { durable, volatile: volatile.unwrap_or_else(started) }
    }

    fn received(&self, state: &RaftState, received: &Received<Add>) -> Option<model::Message> {
        let Received { from, to, message } = received.clone();
        self.message(state, &Envelope { from, to, message })
    }

    /// Returns the model's action for a step that a node recorded, or `None` if it has none.
    pub fn action(&self, state: &RaftState, step: &Step<Add>) -> Option<Action> {
        Some(match step {
            Step::Timeout { server: i } => Action::Timeout { i: server(*i) },
            Step::RequestVote { server: i, peer } => {
                Action::RequestVote { i: server(*i), j: server(*peer) }
            }
            Step::BecomeLeader { server: i } => Action::BecomeLeader { i: server(*i) },
            Step::ClientRequest { server: i, command } => {
                Action::ClientRequest { i: server(*i), v: self.value(command) }
            }
            Step::Sync { server: i } => Action::Sync { i: server(*i) },
            Step::AdvanceCommitIndex { server: i } => Action::AdvanceCommitIndex { i: server(*i) },
            Step::AppendEntries { server: i, peer, entries } => Action::AppendEntries {
                i: server(*i),
                j: server(*peer),
                entries: number(*entries as u64),
            },
            Step::TakeSnapshot { server: i, last } => {
                Action::TakeSnapshot { i: server(*i), last: index(*last) }
            }
            Step::InstallSnapshot { server: i, peer, last } => {
                Action::InstallSnapshot { i: server(*i), j: server(*peer), last: index(*last) }
            }
            Step::Receive(received) => Action::Receive { m: self.received(state, received)? },
            Step::DropMessage(received) => {
                Action::DropMessage { m: self.received(state, received)? }
            }
            Step::StepDown { server: i } => Action::StepDown { i: server(*i) },
            Step::SetNextIndex { server: i, peer, next } => {
                Action::SetNextIndex { i: server(*i), j: server(*peer), next: index(*next) }
            }
        })
    }

    /// Returns the model's actions for a transition, in order: a duplication or a restart, the
    /// steps that the node recorded, and a `DropMessage` for each lost or ignored message.
    fn named(
        &self,
        action: &ClusterAction<RaftNode>,
        transition: &Transition<RaftNode, RaftNetwork>,
    ) -> Vec<Action> {
        let state = &transition.state;
        let by_driver = match action {
            ClusterAction::Network(Move::Duplicate(envelope) | Move::Copy(envelope)) => {
                self.message(state, envelope).map(|m| Action::DuplicateMessage { m })
            }
            ClusterAction::Crash { node } => Some(Action::Restart { i: server(*node) }),
            _ => None,
        };
        let steps = transition.steps.iter().filter_map(|step| self.action(state, step));
        let lost = transition.lost.iter().filter_map(|envelope| self.message(state, envelope));
        by_driver.into_iter().chain(steps).chain(lost.map(|m| Action::DropMessage { m })).collect()
    }
}

impl Refinement for Implementation {
    type Concrete = RaftCluster;
    type Abstract = Raft;

    fn name(&self) -> &'static str {
        "the implementation refines raft"
    }

    fn concrete(&self) -> &RaftCluster {
        &self.cluster
    }

    fn specification(&self) -> &Raft {
        &self.specification
    }

    fn map(&self, state: &RaftState) -> State {
        let servers = state.sites.iter().map(|site| self.server(state, site)).collect();
        let mut image = State { servers, messages: Default::default(), ghost: None };
        let pending = state.sites.iter().flat_map(|site| &site.pending);
        let before = pending.filter_map(|pending| pending.before.as_ref());
        let arrived = before.flat_map(|before| &before.arrived);
        for envelope in state.network.under_way().iter().chain(arrived) {
            self.message(state, envelope).into_iter().for_each(|m| image.send(m));
        }
        image
    }

    fn label(
        &self,
        before: &RaftState,
        action: &ClusterAction<RaftNode>,
        _after: &RaftState,
    ) -> Vec<Action> {
        let transition = self.cluster.run(before, action);
        transition.map_or_else(Vec::new, |transition| self.named(action, &transition))
    }

    /// Runs `action` only once to get both the next state and the model's actions.
    fn edge(
        &self,
        before: &RaftState,
        action: &ClusterAction<RaftNode>,
    ) -> Option<LabelledEnd<Self>> {
        let transition = self.cluster.run(before, action)?;
        let label = self.named(action, &transition);
        let changes = transition.state != *before || !transition.steps.is_empty();
        changes.then_some((transition.state, label))
    }

    fn observe(
        &self,
        before: &RaftState,
        action: &ClusterAction<RaftNode>,
        after: &RaftState,
    ) -> Result<(), Mismatch> {
        self.cluster.output(before, action).map_or(Ok(()), |output| output::observe(&output, after))
    }

    fn exceptions(&self) -> Vec<Exception<Self>> {
        self.classes()
    }

    fn node_event(
        &self,
        before: &ConcreteState<Self>,
        action: &ClusterAction<RaftNode>,
    ) -> Option<NodeEvent> {
        self.cluster.node_event(before, action)
    }

    fn lanes(&self) -> Vec<String> {
        (0..self.scope.nodes).map(|node| format!("node {node}")).collect()
    }

    fn lane_of(&self, action: &ClusterAction<RaftNode>) -> Option<usize> {
        action.node().map(|node| node.0 as usize)
    }
}
