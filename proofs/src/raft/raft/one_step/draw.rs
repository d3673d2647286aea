//! Draws the state of a Raft server and one input.

use bisim::consensus::{Opaque as _, Request};
use bisim::protocol::{Event, NodeId};
use bisim::raft::{
    AppendEntries, AppendEntriesResponse, AppendResult, Config, Conflict, Entry, HardState,
    InstallSnapshot, Log, LogIndex, Members, Message, Record, RequestVote, RequestVoteResponse,
    Role, Snapshot, Step, Timer,
};
use bisim::replica::Replica;
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::{self, Internal, Logged};
use bisim_conformance::one_step::{Case, Choices, Input, State};
use serde::Serialize;

use super::{Add, AnyState, Context, LIMITS, RaftNode};
use crate::shared::consensus::one_step::{self, Command, Plan, Setting, Storage, convert};

/// The fields of [`bisim::raft::Server`].
#[derive(Serialize)]
struct Server {
    hard: HardState,
    log: Log<Add>,
    synced: LogIndex,
    role: Role,
    leader: Option<NodeId>,
    commit_index: LogIndex,
    polling: bool,
    peers: Vec<Peer>,
    partial: Option<Snapshot<Add>>,
}

/// The fields of [`bisim::raft::Peer`].
#[derive(Serialize)]
struct Peer {
    pre_vote: bool,
    vote: Option<bool>,
    next_index: LogIndex,
    match_index: LogIndex,
    in_flight: u64,
    allowed: u64,
    chunk: Option<u64>,
    told_commit: LogIndex,
    active: bool,
}

impl Command for Add {
    fn of(number: u64) -> Self {
        if number == 0 { Self::no_op() } else { Logged::Command(request(number)) }
    }

    fn state(entries: &[Entry<Self>]) -> Vec<Self> {
        vec![Internal::State(1).into(); entries.len() % 3]
    }
}

fn request(number: u64) -> state_machine::Command<u64> {
    state_machine::Command { client: ClientId(0), sequence: SequenceNumber(number), command: 1 }
}

/// A test case under construction. Its terms and indices are relative to the bases of `Setting`.
struct Draw<'c> {
    choices: &'c mut Choices,
    context: Context,
    me: NodeId,
    role: Role,
    term: u64,
    /// Whether the input is another node's request, or `None` when sampling. A node handles a
    /// request without reading its `peers`, so an enumeration does not vary them then.
    is_asked: Option<bool>,
}

pub(super) fn case(choices: &mut Choices) -> Option<Case<AnyState>> {
    let setting = Setting::draw(choices, &LIMITS);
    let me = setting.node(choices);
    let role =
        [Role::Follower, Role::Candidate, Role::Leader][choices.weighted([3, 1, 2]) as usize];
    let term = choices.within(u64::from(role != Role::Follower)..=setting.terms);
    let (mut own, length) = (Vec::new(), choices.within(0..=setting.length));
    Setting::extend(choices, &mut own, length, 1..=term, 0..=2)?;
    let context = Context { setting, own, theirs: Vec::new() };
    let is_asked = choices.is_enumerated().then(|| choices.flag());
    let mut draw = Draw { choices, context, me, role, term, is_asked };
    let state = draw.state()?;
    let input = draw.input(&state)?;
    Some((draw.context, state, input))
}

