//! One type for a service member on Raft, Zab or Multi-Paxos, so that the checks compile once.

use bisim::consensus::{Consensus as _, Managed};
use bisim::protocol::{Event, NodeId, Out, Protocol, WriteId};
use bisim::service::{
    self, Bytes, Change, Configuration, Core, Journal, Machine, Member, MultiPaxos, Raft, Reply,
    Request, Role, Step, Timer, Zab,
};
use serde::{Deserialize, Serialize};

/// A value whose type depends on the consensus algorithm.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Of<R, Z, M> {
    Raft(R),
    Zab(Z),
    MultiPaxos(M),
}

/// Evaluates one expression for whichever variant an [`Of`] has.
macro_rules! each {
    ($value:expr, $inner:pat => $result:expr) => {
        match $value {
            $crate::service::sampled::Of::Raft($inner) => $result,
            $crate::service::sampled::Of::Zab($inner) => $result,
            $crate::service::sampled::Of::MultiPaxos($inner) => $result,
        }
    };
}
pub(crate) use each;

type MessageOf<C> = service::Message<<C as Protocol>::Message>;
type RecordOf<C> = service::Record<<C as Managed>::Hard>;
type JournalOf<C> = Journal<<C as Managed>::Hard>;

pub(crate) type Node = Of<Member<Raft, List>, Member<Zab, List>, Member<MultiPaxos, List>>;
pub(crate) type Message = Of<MessageOf<Raft>, MessageOf<Zab>, MessageOf<MultiPaxos>>;
pub(crate) type Record = Of<RecordOf<Raft>, RecordOf<Zab>, RecordOf<MultiPaxos>>;

/// A state machine that lists its commands. Each reply is the whole list, so any divergence shows.
#[derive(Clone, Default)]
pub(crate) struct List(Bytes);

impl Machine for List {
    fn apply(&mut self, command: &Bytes) -> Bytes {
        self.0 = [&self.0[..], command].concat().into();
        self.0.clone()
    }

    fn query(&self, _: &Bytes) -> Bytes {
        self.0.clone()
    }

    fn snapshot(&self) -> Vec<Bytes> {
        vec![self.0.clone()]
    }

    fn restore(parts: &[Bytes]) -> Option<Self> {
        Some(Self(parts.concat().into()))
    }
}

impl Node {
    /// Sets the most steps that the machine takes in one event.
    pub(super) fn with_steps_per_event(self, steps: u32) -> Self {
        match self {
            Self::Raft(member) => Self::Raft(member.with_steps_per_event(steps)),
            Self::Zab(member) => Self::Zab(member.with_steps_per_event(steps)),
            Self::MultiPaxos(member) => Self::MultiPaxos(member.with_steps_per_event(steps)),
        }
    }

    pub(crate) fn list(&self) -> &Bytes {
        each!(self, member => &member.machine().0)
    }

    pub(crate) fn applied(&self) -> u64 {
        each!(self, member => member.applied())
    }

    pub(crate) fn configuration(&self) -> &Configuration {
        each!(self, member => member.configuration())
    }

    pub(crate) fn role(&self) -> Role {
        each!(self, member => member.role())
    }

    pub(crate) fn leads(&self) -> bool {
        self.role() == Role::Leader
    }

    pub(crate) fn is_ready(&self) -> bool {
        each!(self, member => member.core().is_some_and(Managed::is_ready))
    }

    /// Returns the term that the core has promised, or 0.
    pub(crate) fn term(&self) -> u64 {
        each!(self, member => member.core().map_or(0, |core| core.promised().0))
    }

    /// Returns the entries of the core that the member has not applied.
    pub(crate) fn pending(&self) -> impl Iterator<Item = &service::Entry> {
        (self.applied() + 1..)
            .map_while(move |index| each!(self, it => it.core()?.command(index - it.base())))
    }
}

impl Record {
    /// Returns the configuration and the term that the record promises.
    pub(crate) fn promise(&self) -> Option<(u64, u64)> {
        fn of<H: Copy>(record: &service::Record<H>, term: fn(H) -> u64) -> Option<(u64, u64)> {
            let Change::Core(configuration, record) = &record.change else { return None };
            Some((*configuration, term(record.hard?)))
        }
        match self {
            Self::Raft(record) => of(record, |hard| hard.current_term.0),
            Self::Zab(record) => of(record, |epochs| epochs.accepted.0),
            Self::MultiPaxos(record) => of(record, |ballot| ballot.0),
        }
    }
}

