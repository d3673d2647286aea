//! The mapping from a real Raft node to one server of the model.
//!
//! The model's inputs `Receive`, `Timeout`, `Propose` and `Restart` are the node's events
//! `Message`, `Fired`, `Request` and `Recover`. `Transfer` calls `resign`, and a received
//! `TimeoutNow` calls `campaign`. After each input, node and model must agree on the state, the
//! sent messages, the running timers, and the timers just started. Writes are durable at once.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;

use bisim::consensus::{Consensus as _, Managed as _, Request};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol as _};
use bisim::raft::{self, AppendResult, Config, LogIndex, Members, Peer};
use bisim_models::common::SmallSet;
use bisim_models::raft_elections::{Body, Input, LastEntry, Message, Role, Rules, Server, Timer};

use crate::sequences::Failed;

type Node = raft::Node<u64>;
type RealMessage = raft::Message<u64>;

/// Each timer of the model, with that of the code.
pub(super) const TIMERS: [(Timer, raft::Timer); 3] = [
    (Timer::Election, raft::Timer::Election),
    (Timer::Lease, raft::Timer::Lease),
    (Timer::Heartbeat, raft::Timer::Heartbeat),
];

/// A message in flight.
#[derive(Clone)]
pub(super) struct Envelope {
    pub(super) model: Message,
    /// The node's message. It is `None` for `TimeoutNow`, which belongs to `service::Member`.
    pub(super) real: Option<RealMessage>,
}

/// A real node with its disk and its timers, and the server of the model that it must equal.
pub(super) struct Pair {
    pub(super) rules: Rules,
    pub(super) model: Server,
    id: u8,
    node: Node,
    disk: raft::Durable<u64>,
    /// The node's timers that are running, each with whether the latest step has started it.
    running: BTreeMap<raft::Timer, bool>,
    /// The sender of the latest heartbeat that the model has accepted.
    leader: u8,
}

impl Pair {
    /// Creates a server that has never run. Its first input must be `Restart`.
    pub(super) fn new(id: u8, rules: Rules) -> Self {
        let Rules { servers, pre_vote, check_quorum, .. } = rules;
        let recommended = Config::recommended(Members::first(servers.into()));
        let config = Arc::new(Config { pre_vote, check_quorum, ..recommended });
        let (node, disk) = (Node::new(NodeId(id.into()), config), raft::Durable::default());
        Self {
            rules,
            model: Server::default(),
            id,
            node,
            disk,
            running: BTreeMap::new(),
            leader: id,
        }
    }

    /// Gives an input to the node and to the model, and compares them. For a received message,
    /// `real` is the node's form of it. Returns the messages that the node sends.
    pub(super) fn step(
        &mut self,
        input: Input,
        real: Option<RealMessage>,
    ) -> Result<Vec<Envelope>, Failed> {
        // If the model has no step, or refuses a request, the node must not react either.
        let mapped = self.map_input(input, real.as_ref());
        let reaction = mapped.and_then(|input| self.rules.react(self.id, &self.model, input).ok());
        let sent = self.run_node(input, real);
        self.model = reaction.as_ref().map_or(self.model, |it| it.server);
        if let Some(Input::Receive(Message { from, term, body, .. })) = mapped
            && matches!(body, Body::AppendEntries(_))
            && term == self.model.current_term
        {
            self.leader = from;
        }

        expect("the state", self.map_server(), self.model)?;
        let leader = if self.model.leads() { self.id } else { self.leader };
        let leader = self.model.knows_leader.then_some(NodeId(leader.into()));
        expect("the known leader", self.node.leader(), leader)?;
        expect("`needs_pre_vote`", self.node.needs_pre_vote(), !self.rules.pre_vote)?;
        for (timer, real) in TIMERS {
            let must_start = reaction.as_ref().is_some_and(|it| it.starts(timer));
            let due = self.rules.is_running(&self.model, timer).then_some(must_start);
            let found = self.running.get(&real).copied();
            expect("a timer", (timer, timer_status(found)), (timer, timer_status(due)))?;
        }
        self.compare_messages(&sent, reaction.as_ref().map_or(&[], |it| it.sent()))?;
        Ok(sent)
    }

