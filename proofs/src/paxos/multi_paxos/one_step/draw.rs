//! Draws the state of a Multi-Paxos node and one input.

use bisim::consensus::Request;
use bisim::paxos::multi_paxos::{
    self, Accept, Ballot, Entries, Entry, Log, LogIndex, Members, Message, Node, Record, Role,
    Step, Suffix, Timer,
};
use bisim::protocol::{Event, NodeId};
use bisim_conformance::one_step::{Case, Choices, Input, State};

use super::facts::known;
use super::{AnyState, Context, LIMITS, Peer, Server, owner};
use crate::shared::consensus::one_step::{self, Plan, Setting, Storage, convert};

/// A test case under construction. Its ballots and slots are relative to the bases of `Setting`.
struct Draw<'c> {
    choices: &'c mut Choices,
    context: Context,
    me: NodeId,
    role: Role,
    promised: u64,
    /// The node's whole log.
    own: Vec<Entry<u64>>,
    /// The slot after which a candidate has asked for votes.
    asked: u64,
    /// The slot of the no-op with which the node opened its ballot as leader.
    opened: u64,
    /// The proposals so far, each with its slot.
    proposed: Vec<(u64, Entry<u64>)>,
    /// Whether the input is another node's request, or `None` when sampling. A node handles a
    /// request without reading its `peers`, so an enumeration does not vary them then.
    is_asked: Option<bool>,
}

pub(super) fn case(choices: &mut Choices) -> Option<Case<AnyState>> {
    let setting = Setting::draw(choices, &LIMITS);
    let role = choices.one_of([Role::Follower(None), Role::Candidate, Role::Leader]);
    let promised = choices.within(u64::from(role != Role::Follower(None))..=setting.terms);
    let me = match role {
        Role::Follower(_) => setting.node(choices),
        _ => owner(setting.term(promised), setting.nodes as usize),
    };
    let context = Context { setting, chosen: Vec::new() };
    let (own, proposed, asked, opened) = Default::default();
    let is_asked = choices.is_enumerated().then(|| choices.flag());
    let mut draw =
        Draw { choices, context, me, role, promised, own, asked, opened, proposed, is_asked };
    let state = draw.state()?;
    let input = draw.input(&state)?;
    draw.delay_choice(state.node.server()?.decided());
    Some((draw.context, state, input))
}

