//! Draws the state of a Zab server and one input.

use bisim::consensus::Request;
use bisim::protocol::{Event, NodeId};
use bisim::zab::{
    Entry, Epoch, Epochs, Learner, Link, LogIndex, Members, Message, NewLeader, Node, Phase, Role,
    Timer, Zxid,
};
use bisim_conformance::one_step::{Case, Choices, Input, State};

use super::{AnyState, Context, LIMITS, Server, has_epoch, phase, stored};
use crate::shared::consensus::one_step::{Plan, Setting, Storage, convert};

const PHASES: [Phase; 3] = [Phase::Discovery, Phase::Synchronization, Phase::Broadcast];
const LINKS: [Link; 4] = [Link::Broken, Link::Connected, Link::Accepted, Link::Synchronized];

/// A test case under construction. Its epochs and indices are relative to the bases of `Setting`.
struct Draw<'c> {
    choices: &'c mut Choices,
    context: Context,
    me: NodeId,
    accepted: u64,
    current: u64,
    /// The server's whole history.
    own: Vec<Entry<u64>>,
}

pub(super) fn case(choices: &mut Choices) -> Option<Case<AnyState>> {
    let setting = Setting::draw(choices, &LIMITS);
    let me = setting.node(choices);
    let peer = setting.other(choices, me);
    let (role, phase) = match choices.weighted([1, 3, 6]) {
        0 => (Role::Looking, Phase::Discovery),
        1 => (Role::Following(peer), choices.one_of(PHASES)),
        _ => (Role::Leading, choices.one_of(PHASES)),
    };
    let accepted = choices.within(0..=setting.terms);
    let current = choices.mostly(accepted, 0..=accepted);
    let (mut own, length) = (Vec::new(), choices.within(0..=setting.length));
    Setting::extend(choices, &mut own, length, 1..=current, 1..=2)?;
    let context = Context { setting, theirs: own.clone() };
    let mut draw = Draw { choices, context, me, accepted, current, own };
    let state = draw.state(role, phase)?;
    let input = draw.input(&state, peer)?;
    Some((draw.context, state, input))
}

