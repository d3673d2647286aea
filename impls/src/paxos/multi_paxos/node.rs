//! [`Node`], which passes each event to the rules of Multi-Paxos.

use alloc::sync::Arc;
use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{
    Ballot, Durable, Ignored, LogIndex, Members, Message, Record, Role, Server, Step, Timer,
};
use crate::consensus::{Consensus, Opaque, Request};
use crate::protocol::{Event, NodeId, Out, Protocol, WriteId};

/// The default size of one batch, in bytes of commands.
pub(super) const BATCH_BYTES: usize = 1 << 20;

/// A node of a Multi-Paxos cluster, which decides commands `C`.
///
/// The node ignores all events until it receives its first [`Event::Recover`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Node<C> {
    me: NodeId,
    pub(super) members: Arc<Members>,
    server: Option<Server<C>>,
    #[cfg_attr(feature = "serde", serde(skip))]
    batch_bytes: Option<usize>,
}

/// The context for handling one event: the node's state, and the destination of its effects.
///
/// Every outgoing message waits until the node's latest write is durable. A leader's own proposals
/// and a node's own snapshots are written in the background, and delay no message.
pub(super) struct Turn<'t, C, O> {
    pub(super) me: NodeId,
    pub(super) members: &'t Members,
    pub(super) server: &'t mut Server<C>,
    pub(super) out: &'t mut O,
    pub(super) batch_bytes: usize,
}

impl<C> Node<C> {
    /// Creates the node with the id `me`. It ignores all events until it receives
    /// [`Event::Recover`].
    pub fn new(me: NodeId, members: Arc<Members>) -> Self {
        Self { me, members, server: None, batch_bytes: None }
    }

    /// Sets the size of the batches, in bytes of commands, with which a leader brings a lagging
    /// acceptor up to date. The default is 1 MiB.
    ///
    /// A promise carries at most eight such batches of decided commands. This setting is not
    /// serialized.
    #[must_use]
    pub fn with_batch_bytes(self, bytes: usize) -> Self {
        Self { batch_bytes: Some(bytes), ..self }
    }

    /// Returns the id of this node.
    pub fn id(&self) -> NodeId {
        self.me
    }

    /// Returns the state of the node, or `None` if it has not recovered yet or is not a member of
    /// the cluster.
    pub fn server(&self) -> Option<&Server<C>> {
        self.server.as_ref()
    }

    pub(super) fn turn<'t, O>(&'t mut self, out: &'t mut O) -> Option<Turn<'t, C, O>> {
        let (server, batch_bytes) =
            (self.server.as_mut()?, self.batch_bytes.unwrap_or(BATCH_BYTES));
        Some(Turn { me: self.me, members: &self.members, server, out, batch_bytes })
    }
}

impl<C: Opaque> Protocol for Node<C> {
    type Durable = Durable<C>;
    type Record = Record<C>;
    type Message = Message<C>;
    type Request = Request<C>;
    type Reply = ();
    type Timer = Timer;
    type Step = Step<C>;
    type Ignored = Ignored;

    fn apply(durable: &mut Self::Durable, record: &Self::Record) {
        record.apply(durable);
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        if let Event::Recover(durable) = event {
            if self.members.place(self.me).is_some() {
                self.server = Some(Server::recover(durable, self.members.ids().len()));
                return out.arm(Timer::Election);
            }
            return out.ignore(Ignored::NotAMember);
        }
        let Some(mut turn) = self.turn(out) else { return out.ignore(Ignored::NotAMember) };
        match event {
            Event::Message { from, message } => turn.message(from, message),
            Event::Fired(timer) => turn.fired(timer),
            Event::Request(request) => turn.request(request),
            Event::Durable(record) => turn.durable(record.last_index),
            Event::Recover(_) | Event::Disconnected(_) => {}
        }
    }
}

impl<C: Opaque> Consensus for Node<C> {
    type Command = C;

    const HEARTBEATS: bool = true;

    fn leads(&self) -> bool {
        self.server().is_some_and(|server| server.role() == Role::Leader)
    }