impl Draw<'_> {
    fn owner(&self, ballot: u64) -> NodeId {
        owner(self.context.setting.term(ballot), self.context.setting.nodes as usize)
    }

    /// Returns the proposal of `ballot` in `slot`, and draws it on first use. In an enumeration the
    /// value depends only on the ballot.
    fn proposal(&mut self, ballot: u64, slot: u64) -> Entry<u64> {
        let term = Ballot(ballot);
        if let Some((_, entry)) = self.proposed.iter().find(|of| (of.0, of.1.term) == (slot, term))
        {
            return entry.clone();
        }
        let entry = Entry { term, command: (ballot + self.choices.detail(0..=2)) % 3 };
        self.proposed.push((slot, entry.clone()));
        entry
    }

    /// Returns `log` extended with votes up to slot `last`, in ascending ballots up to `most`.
    fn extended(&mut self, log: &[Entry<u64>], last: u64, most: u64) -> Option<Vec<Entry<u64>>> {
        let mut log = log.to_vec();
        for slot in log.len() as u64 + 1..=last {
            let least =
                Some(log.last().map_or(1, |of| of.term.0)).filter(|least| *least <= most)?;
            let ballot = self.choices.mostly(most, least..=most);
            log.push(self.proposal(ballot, slot));
        }
        Some(log)
    }

    /// Makes the slots up to `last` chosen, in ballots up to `most`.
    fn choose(&mut self, last: u64, most: u64) -> Option<()> {
        let chosen = std::mem::take(&mut self.context.chosen);
        self.context.chosen = self.extended(&chosen, last, most)?;
        Some(())
    }

    /// Sometimes makes the slots that the node knows to be chosen be chosen in a later ballot than
    /// its vote's. That ballot is at most a follower's promise, and below a proposer's own ballot.
    fn delay_choice(&mut self, decided: LogIndex) {
        let known = known(&self.own, self.context.setting.small_index(decided));
        let slots = &mut self.context.chosen[..known as usize];
        let Some(first) = slots.first().map(|slot| slot.term.0) else { return };
        let last = self.promised - u64::from(self.role != Role::Follower(None));
        let ballot = Ballot(self.choices.mostly(first, first..=last));
        slots.iter_mut().for_each(|slot| slot.term = slot.term.max(ballot));
    }

    /// Draws the log and the writes in flight. Returns them with the decided and the stored slots.
    fn storage(&mut self) -> Option<(Storage<u64, Ballot>, u64, u64)> {
        let (setting, promised) = (self.context.setting, self.promised);
        let length = self.choices.within(0..=setting.length);
        self.own =
            self.extended(&[], length, promised - u64::from(self.role == Role::Candidate))?;
        let decided = self.choices.mostly(setting.least(), 0..=length).min(length);
        self.context.chosen = self.own[..known(&self.own, decided) as usize].to_vec();
        let older = self.own.iter().filter(|vote| vote.term.0 < promised).count() as u64;
        let (own, mut stored, mut stale) = (self.own.clone(), length, Vec::new());
        if older < length && self.owner(promised) == self.me {
            self.opened = self.choices.within(older + 1..=length);
            stored = self.choices.mostly(length, self.opened - 1..=length);
            // The ballot's first write is in flight, so the disk may still hold older votes.
            if stored < self.opened {
                let (last, prefix) = (self.choices.within(older..=stored), &own[..older as usize]);
                stale = self.extended(prefix, last, promised - 1)?.split_off(older as usize);
                stored = stale.is_sorted_by(|a, b| a.term == b.term).then_some(older)?;
            }
        }
        let reaches = self.opened;
        let plan = Plan { entries: &own, committed: decided, stored, stale: &stale, reaches };
        let storage = Storage::draw(self.choices, &setting, setting.term(promised), &plan)?;
        Some((storage, decided, stored))
    }

    fn state(&mut self) -> Option<State<Node<u64>>> {
        let (setting, me) = (self.context.setting, self.me);
        let (storage, decided, stored) = self.storage()?;
        let (length, leads) = (self.own.len() as u64, self.role == Role::Leader);
        if self.role == Role::Candidate {
            self.asked = decided - self.choices.detail(0..=decided - setting.least());
        }
        let synced = match leads {
            true => self.choices.mostly(stored, 0..=stored.max(self.opened.checked_sub(1)?)),
            false => self.choices.detail(0..=length),
        };
        let peers = setting.ids().map(|id| self.peer(id, &storage.memory.log));
        let server = Server {
            peers: peers.collect::<Option<_>>()?,
            durable: storage.memory.clone(),
            synced: setting.index(synced),
            decided: setting.index(decided),
            role: self.role,
            highest: setting.term(self.choices.detail(self.promised..=setting.terms)),
            opened: setting.index(self.opened),
        };
        let node: Node<u64> = convert(&(me, Members::first(setting.nodes), Some(server)));
        let node = node.with_batch_bytes([1 << 20, 16, 8, 1][self.choices.detail(0..=3) as usize]);
        Some(storage.state(node, self.choices.seldom(), |record| votes(me, record)))
    }

    fn peer(&mut self, id: NodeId, log: &Log<u64>) -> Option<Peer> {
        let (setting, length) = (self.context.setting, self.own.len() as u64);
        let promise = match self.role {
            Role::Candidate if id == self.me => Some(log.since(setting.index(self.asked))),
            Role::Candidate if setting.nodes > 3 && self.choices.seldom() => {
                Some(self.promise(self.promised)?)
            }
            _ => None,
        };
        let accepted =
            match self.role == Role::Leader && id != self.me && self.is_asked != Some(true) {
                true => self.choices.within(0..=length),
                false => self.choices.detail(0..=length),
            };
        Some(Peer {
            promise,
            accepted: setting.index(accepted),
            patience: self.choices.detail(0..=2),
            next: setting.index(length - self.choices.detail(0..=length)).next(),
            active: self.choices.detail(0..=1) == 1,
        })
    }

    /// Draws the votes that another acceptor reports, with or without a snapshot of chosen slots.
    fn promise(&mut self, ballot: u64) -> Option<Suffix<u64>> {
        let setting = self.context.setting;
        let included = self.choices.mostly(0, 0..=setting.length);
        self.choose(included, ballot - 1)?;
        let after = if included > 0 { included } else { self.asked };
        let prefix = self.context.chosen[..after as usize].to_vec();
        let last = self.choices.within(after..=setting.length);
        let log = self.extended(&prefix, last, ballot - 1)?;
        Some(Suffix {
            after: setting.index(after),
            snapshot: (included > 0).then(|| setting.snapshot(&log, included)),
            entries: setting.entries(&log[after as usize..]),
        })
    }

    fn input(&mut self, state: &State<Node<u64>>) -> Option<Input<Node<u64>>> {
        let setting = self.context.setting;
        let first = if self.is_asked == Some(true) { 4 } else { 0 };
        let event = match self.choices.mostly(4, first..=4) {
            0 => {
                // A leader waits only for writes that end before the slot of its opening no-op.
                let leads = self.role == Role::Leader;
                let earlier = if leads { self.opened - 1 } else { setting.length };
                return Some(setting.disk_input(self.choices, state, earlier));
            }
            1 => return setting.compaction(self.choices, &state.node),
            2 => Event::Fired(self.choices.one_of([Timer::Election, Timer::Heartbeat])),
            3 => Event::Request(Request::ProposeAll((1..=self.choices.detail(1..=2)).collect())),
            _ => {
                let (from, message) = self.message(state.node.server()?)?;
                Event::Message { from, message }
            }
        };
        Some(Input::Event(event))
    }

    fn message(&mut self, server: &multi_paxos::Server<u64>) -> Option<(NodeId, Message<u64>)> {
        let setting = self.context.setting;
        let kind = match self.role {
            Role::Follower(_) => self.choices.weighted([12, 3, 3, 1, 1, 1, 1]),
            Role::Candidate => self.choices.mostly(3, 0..=6),
            Role::Leader => self.choices.mostly(4, 0..=6),
        };
        if self.is_asked == Some(kind >= 3) {
            return None;
        }
        let small = self.choices.mostly(self.promised, 1..=setting.terms);
        let (ballot, is_current) = (setting.term(small), small == self.promised);
        let from = if kind < 3 { self.owner(small) } else { setting.other(self.choices, self.me) };
        let mut slot = || self.choices.within(0..=setting.length);
        let message = match kind {
            0 => Message::Accept(self.accept(server, small)?),
            1 => Message::Prepare(ballot, setting.index(slot())),
            2 => {
                let decided = slot();
                if is_current && self.has_voted() {
                    self.decide_own(decided);
                }
                Message::Decided(ballot, setting.index(decided))
            }
            3 if is_current && self.role == Role::Candidate => {
                Message::Promise(ballot, Box::new(self.promise(small)?))
            }
            3 => Message::Promise(ballot, Box::new(Log::default().since(LogIndex(0)))),
            4 => Message::Accepted(ballot, setting.index(slot())),
            5 => Message::Behind(ballot, setting.index(slot())),
            _ => Message::Refused(ballot),
        };
        (from != self.me).then_some((from, message))
    }

    fn has_voted(&self) -> bool {
        self.own.last().is_some_and(|vote| vote.term.0 == self.promised)
    }

    /// Marks the node's own votes up to slot `last` as chosen.
    fn decide_own(&mut self, last: u64) {
        let more = self.own.iter().take(last as usize).skip(self.context.chosen.len());
        self.context.chosen.extend(more.cloned());
    }

    /// Draws an `Accept` from the leader of `ballot`. In a chosen slot it has the chosen value.
    fn accept(&mut self, server: &multi_paxos::Server<u64>, ballot: u64) -> Option<Accept<u64>> {
        let setting = self.context.setting;
        if self.role == Role::Leader {
            // Mark as chosen each slot that has a majority once this leader's writes are durable.
            let voted = server.peers().iter().map(multi_paxos::Peer::accepted);
            let last = one_step::stored(voted, self.me, server.log().last_index());
            self.decide_own(setting.small_index(last));
        }
        let decided = self.choices.within(0..=setting.length);
        if ballot == self.promised && self.has_voted() {
            self.decide_own(decided);
        }
        self.choose(decided, ballot)?;
        let has_snapshot = decided > 0 && self.choices.seldom();
        // A ballot's first batch mostly follows the decided slots, and a later one the last vote.
        let usual = match ballot == self.promised && self.has_voted() {
            true => self.own.len() as u64,
            false => setting.small_index(server.decided()),
        };
        let after = match has_snapshot {
            true => self.choices.within(1..=decided),
            false => self.choices.mostly(usual, setting.least()..=setting.length),
        };
        let last = self.choices.within(after..=setting.length);
        let proposal = |slot: u64| match self.context.chosen.get(slot as usize - 1) {
            Some(chosen) => Entry { term: Ballot(ballot), command: chosen.command },
            None => self.proposal(ballot, slot),
        };
        let entries: Vec<_> = (after + 1..=last).map(proposal).collect();
        let snapshot = has_snapshot.then(|| setting.snapshot(&self.context.chosen, after));
        let after = setting.index(after);
        let prefix = || Box::new(Suffix { after, snapshot, entries: Entries::default() });
        Some(Accept {
            ballot: setting.term(ballot),
            opened: setting.index(self.choices.mostly(setting.length, 1..=setting.length)),
            decided: setting.index(decided),
            after,
            entries: setting.entries(&entries),
            snapshot: has_snapshot.then(prefix),
        })
    }
}

/// Returns the votes that a node records when the background write of `record` becomes durable.
fn votes(me: NodeId, record: &Record<u64>) -> Vec<Step<u64>> {
    let slots = (record.last_index.0 + 1 - record.append.len() as u64..).map(LogIndex);
    let vote = |(of, slot): (&Entry<u64>, _)| Step::Phase2b(me, of.term, slot, of.command);
    record.append.iter().zip(slots).map(vote).collect()
}