    /// Returns the model's input, or `None` if the message counts as lost. Only the message and the
    /// state before the step decide this, never the node's reaction.
    fn map_input(&self, input: Input, real: Option<&RealMessage>) -> Option<Input> {
        let (Input::Receive(mut message), Some(real)) = (input, real) else { return Some(input) };
        let is_current = message.term == self.model.current_term;
        match real {
            // For the model, a request that does not match the log is a heartbeat without entries.
            RealMessage::AppendEntries(request) | RealMessage::CommitIndex(request)
                if !self.server().log().contains(request.prev_log_index, request.prev_log_term) =>
            {
                message.body = Body::AppendEntries(None);
            }
            // `CommitIndex` from a known leader does not count as a heartbeat: the model skips it.
            RealMessage::CommitIndex(_) if is_current && self.model.knows_leader => return None,
            // A rejection does not count if the leader no longer waits for that request.
            RealMessage::AppendEntriesResponse(response) if is_current => {
                let peer = &self.server().peers()[usize::from(message.from)];
                if let AppendResult::Failure { prev_log_index: index, .. } = response.result {
                    let is_latest = index.next() == peer.next_index();
                    let is_pipelined = !peer.is_probing() && index < peer.next_index();
                    if index <= peer.match_index() || !(is_latest || is_pipelined) {
                        return None;
                    }
                }
            }
            _ => {}
        }
        Some(Input::Receive(message))
    }

    /// Gives an input to the node, and performs its effects. Returns the messages that it sends.
    fn run_node(&mut self, input: Input, real: Option<RealMessage>) -> Vec<Envelope> {
        let (mut out, mut sent) = (Effects::<Node>::new(), Vec::new());
        self.running.values_mut().for_each(|is_new| *is_new = false);
        match (input, real) {
            (Input::Receive(Message { from, .. }), Some(message)) => {
                self.node.handle(Event::Message { from: NodeId(from.into()), message }, &mut out);
            }
            // These two arms do what `service::Member` does in a transfer.
            (Input::Receive(timeout_now), None) => {
                if self.node.promised().0 == u64::from(timeout_now.term) {
                    self.node.campaign(&mut out);
                }
            }
            (Input::Transfer(to), _) => {
                let (from, term) = (self.id, self.node.promised().0 as u8);
                let model = Message { from, to, term, body: Body::TimeoutNow };
                sent.extend(self.node.leads().then_some(Envelope { model, real: None }));
                self.node.resign(&mut out);
            }
            (Input::Timeout(timer), _) => {
                let (_, timer) = TIMERS.into_iter().find(|it| it.0 == timer).expect("it is listed");
                self.running.remove(&timer);
                self.node.handle(Event::Fired(timer), &mut out);
            }
            (Input::Propose, _) => self.node.handle(Event::Request(Request::Propose(7)), &mut out),
            (Input::Restart, _) => {
                self.running.clear();
                self.node.handle(Event::Recover(self.disk.clone()), &mut out);
            }
            _ => unreachable!("the mapping lacks the input {input:?}"),
        }
        while !out.list().is_empty() {
            for effect in out.drain().collect::<Vec<_>>() {
                match effect {
                    Effect::Write { record, .. } => {
                        Node::apply(&mut self.disk, &record);
                        self.node.handle(Event::Durable(record), &mut out);
                    }
                    Effect::Send { to, message, .. } => {
                        let model = self.map_message(to, &message);
                        sent.push(Envelope { model, real: Some(message) });
                    }
                    Effect::Arm(timer) => _ = self.running.insert(timer, true),
                    Effect::Cancel(timer) => _ = self.running.remove(&timer),
                    _ => {}
                }
            }
        }
        sent
    }

    /// Checks that the node sends exactly the model's messages, except for replication. A leader
    /// also replicates between its heartbeats, and a heartbeat may carry only a part of its log.
    fn compare_messages(&self, sent: &[Envelope], due: &[Message]) -> Result<(), Failed> {
        let is_replication = |message: &Message| {
            let is_current = self.model.leads() && message.term == self.model.current_term;
            is_current && matches!(message.body, Body::AppendEntries(_))
        };
        let is_heartbeat_to = |to, it: &Envelope| {
            let is_request = matches!(it.real, Some(RealMessage::AppendEntries(_)));
            is_request && it.model.to == to && is_replication(&it.model)
        };
        let is_sent = |due: &Message| sent.iter().any(|it| is_heartbeat_to(due.to, it));
        let sent = sent.iter().map(|it| &it.model).filter(|it| !is_replication(it));
        let due = due.iter().filter(|it| !(is_replication(it) && is_sent(it)));
        expect("the messages", sent.collect::<Vec<_>>(), due.collect())
    }