    fn leader(&self) -> Option<NodeId> {
        match self.server()?.role() {
            Role::Follower(leader) => leader,
            Role::Candidate => None,
            Role::Leader => Some(self.me),
        }
    }

    fn decided(&self) -> u64 {
        self.server().map_or(0, |server| server.decided().0)
    }

    fn command(&self, place: u64) -> Option<&C> {
        self.server()?.log().get(LogIndex(place)).map(|entry| &entry.command)
    }

    fn is_own(&self, place: u64) -> bool {
        self.leads() && self.server().is_some_and(|server| LogIndex(place) > server.opened)
    }

    fn snapshot(&self) -> (u64, &[C]) {
        let snapshot = self.server().and_then(|server| server.log().snapshot());
        snapshot.map_or((0, &[]), |snapshot| (snapshot.last_included_index.0, &snapshot.state))
    }

    fn compact<O: Out<Self>>(&mut self, place: u64, state: Vec<C>, kept: u64, out: &mut O) {
        let Some(mut turn) = self.turn(out) else { return };
        if let Some(record) = Record::compacting(turn.server.log(), LogIndex(place), state, kept) {
            let record = turn.apply_in_memory(record);
            turn.out.write_behind(record);
        }
    }
}

impl<C: Opaque, O: Out<Node<C>>> Turn<'_, C, O> {
    fn message(&mut self, from: NodeId, message: Message<C>) {
        let Some(position) = self.members.place(from).filter(|_| from != self.me) else {
            return self.out.ignore(Ignored::NotAPeer);
        };
        match message {
            Message::Prepare(ballot, decided) => self.prepare(from, ballot, decided),
            Message::Promise(ballot, votes) => self.promise(position, ballot, votes),
            Message::Accept(accept) => self.accept(from, &accept),
            Message::Accepted(ballot, last) => self.accepted(position, ballot, last),
            Message::Behind(ballot, decided) => self.behind(position, ballot, decided),
            Message::Decided(ballot, decided) => self.learn(ballot, decided),
            Message::Refused(ballot) => self.refused(ballot),
        }
    }

    fn fired(&mut self, timer: Timer) {
        match (timer, self.server.role) {
            (Timer::Election, Role::Leader) => self.check_quorum(),
            (Timer::Election, _) => self.begin_ballot(),
            (Timer::Heartbeat, Role::Leader) => self.heartbeat(),
            (Timer::Heartbeat, _) => self.out.ignore(Ignored::NotNow),
        }
    }

    fn request(&mut self, request: Request<C>) {
        if self.server.role != Role::Leader {
            return self.out.ignore(Ignored::NotLeader);
        }
        let entries = request.entries(self.server.promised());
        if entries.is_empty() {
            return self.out.ignore(Ignored::NoCommand);
        }
        self.propose(entries);
    }

    /// Applies `record` to the state in memory, and returns it for the caller to write to disk.
    pub(super) fn apply_in_memory(&mut self, record: Record<C>) -> Record<C> {
        record.apply_ahead(&mut self.server.durable, &mut self.server.synced);
        record
    }

    /// Applies `record` in memory, and writes it to disk. Later messages wait for this write.
    pub(super) fn write(&mut self, record: Record<C>) -> WriteId {
        let record = self.apply_in_memory(record);
        self.out.write(record)
    }

    /// Stores `ballot` as the promised ballot, in memory and on disk.
    pub(super) fn write_promise(&mut self, ballot: Ballot) {
        self.server.highest = self.server.highest.max(ballot);
        let last_index = self.server.log().last_index();
        self.write(Record { hard: Some(ballot), last_index, ..Record::default() });
    }

    /// Sends a message once the latest write is durable, not counting background writes.
    pub(super) fn send(&mut self, to: NodeId, message: Message<C>) {
        self.out.send(self.out.latest_write(), to, message);
    }

    /// Records a step of the model, which takes effect once the latest write is durable.
    pub(super) fn record(&mut self, step: impl FnOnce() -> Step<C>) {
        self.out.step(self.out.latest_write(), step);
    }
}
