//! A search of real Raft nodes, while a follower catches up through a snapshot in chunks.
//!
//! Raft's model sends a snapshot in one message, so this search explores the code itself. Servers 0
//! and 2 take turns as the leader, and answer each other at once. Server 1, the follower, is behind
//! a link that reorders its messages freely. Writes are durable at once, and the only timer that
//! fires is the leader's heartbeat.

use std::fmt;
use std::sync::Arc;

use bisim::consensus::{Consensus as _, Managed as _, Request};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol as _};
use bisim::raft::{self, AppendResult, Config, Durable, Entry, HardState, Ignored, LogIndex};
use bisim::raft::{Members, Message, Term, Timer};
use bisim_proofs::checker::{Check, Fairness, TemporalProperty, Verdict};
use libtest_mimic::Completion;
use stateright::{Model, Property};

use crate::runner::{Checked, Failure};

type Node = raft::Node<u64>;

const FOLLOWER: usize = 1;
const COMMANDS_PER_CHUNK: usize = 2;
/// A search fails after this many states, because a bug that multiplies messages never ends it.
const MAX_STATES: u64 = 500_000;

/// The searches of `raft::chunks`.
pub(super) const QUICK: [Bounds; 3] = [
    Bounds { faults: 2, commands: 0, elections: 0 },
    Bounds { faults: 1, commands: 1, elections: 0 },
    Bounds { faults: 1, commands: 0, elections: 1 },
];
/// The searches of `raft::long_chunks`.
pub(super) const LONG: [Bounds; 3] = [
    Bounds { faults: 4, commands: 0, elections: 0 },
    Bounds { faults: 2, commands: 1, elections: 0 },
    Bounds { faults: 0, commands: 1, elections: 1 },
];

/// The most events of each kind in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Bounds {
    /// Losses, duplications, restarts of the follower, and heartbeats that overtake a message.
    pub(super) faults: u8,
    /// New commands. After each, the leader can replace its snapshot.
    pub(super) commands: u8,
    /// Changes of the leader. After each, too, the leader can replace its snapshot.
    pub(super) elections: u8,
}