impl Protocol for Node {
    /// One journal per consensus algorithm. A node writes only that of its own algorithm.
    type Durable = (JournalOf<Raft>, JournalOf<Zab>, JournalOf<MultiPaxos>);
    type Record = Record;
    type Message = Message;
    type Request = Request;
    type Reply = Reply;
    type Timer = Timer;
    type Step = Step<()>;
    type Ignored = ();

    fn apply(disk: &mut Self::Durable, record: &Record) {
        match record.clone() {
            Of::Raft(record) => disk.0.push(record),
            Of::Zab(record) => disk.1.push(record),
            Of::MultiPaxos(record) => disk.2.push(record),
        }
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        macro_rules! forward {
            ($member:ident, $core:ident, $journal:tt) => {{
                let event = match event {
                    Event::Recover(disk) => Event::Recover(disk.$journal),
                    Event::Message { from, message: Of::$core(message) } => {
                        Event::Message { from, message }
                    }
                    Event::Fired(timer) => Event::Fired(timer),
                    Event::Request(request) => Event::Request(request),
                    Event::Durable(Of::$core(record)) => Event::Durable(record),
                    Event::Disconnected(peer) => Event::Disconnected(peer),
                    Event::Message { .. } | Event::Durable(_) => return out.ignore(()),
                };
                let mut out = Lift::<$core, O> { out, record: Of::$core, message: Of::$core };
                $member.handle(event, &mut out);
            }};
        }
        match self {
            Self::Raft(member) => forward!(member, Raft, 0),
            Self::Zab(member) => forward!(member, Zab, 1),
            Self::MultiPaxos(member) => forward!(member, MultiPaxos, 2),
        }
    }
}

/// Passes the effects of a member on as those of a [`Node`].
struct Lift<'a, C: Core, O> {
    out: &'a mut O,
    record: fn(RecordOf<C>) -> Record,
    message: fn(MessageOf<C>) -> Message,
}

impl<C: Core, O: Out<Node>> Out<Member<C, List>> for Lift<'_, C, O> {
    fn write(&mut self, record: RecordOf<C>) -> WriteId {
        self.out.write((self.record)(record))
    }

    fn write_behind(&mut self, record: RecordOf<C>) -> WriteId {
        self.out.write_behind((self.record)(record))
    }

    fn latest_write(&self) -> Option<WriteId> {
        self.out.latest_write()
    }

    fn send(&mut self, after: impl Into<Option<WriteId>>, to: NodeId, message: MessageOf<C>) {
        self.out.send(after, to, (self.message)(message));
    }

    fn reply(&mut self, after: impl Into<Option<WriteId>>, reply: Reply) {
        self.out.reply(after, reply);
    }

    fn step(&mut self, after: impl Into<Option<WriteId>>, step: impl FnOnce() -> Step<C::Step>) {
        if let Some(step) = of_layer(step()) {
            self.out.step(after, || step);
        }
    }

    fn disconnect(&mut self, peer: NodeId) {
        self.out.disconnect(peer);
    }

    fn arm(&mut self, timer: Timer) {
        self.out.arm(timer);
    }

    fn cancel(&mut self, timer: Timer) {
        self.out.cancel(timer);
    }

    fn ignore(&mut self, _: service::Ignored<C::Ignored>) {}
}

/// Returns `step` if a refinement mapping reads it. Other models check the consensus cores' steps.
fn of_layer<S>(step: Step<S>) -> Option<Step<()>> {
    Some(match step {
        Step::Apply { configuration, index, entry, donor } => {
            Step::Apply { configuration, index, entry, donor }
        }
        Step::Install(index) => Step::Install(index),
        Step::Recover(index) => Step::Recover(index),
        Step::Read(id, ticket) => Step::Read(id, ticket),
        Step::BeginRound { round, configuration, term, index } => {
            Step::BeginRound { round, configuration, term, index }
        }
        Step::Confirm(leader, round) => Step::Confirm(leader, round),
        Step::EndRound(round) => Step::EndRound(round),
        Step::Answer(id, index) => Step::Answer(id, index),
        _ => return None,
    })
}