    fn server(&self) -> &raft::Server<u64> {
        self.node.server().expect("the node has started")
    }

    /// Maps the node's state. A leader does not expose which peers have responded, so `responded`
    /// is copied from the model. A difference in that set shows at the next quorum check.
    fn map_server(&self) -> Server {
        let (server, mut mapped) = (self.server(), Server::default());
        let those = |test: &dyn Fn(u32, &Peer) -> bool| {
            let peers = (0..).zip(server.peers()).filter(|&(id, peer)| test(id, peer));
            peers.fold(SmallSet::EMPTY, |set, (id, _)| set.with(id as usize))
        };
        mapped.current_term = server.current_term().0 as u8;
        mapped.voted_for = server.voted_for().map(|id| id.0 as u8);
        mapped.last_entry = self.map_entry(server.log().last_index());
        mapped.knows_leader = server.leader().is_some();
        mapped.pre_votes = those(&|_, peer| server.is_polling() && peer.pre_vote());
        mapped.role = match server.role() {
            raft::Role::Follower => Role::Follower,
            raft::Role::Candidate => {
                Role::Candidate { votes: those(&|_, peer| peer.vote() == Some(true)) }
            }
            raft::Role::Leader => Role::Leader {
                responded: match self.model.role {
                    Role::Leader { responded, .. } => responded,
                    _ => SmallSet::EMPTY,
                },
                caught_up: those(&|id, _| self.node.has_replicated_to(NodeId(id)))
                    .with(self.id.into()),
            },
        };
        mapped
    }

    /// Maps the entry at `index` of the node's log.
    fn map_entry(&self, index: LogIndex) -> LastEntry {
        let log = self.server().log();
        let first = log.first_of_term_at(index).unwrap_or(index);
        let term = log.term_at(index).unwrap_or_default();
        LastEntry { term: term.0 as u8, offset: (index.0 - first.0) as u8 }
    }

    /// Maps a message that the node is sending. The model sees only the entries of a leader's term.
    fn map_message(&self, to: NodeId, message: &RealMessage) -> Message {
        let last_of = |request: &raft::RequestVote| LastEntry {
            term: request.last_log_term.0 as u8,
            ..self.map_entry(request.last_log_index)
        };
        let if_current = |index| {
            Some(self.map_entry(index)).filter(|it| u64::from(it.term) == self.node.promised().0)
        };
        let (term, body) = match message {
            RealMessage::PreVote(it) => (it.term, Body::PreVote(last_of(it))),
            RealMessage::PreVoteResponse { term } => (*term, Body::PreVoteResponse),
            RealMessage::RequestVote(it) => (it.term, Body::RequestVote(last_of(it))),
            RealMessage::RequestVoteResponse(it) => {
                (it.term, Body::RequestVoteResponse(it.vote_granted))
            }
            RealMessage::AppendEntries(it) | RealMessage::CommitIndex(it) => {
                let last = it.prev_log_index.forward(it.entries.len());
                (it.term, Body::AppendEntries(last.and_then(if_current)))
            }
            RealMessage::AppendEntriesResponse(it) => match it.result {
                AppendResult::Success { match_index } => {
                    (it.term, Body::AppendEntriesResponse(if_current(match_index)))
                }
                _ => (it.term, Body::AppendEntriesResponse(None)),
            },
            RealMessage::InstallSnapshot(_) => unreachable!("no server takes a snapshot"),
        };
        Message { from: self.id, to: to.0 as u8, term: term.0 as u8, body }
    }
}

/// Describes a timer. `has_started` is `None` if it does not run.
fn timer_status(has_started: Option<bool>) -> &'static str {
    has_started.map_or("is off", |is_new| if is_new { "starts" } else { "keeps its deadline" })
}

fn expect<T: PartialEq + Debug>(what: &str, code: T, model: T) -> Result<(), Failed> {
    if code == model {
        return Ok(());
    }
    let why = format!("they differ in {what}\ncode:  {code:?}\nmodel: {model:?}");
    Err(Failed { check: "the code follows the model", why })
}