/// Returns the snapshot that `server` takes at index `last`.
///
/// Each command names the server, the index and its own position, as in 2304, so a mix-up shows.
/// Snapshot 2 ends with a half chunk, the next with a full one, and the third is empty.
fn snapshot_of(server: usize, last: u64) -> Vec<u64> {
    let length = [0, 3, 5, 4][last as usize % 4];
    (0..length).map(|position| 1_000 * server as u64 + 100 * last + position).collect()
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Envelope {
    from: usize,
    to: usize,
    message: Message<u64>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct State {
    /// The servers. Successive states share those that a step has left alone.
    nodes: [Arc<Node>; 3],
    /// The follower's disk.
    disk: Durable<u64>,
    /// The messages to and from the follower, sorted.
    link: Vec<Envelope>,
    /// The terms of the committed entries. A leader commits each entry in the step that appends it.
    committed: Vec<Term>,
    /// The events that may still happen.
    left: Bounds,
    /// The name of the invariant that a step has violated, if any.
    violated: Option<&'static str>,
}

#[derive(Clone, PartialEq)]
pub(super) enum Action {
    Deliver(Envelope),
    /// Delivers a message, and leaves a copy in flight.
    Duplicate(Envelope),
    Lose(Envelope),
    Heartbeat,
    Restart,
    Propose,
    ChangeLeader,
    /// Servers 0 and 2 replace their logs by snapshots.
    CompactLeaders,
    CompactFollower,
}

const FITS: &str = "a chunk fits into a message";
const IS_VALID: &str = "no message is malformed or impossible";
const DELAYS_ELECTION: &str = "a chunk restarts the follower's election timer";
const COUNTS_FOR_QUORUM: &str = "a response to a chunk counts in the leader's quorum check";

impl State {
    fn leader(&self) -> usize {
        if self.nodes[0].leads() { 0 } else { 2 }
    }

    fn server(&self, id: usize) -> &raft::Server<u64> {
        self.nodes[id].server().expect("every server has started")
    }

    fn require(&mut self, invariant: &'static str, holds: bool) {
        self.violated = self.violated.or((!holds).then_some(invariant));
    }

    fn handle(&mut self, id: usize, event: Event<Node>) {
        self.call(id, |node, out| node.handle(event, out));
    }

    /// Calls a server, and performs its effects. Messages that avoid the link arrive at once.
    fn call(&mut self, id: usize, call: impl FnOnce(&mut Node, &mut Effects<Node>)) {
        let (mut out, mut due) = (Effects::new(), Vec::new());
        call(Arc::make_mut(&mut self.nodes[id]), &mut out);
        let restarts_timer = out.list().contains(&Effect::Arm(Timer::Election));
        for effect in out.drain() {
            match effect {
                Effect::Write { record, .. } => {
                    if id == FOLLOWER {
                        Node::apply(&mut self.disk, &record);
                    }
                    due.push((id, Event::Durable(record)));
                }
                Effect::Send { to, message, .. } if id == FOLLOWER || to.0 as usize == FOLLOWER => {
                    match &message {
                        Message::InstallSnapshot(chunk) => {
                            self.require(FITS, chunk.data.len() <= COMMANDS_PER_CHUNK);
                        }
                        Message::AppendEntriesResponse(response) => {
                            let rejects = matches!(response.result, AppendResult::Failure { .. });
                            self.require(DELAYS_ELECTION, rejects || restarts_timer);
                        }
                        // The follower takes no part in elections.
                        Message::PreVote(_) | Message::RequestVote(_) => continue,
                        _ => {}
                    }
                    self.link.push(Envelope { from: id, to: to.0 as usize, message });
                }
                Effect::Send { to, message, .. } => {
                    due.push((to.0 as usize, Event::Message { from: NodeId(id as u32), message }));
                }
                Effect::Ignore(Ignored::Malformed | Ignored::Impossible) => {
                    self.require(IS_VALID, false);
                }
                _ => {}
            }
        }
        due.into_iter().for_each(|(id, event)| self.handle(id, event));
    }

    fn deliver(&mut self, Envelope { from, to, message }: Envelope) {
        let event = Event::Message { from: NodeId(from as u32), message };
        if to == self.leader() {
            self.require(COUNTS_FOR_QUORUM, counts_for_quorum(&self.nodes[to], event.clone()));
        }
        self.handle(to, event);
    }

    fn remove(&mut self, envelope: &Envelope) {
        self.link.remove(self.link.binary_search(envelope).expect("the message is in flight"));
    }

    fn can_compact(&self, id: usize) -> bool {
        self.nodes[id].snapshot().0 < self.nodes[id].decided()
    }

    fn compact(&mut self, id: usize) {
        let last = self.nodes[id].decided();
        self.call(id, |node, out| node.compact(last, snapshot_of(id, last), 0, out));
    }

    /// Ends a step: records the newly committed entries, and puts the link into its one order.
    fn settled(mut self) -> Self {
        let leader = self.server(self.leader());
        let (length, term) = (leader.commit_index().0 as usize, leader.current_term());
        self.committed.resize(length, term);
        self.link.sort();
        self
    }

    fn has_whole_snapshot(&self) -> bool {
        let (last, commands) = self.nodes[FOLLOWER].snapshot();
        (0..3).any(|server| commands == snapshot_of(server, last))
    }

    /// Returns whether the follower has the committed entries up to its commit index, and up to the
    /// leader's match index for it.
    fn has_committed_entries(&self) -> bool {
        let follower = self.server(FOLLOWER);
        let acknowledged = self.server(self.leader()).peers()[FOLLOWER].match_index();
        let (log, last) = (follower.log(), follower.commit_index().max(acknowledged));
        (log.discarded().0.max(1)..=last.0).all(|index| {
            let term = self.committed.get(index as usize - 1);
            term.is_some_and(|&term| log.term_at(LogIndex(index)) == Some(term))
        })
    }

    fn has_caught_up(&self) -> bool {
        self.nodes[FOLLOWER].decided() == self.committed.len() as u64
            && self.nodes[self.leader()].has_replicated_to(NodeId(FOLLOWER as u32))
    }

    /// Returns whether the follower has received a part of a snapshot that `test` accepts.
    fn has_part(&self, test: impl Fn(&raft::Snapshot<u64>) -> bool) -> bool {
        self.server(FOLLOWER).partial_snapshot().is_some_and(test)
    }
}

/// Returns false if a copy of `leader` sends the next chunk on a `response`, but steps down when
/// that response is the only one between two quorum checks.
fn counts_for_quorum(leader: &Node, response: Event<Node>) -> bool {
    let (mut leader, mut out) = (leader.clone(), Effects::<Node>::new());
    for event in [Event::Fired(Timer::Lease), response, Event::Fired(Timer::Lease)] {
        leader.handle(event, &mut out);
    }
    let is_chunk = |it: &_| matches!(it, Effect::Send { message: Message::InstallSnapshot(_), .. });
    leader.leads() || !out.list().iter().any(is_chunk)
}

impl Model for Bounds {
    type State = State;
    type Action = Action;

    /// Server 0 has won term 3, and all its messages to the follower were lost. The follower has no
    /// entries, or three that conflict with the leader's.
    fn init_states(&self) -> Vec<State> {
        let recommended = Config::recommended(Members::first(3));
        let max_bytes = COMMANDS_PER_CHUNK * size_of::<u64>();
        let config = Arc::new(Config { max_bytes, window: 2, ..recommended });
        let disk = |term, entries| Durable {
            hard: HardState { current_term: Term(2), voted_for: None },
            log: (0..entries).map(|command| Entry { term: Term(term), command }).collect(),
        };
        let start = |stale_entries| {
            let mut state = State {
                nodes: [0, 1, 2].map(|id| Arc::new(Node::new(NodeId(id), Arc::clone(&config)))),
                disk: disk(1, stale_entries),
                link: Vec::new(),
                committed: vec![Term(2)],
                left: *self,
                violated: None,
            };
            for (id, disk) in [disk(2, 1), state.disk.clone(), disk(2, 1)].into_iter().enumerate() {
                state.handle(id, Event::Recover(disk));
            }
            state.call(0, Node::campaign);
            state.link.clear();
            state.settled()
        };
        vec![start(0), start(3)]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let (link, may_fail) = (state.link.iter().cloned(), state.left.faults > 0);
        actions.extend(link.clone().map(Action::Deliver));
        if may_fail {
            actions.extend(link.clone().map(Action::Duplicate).chain(link.map(Action::Lose)));
        }
        let others = [
            (Action::Heartbeat, may_fail || state.link.is_empty()),
            (Action::Restart, may_fail),
            (Action::Propose, state.left.commands > 0),
            (Action::ChangeLeader, state.left.elections > 0),
            (Action::CompactLeaders, state.can_compact(state.leader())),
            (Action::CompactFollower, state.can_compact(FOLLOWER)),
        ];
        actions.extend(others.into_iter().filter_map(|(it, is_enabled)| is_enabled.then_some(it)));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let (mut next, leader) = (state.clone(), state.leader());
        match action {
            Action::Duplicate(_) | Action::Lose(_) | Action::Restart => next.left.faults -= 1,
            Action::Heartbeat if !state.link.is_empty() => next.left.faults -= 1,
            Action::Propose => next.left.commands -= 1,
            Action::ChangeLeader => next.left.elections -= 1,
            _ => {}
        }
        match action {
            Action::Deliver(envelope) => {
                next.remove(&envelope);
                next.deliver(envelope);
            }
            Action::Duplicate(envelope) => next.deliver(envelope),
            Action::Lose(envelope) => next.remove(&envelope),
            Action::Heartbeat => next.handle(leader, Event::Fired(Timer::Heartbeat)),
            Action::Restart => next.handle(FOLLOWER, Event::Recover(state.disk.clone())),
            Action::Propose => next.handle(leader, Event::Request(Request::Propose(7))),
            Action::ChangeLeader => next.call(2 - leader, Node::campaign),
            Action::CompactLeaders => [0, 2].into_iter().for_each(|id| next.compact(id)),
            Action::CompactFollower => next.compact(FOLLOWER),
        }
        Some(next.settled())
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties = vec![
            Property::<Self>::always("the follower never mixes two snapshots", |_, state| {
                state.has_whole_snapshot()
            }),
            Property::<Self>::always("the follower has the committed entries", |_, state| {
                state.has_committed_entries()
            }),
            Property::<Self>::always("the follower's disk has its term and log", |_, state| {
                state.disk == state.nodes[FOLLOWER].durable()
            }),
            Property::<Self>::always(FITS, |_, state| state.violated != Some(FITS)),
            Property::<Self>::always(IS_VALID, |_, state| state.violated != Some(IS_VALID)),
            Property::<Self>::always(DELAYS_ELECTION, |_, it| it.violated != Some(DELAYS_ELECTION)),
            Property::<Self>::always(COUNTS_FOR_QUORUM, |_, state| {
                state.violated != Some(COUNTS_FOR_QUORUM)
            }),
            Property::<Self>::sometimes("the follower installs a snapshot", |_, state| {
                state.nodes[FOLLOWER].snapshot().1 == snapshot_of(0, 2)
            }),
        ];
        let replaced = Property::<Self>::sometimes("a snapshot is replaced midway", |_, state| {
            state.has_part(|part| part.last_included_index.0 < state.nodes[0].snapshot().0)
        });
        let deposed = Property::<Self>::sometimes("the leader changes midway", |_, state| {
            state.has_part(|part| !snapshot_of(state.leader(), 2).starts_with(&part.state))
        });
        properties.extend((self.commands > 0).then_some(replaced));
        properties.extend((self.elections > 0).then_some(deposed));
        properties
    }
}

/// Searches every run within each of `searches`.
pub(super) fn hold(searches: &[Bounds]) -> Checked {
    let fairness = Fairness::weak("deliveries, and heartbeats", |_, _, action| match action {
        Action::Deliver(_) => Some(0),
        Action::Heartbeat => Some(1),
        _ => None,
    });
    for bounds in searches {
        let goal = |_: &Bounds, state: &State| state.has_caught_up();
        let catches_up = TemporalProperty::eventually_always("the follower catches up", "", goal);
        let temporal = vec![catches_up.under(&fairness)];
        // The audit of the hash reads `Debug`, which shows only a part of the state.
        let check = Check::of(*bounds).classes(|it| it.trusting_hash().with_temporal(temporal));
        let report = check.threads(1).max_states(MAX_STATES).run();
        if report.verdict != Verdict::Holds {
            let trace = report.violated().and_then(|property| property.trace.as_ref());
            let verdict = report.conclusion();
            let why = verdict.split_once(": ").map_or(&*verdict, |(_, why)| why);
            return Err(Failure::of_run("", &format!("{why}\nwithin {bounds:?}").into(), trace));
        }
    }
    Ok(Completion::Completed)
}

impl fmt::Debug for State {
    /// Shows the follower alone. The actions show all that the others send to it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let follower = self.server(FOLLOWER);
        let received = follower.partial_snapshot().map_or(&[][..], |part| &part.state);
        f.debug_struct("State")
            .field("last_index", &follower.log().last_index().0)
            .field("commit_index", &follower.commit_index().0)
            .field("snapshot", &self.nodes[FOLLOWER].snapshot().1)
            .field("received", &received)
            .finish()
    }
}

impl fmt::Debug for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Deliver(it) => write!(f, "server {} receives {it}", it.to),
            Self::Duplicate(it) => write!(f, "server {} receives a copy of {it}", it.to),
            Self::Lose(it) => write!(f, "the network loses {it}"),
            Self::Heartbeat => f.write_str("the leader sends a heartbeat"),
            Self::Restart => f.write_str("server 1 restarts"),
            Self::Propose => f.write_str("the leader commits a command"),
            Self::ChangeLeader => f.write_str("the leader changes"),
            Self::CompactLeaders => f.write_str("servers 0 and 2 take snapshots"),
            Self::CompactFollower => f.write_str("server 1 takes a snapshot"),
        }
    }
}

impl fmt::Display for Envelope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let content = match &self.message {
            Message::InstallSnapshot(chunk) => {
                let (data, index) = (&chunk.data, chunk.last_included_index.0);
                let last = if chunk.done { "last " } else { "" };
                format!("the {last}chunk {data:?} of snapshot {index}")
            }
            Message::AppendEntries(it) | Message::CommitIndex(it) => {
                format!("{} entries after index {}", it.entries.len(), it.prev_log_index.0)
            }
            Message::AppendEntriesResponse(response) => match response.result {
                AppendResult::Success { match_index } => {
                    format!("an acknowledgement of index {}", match_index.0)
                }
                AppendResult::Partial { last_included_index: index, received } => {
                    format!("a request for snapshot {} from offset {received}", index.0)
                }
                AppendResult::Failure { .. } => "a rejection".to_owned(),
            },
            other => format!("{other:?}"),
        };
        write!(f, "{content}, sent by server {}", self.from)
    }
}