impl Draw<'_> {
    fn state(&mut self, role: Role, in_phase: Phase) -> Option<State<Node<u64>>> {
        let (setting, length) = (self.context.setting, self.own.len() as u64);
        let leads = role == Role::Leading;
        let learners: Vec<_> = match leads {
            true => setting.ids().map(|id| self.learner(id, in_phase)).collect(),
            false => vec![Learner::default(); setting.nodes as usize],
        };
        if leads && phase(&learners) != in_phase {
            return None;
        }
        let is_established = leads && in_phase == Phase::Broadcast;
        let older = self.own.iter().filter(|entry| entry.term.0 < self.current).count() as u64;
        let on_disk = match is_established || !has_epoch(&learners) {
            true => self.choices.mostly(length, older..=length),
            false => length,
        };
        let committed = match is_established {
            true => setting.small_index(stored(&learners, self.me, setting.index(on_disk))),
            false => self.choices.mostly(setting.least(), 0..=length).min(length),
        };
        let hard =
            Epochs { accepted: setting.term(self.accepted), current: setting.term(self.current) };
        let plan = Plan { entries: &self.own, committed, stored: on_disk, stale: &[], reaches: 0 };
        let storage = Storage::draw(self.choices, &setting, hard, &plan)?;
        let waits = !is_established && self.choices.seldom();
        let server = Server {
            durable: storage.memory.clone(),
            synced: setting.index(if waits { self.choices.detail(0..=length) } else { on_disk }),
            committed: setting.index(committed),
            role,
            phase: in_phase,
            learners,
        };
        let node = convert(&(self.me, Members::first(setting.nodes), Some(server)));
        Some(storage.state(node, waits, |_| Vec::new()))
    }

    /// Draws a leader's record of member `id`: how many of CEPOCH, ACKEPOCH and ACKLD it has
    /// received, and how many of those came over the current link.
    fn learner(&mut self, id: NodeId, phase: Phase) -> Learner {
        let (setting, length) = (self.context.setting, self.own.len() as u64);
        if id == self.me {
            return Learner {
                link: Link::Synchronized,
                last_epoch: Some(
                    setting.term(self.accepted - self.choices.detail(0..=self.accepted)),
                ),
                accepted: Some((setting.term(self.current), self.zxid(length))),
                synchronized: true,
                acked: setting.index(self.choices.detail(0..=length)),
            };
        }
        let most = if phase == Phase::Discovery { 2 } else { 3 };
        let answers = self.choices.mostly(phase as u64 + 1, 0..=most);
        let acked = match (answers, phase) {
            (3, Phase::Broadcast) => self.choices.within(setting.least()..=length).min(length),
            (3, _) => length,
            _ => 0,
        };
        // A leader reads the reported epochs only in discovery, so only then are they enumerated.
        let is_read = phase == Phase::Discovery || !self.choices.is_enumerated();
        let epoch =
            |draw: &mut Self| if is_read { draw.choices.within(0..=setting.terms) } else { 0 };
        Learner {
            link: LINKS[self.choices.mostly(answers, 0..=answers) as usize],
            last_epoch: (answers > 0).then(|| setting.term(epoch(self))),
            accepted: (answers > 1).then(|| if is_read { self.past() } else { Default::default() }),
            synchronized: answers > 2,
            acked: setting.index(acked),
        }
    }

    /// Returns the zxid of the transaction at index `counter` of the sender's history.
    fn zxid(&self, counter: u64) -> Zxid {
        let Context { setting, theirs } = &self.context;
        Zxid { epoch: setting.term_at(theirs, counter), counter: setting.index(counter) }
    }

    /// Draws the current epoch and the last transaction of another server.
    fn past(&mut self) -> (Epoch, Zxid) {
        let setting = self.context.setting;
        let current = self.choices.mostly(self.current, 0..=setting.terms);
        let epoch = self.choices.within(0..=current);
        let counter = if epoch == 0 { 0 } else { self.choices.within(1..=setting.length) };
        let last = Zxid { epoch: setting.term(epoch), counter: setting.index(counter) };
        (setting.term(current), last)
    }

    fn input(&mut self, state: &State<Node<u64>>, peer: NodeId) -> Option<Input<Node<u64>>> {
        let setting = self.context.setting;
        let server = state.node.server()?;
        let from = if self.choices.detail(0..=3) < 3 {
            peer
        } else {
            setting.other(self.choices, self.me)
        };
        let event = match self.choices.mostly(5, 0..=7) {
            0 => return Some(setting.disk_input(self.choices, state, setting.length)),
            1 => return setting.compaction(self.choices, &state.node),
            2 => Event::Fired(self.choices.one_of([Timer::Election, Timer::Invite])),
            3 => Event::Request(Request::ProposeAll((1..=self.choices.detail(1..=2)).collect())),
            4 => Event::Disconnected(from),
            6 => {
                let (epoch, last) = self.past();
                Event::Message { from, message: Message::Invite(epoch, last) }
            }
            kind => {
                let message = match server.role() {
                    Role::Following(_) if kind == 5 => {
                        self.order(server.phase(), server.committed())?
                    }
                    _ if kind == 5 => self.answer(server.learners()[from.0 as usize].link)?,
                    Role::Following(_) => self.answer(Link::Broken)?,
                    _ => return None,
                };
                Event::Message { from, message }
            }
        };
        Some(Input::Event(event))
    }

    fn own_zxid(&mut self) -> Option<Zxid> {
        let (least, length) = (self.context.setting.least(), self.own.len() as u64);
        let counter = self.choices.mostly(length, least..=length);
        (counter <= length).then(|| self.zxid(counter))
    }

    /// Draws the message that a follower sends next on a link in the state `link`.
    fn answer(&mut self, link: Link) -> Option<Message<u64>> {
        let setting = self.context.setting;
        Some(match link {
            Link::Broken => Message::CEpoch(setting.term(self.choices.within(0..=setting.terms))),
            Link::Connected => {
                let (epoch, last) = self.past();
                Message::AckEpoch(epoch, last)
            }
            Link::Accepted => Message::AckLeader(self.own_zxid()?),
            Link::Synchronized => Message::Ack(self.own_zxid()?),
        })
    }

    /// Draws the message that a leader sends next to a follower in `phase`.
    fn order(&mut self, phase: Phase, committed: LogIndex) -> Option<Message<u64>> {
        let (setting, length) = (self.context.setting, self.own.len() as u64);
        Some(match (phase, self.choices.mostly(0, 0..=2)) {
            (Phase::Discovery, 0) => {
                Message::NewEpoch(setting.term(self.choices.within(1..=setting.terms)))
            }
            (Phase::Synchronization, 0) => {
                Message::NewLeader(Box::new(self.new_leader(setting.small_index(committed))?))
            }
            (Phase::Synchronization, 1) => Message::CommitLeader(self.own_zxid()?),
            (Phase::Broadcast, 0) => Message::Commit(self.own_zxid()?),
            (Phase::Synchronization | Phase::Broadcast, 2) if self.current > 0 => {
                let (last, theirs) =
                    (length + self.choices.within(1..=2), &mut self.context.theirs);
                Setting::extend(self.choices, theirs, last, self.current..=self.current, 1..=2)?;
                let entries = setting.entries(&theirs[length as usize..]);
                Message::Propose(self.zxid(length), entries)
            }
            _ => return None,
        })
    }

    /// Draws a history that shares the committed transactions, and differs from some point on.
    fn new_leader(&mut self, committed: u64) -> Option<NewLeader<u64>> {
        let (setting, theirs) = (self.context.setting, &mut self.context.theirs);
        let epoch = self.choices.mostly(self.accepted, 1..=setting.terms);
        let shared = self.choices.within(committed..=self.own.len() as u64);
        let length = self.choices.within(shared..=setting.length);
        theirs.truncate(shared as usize);
        Setting::extend_mostly(self.choices, theirs, length, epoch, 1..=epoch, 1..=2)?;
        let has_snapshot = length > 0 && self.choices.seldom();
        let after = if has_snapshot { self.choices.within(1..=length) } else { shared };
        let mut rest = self.own.iter().zip(theirs.iter()).skip(shared as usize);
        if rest.any(|(own, theirs)| own.term == theirs.term)
            || theirs.last().is_some_and(|last| last.term.0 > epoch)
        {
            return None;
        }
        Some(NewLeader {
            epoch: setting.term(epoch),
            snapshot: has_snapshot.then(|| setting.snapshot(theirs, after)),
            entries: setting.entries(&theirs[after as usize..]),
            after: self.zxid(after),
        })
    }
}