impl Draw<'_> {
    fn switch(&mut self) -> bool {
        self.choices.detail(0..=1) == 1
    }

    fn state(&mut self) -> Option<State<RaftNode>> {
        let Self { me, role, term, .. } = *self;
        let (setting, length) = (self.context.setting, self.context.own.len() as u64);
        let other = setting.other(self.choices, me);
        let voted_for = match role {
            Role::Follower => self.choices.one_of([None, Some(me), Some(other)]),
            _ => Some(me),
        };
        let peers: Vec<_> = setting.ids().map(|id| self.peer(id)).collect();
        let entries = &self.context.own;
        let older = entries.iter().filter(|entry| entry.term.0 < term).count() as u64;
        let has_led = voted_for == Some(me) && role != Role::Candidate;
        let stored = if has_led { self.choices.mostly(length, older..=length) } else { length };
        let matched = peers.iter().map(|peer| peer.match_index);
        let counted = setting.small_index(one_step::stored(matched, me, setting.index(stored)));
        let least = if role == Role::Leader && counted > older { counted } else { 0 };
        let committed = self.choices.mostly(setting.least(), least..=length).min(length);
        let plan = Plan { entries, committed, stored, stale: &[], reaches: 0 };
        let hard = HardState { current_term: setting.term(term), voted_for };
        let storage = Storage::draw(self.choices, &setting, hard, &plan)?;
        let waits = role != Role::Leader && self.choices.seldom();
        let leader = match role {
            Role::Follower => self.switch().then_some(other),
            Role::Candidate => None,
            Role::Leader => Some(me),
        };
        let server = Server {
            hard,
            log: storage.memory.log.clone(),
            synced: setting.index(if waits { self.choices.detail(0..=length) } else { stored }),
            role,
            leader,
            commit_index: setting.index(committed),
            polling: leader.is_none() && self.switch(),
            peers,
            partial: self.switch().then(|| Snapshot {
                last_included_index: setting.index(self.choices.within(1..=setting.length)),
                last_included_term: setting.term(self.choices.within(1..=setting.terms)),
                state: vec![Internal::State(1).into()],
            }),
        };
        let mut node = Replica::new(convert(&(me, self.config(), Some(server))));
        // Sometimes make the replica take a snapshot of all committed entries as soon as it can.
        if self.choices.detail(0..=3) == 3 {
            node = node.with_snapshots(1, self.choices.detail(0..=1));
        }
        Some(storage.state(node, waits, |record| steps(me, record)))
    }

    fn config(&mut self) -> Config {
        Config {
            members: Members::first(self.context.setting.nodes),
            no_op: self.switch(),
            max_entries: self.choices.detail(1..=3) as usize,
            max_bytes: if self.switch() { 1 } else { 1 << 20 },
            window: self.choices.detail(1..=3) as usize,
            fast_backtracking: self.switch(),
            eager_commit: self.switch(),
            pre_vote: self.switch(),
            check_quorum: self.switch(),
        }
    }

    /// Draws the node's record of peer `id`. An enumeration varies only fields that its role reads.
    fn peer(&mut self, id: NodeId) -> Peer {
        let (setting, length) = (self.context.setting, self.context.own.len() as u64);
        let is_read = |role| self.role == role && id != self.me;
        let varies = |role| self.is_asked.is_none_or(|is_asked| !is_asked && is_read(role));
        let (votes, replicates) = (varies(Role::Candidate), varies(Role::Leader));
        let vote = match votes {
            true if self.role == Role::Candidate && id == self.me => Some(true),
            true => self.choices.one_of([None, Some(false), Some(true)]),
            false => (self.role != Role::Follower && id == self.me).then_some(true),
        };
        let most = if replicates && id != self.me { length } else { 0 };
        let known = self.choices.within(0..=most);
        let sent = self.choices.within(known..=most);
        Peer {
            pre_vote: self.switch(),
            vote,
            next_index: setting.index(sent).next(),
            match_index: setting.index(known),
            in_flight: self.choices.detail(0..=2),
            allowed: self.choices.detail(1..=3),
            chunk: self.choices.detail(0..=2).checked_sub(1),
            told_commit: setting.index(self.choices.detail(0..=length)),
            active: self.switch(),
        }
    }

    fn input(&mut self, state: &State<RaftNode>) -> Option<Input<RaftNode>> {
        let setting = self.context.setting;
        let first = if self.is_asked == Some(true) { 3 } else { 0 };
        let event = match self.choices.mostly(3, first..=3) {
            0 => return Some(setting.disk_input(self.choices, state, setting.length)),
            1 => {
                Event::Fired(self.choices.one_of([Timer::Election, Timer::Heartbeat, Timer::Lease]))
            }
            2 if self.switch() => Event::Request(Request::ProposeAll(vec![request(1), request(2)])),
            2 => Event::Request(Request::Propose(request(1))),
            _ => {
                let server = state.node.core().server()?;
                let from = match server.leader().filter(|id| *id != self.me && !self.switch()) {
                    Some(leader) => leader,
                    None => setting.other(self.choices, self.me),
                };
                let discarded = setting.small_index(server.log().discarded());
                Event::Message { from, message: self.message(discarded)? }
            }
        };
        Some(Input::Event(event))
    }

    fn message(&mut self, discarded: u64) -> Option<Message<Add>> {
        let setting = self.context.setting;
        let small = self.choices.mostly(self.term, 1..=setting.terms);
        let term = setting.term(small);
        // Each weight is for one arm of the `match` below. They favour the role's usual messages.
        let kind = self.choices.weighted(match self.role {
            Role::Follower => [4, 1, 1, 8, 6, 6, 1, 1],
            Role::Candidate => [2, 8, 1, 3, 1, 2, 1, 1],
            Role::Leader => [1, 1, 12, 2, 1, 1, 1, 1],
        });
        if self.is_asked == Some(matches!(kind, 1 | 2 | 7)) {
            return None;
        }
        Some(match kind {
            0 => Message::RequestVote(self.request_vote(small)),
            1 => {
                let vote_granted = !self.choices.seldom();
                Message::RequestVoteResponse(RequestVoteResponse { term, vote_granted })
            }
            2 => Message::AppendEntriesResponse(AppendEntriesResponse {
                term,
                result: self.result(),
            }),
            3 => Message::AppendEntries(self.append_entries(small, discarded, 3)?),
            4 => Message::CommitIndex(self.append_entries(small, discarded, 0)?),
            5 => Message::InstallSnapshot(Box::new(self.install_snapshot(small, discarded)?)),
            6 => Message::PreVote(self.request_vote(small)),
            _ => {
                Message::PreVoteResponse { term: setting.term(small + self.choices.detail(0..=1)) }
            }
        })
    }

    fn request_vote(&mut self, term: u64) -> RequestVote {
        let setting = self.context.setting;
        let last = self.choices.within(0..=setting.length);
        let last_term = if last == 0 { 0 } else { self.choices.within(1..=term) };
        RequestVote {
            term: setting.term(term),
            last_log_index: setting.index(last),
            last_log_term: setting.term(last_term),
        }
    }

    fn result(&mut self) -> AppendResult {
        let setting = self.context.setting;
        let index = setting.index(self.choices.within(0..=setting.length));
        match self.choices.within(0..=2) {
            0 => AppendResult::Success { match_index: index },
            1 => {
                let conflict = self.switch().then(|| Conflict {
                    term: self
                        .switch()
                        .then(|| setting.term(self.choices.within(1..=setting.terms))),
                    first_index: setting.index(self.choices.within(1..=setting.length)),
                });
                AppendResult::Failure { prev_log_index: index, conflict }
            }
            _ => {
                let received = self.choices.detail(0..=2) as usize;
                AppendResult::Partial { last_included_index: index, received }
            }
        }
    }

    /// Draws the log of the leader of `term`, and returns its length. Assumes two proved facts: Log
    /// Matching, and that a leader that is not stale has the entries that the node has discarded.
    fn leader_log(&mut self, term: u64, discarded: u64) -> Option<u64> {
        let Context { setting, own, theirs } = &mut self.context;
        let (least, most) = (if term < self.term { 0 } else { discarded }, own.len() as u64);
        let shared = self.choices.within(least..=most);
        let length = self.choices.within(shared..=setting.length);
        theirs.extend_from_slice(&own[..shared as usize]);
        // Prefer the leader's term to provoke a conflict: the node's entries are mostly older.
        let usual = if shared < most { term } else { 0 };
        Setting::extend_mostly(self.choices, theirs, length, usual, 1..=term, 0..=2)?;
        let mut rest = own.iter().zip(theirs.iter()).skip(shared as usize);
        let is_possible = rest.all(|(own, theirs)| own.term != theirs.term)
            && theirs.last().is_none_or(|last| last.term.0 <= term);
        (is_possible && length >= setting.least()).then_some(length)
    }

    fn append_entries(
        &mut self,
        term: u64,
        discarded: u64,
        most: u64,
    ) -> Option<AppendEntries<Add>> {
        let length = self.leader_log(term, discarded)?;
        let Context { setting, theirs, .. } = &self.context;
        let previous = self.choices.within(setting.least()..=length);
        let last = self.choices.within(previous..=length.min(previous + most));
        Some(AppendEntries {
            term: setting.term(term),
            prev_log_index: setting.index(previous),
            prev_log_term: setting.term_at(theirs, previous),
            entries: setting.entries(&theirs[previous as usize..last as usize]),
            leader_commit: setting.index(self.choices.within(0..=length)),
        })
    }

    fn install_snapshot(&mut self, term: u64, discarded: u64) -> Option<InstallSnapshot<Add>> {
        let last = self.leader_log(term, discarded).filter(|last| *last > 0)?;
        let Context { setting, theirs, .. } = &self.context;
        Some(InstallSnapshot {
            term: setting.term(term),
            last_included_index: setting.index(last),
            last_included_term: setting.term_at(theirs, last),
            offset: usize::from(self.choices.detail(0..=3) == 3),
            data: vec![Internal::State(1).into(); self.choices.detail(0..=1) as usize],
            done: !self.choices.seldom(),
        })
    }
}

/// Returns the steps that a server records when the background write of `record` becomes durable.
fn steps(server: NodeId, record: &Record<Add>) -> Vec<Step<Add>> {
    match &record.compaction {
        Some(of) => vec![Step::TakeSnapshot { server, last: of.snapshot.last_included_index }],
        None => vec![Step::Sync { server }; record.append.len()],
    }
}
