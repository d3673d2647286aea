//! Replicated state machines: a consensus algorithm orders the commands, and each [`Replica`]
//! carries them out.
//!
//! The replica does what every consensus algorithm needs and none describes. It carries each
//! command out once, however often its client sends it ([`session`](crate::session)). It answers
//! every client of its node: with the output, or with a refusal. It takes snapshots, so that the
//! log does not grow for ever.
//!
//! # Snapshots pause the node
//!
//! A replica takes each snapshot inside [`handle`](Protocol::handle). That call copies the whole
//! state and every session, and meanwhile the node sends no heartbeat. By default a replica keeps
//! about a million sessions, so the pause can be long even for a small state, if clients come and
//! go.
//!
//! On a Xeon at 2 GHz, the longest call of one Raft server with a `KeyValue<u64, u64>` took 0.3 to
//! 0.6 seconds with a million keys, and 0.8 to 0.9 seconds with a million sessions (three runs).
//! With a limit of 10,000 sessions and one key, it took under 10 milliseconds.
//!
//! A new cluster can keep fewer sessions with [`Replica::with_sessions`]. Choose that limit with
//! care, because it can never change, and the oldest client's session expires when it is exceeded.
//!
//! For a large state, use `service::Member` of the feature `service`. It writes a snapshot in
//! chunks, and lets its driver choose the time at which the state is copied, such as after the
//! member has handed the leadership over.
//!
//! # Example
//!
//! Three Raft servers replicate a counter. This [driver](crate::protocol) delivers every message,
//! and reports each write as durable at once. It fires two timers by hand. A real driver also
//! keeps the timers, and holds each effect back until the write in its field `after` is on disk.
//!
//! ```
//! use std::collections::VecDeque;
//! use std::sync::Arc;
//! use bisim::consensus::Request;
//! use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};
//! use bisim::raft::{Config, Durable, Members, Node, Timer};
//! use bisim::replica::Replica;
//! use bisim::session::{ClientId, SequenceNumber};
//! use bisim::state_machine::{Command, Counter, LoggedOf};
//!
//! type Server = Replica<Node<LoggedOf<Counter>>, Counter>;
//!
//! let config = Arc::new(Config::recommended(Members::first(3)));
//! let ids = [0, 1, 2].map(NodeId);
//! let mut servers = ids.map(|id| Server::new(Node::new(id, config.clone())));
//! let mut buffers = ids.map(|_| Effects::<Server>::new());
//!
//! // Handles one event, and then all the events that it causes.
//! let mut run = |id: NodeId, event| {
//!     let mut events = VecDeque::from([(id, event)]);
//!     while let Some((id, event)) = events.pop_front() {
//!         let effects = &mut buffers[id.0 as usize];
//!         servers[id.0 as usize].handle(event, effects);
//!         for effect in effects.drain() {
//!             match effect {
//!                 Effect::Write { record, .. } => events.push_back((id, Event::Durable(record))),
//!                 Effect::Send { to, message, .. } => {
//!                     events.push_back((to, Event::Message { from: id, message }));
//!                 }
//!                 Effect::Reply { reply, .. } => println!("to the client: {reply:?}"),
//!                 _ => {}
//!             }
//!         }
//!     }
//! };
//!
//! for id in ids {
//!     run(id, Event::Recover(Durable::default()));
//! }
//! // The first server wins an election, and commits a command that adds 5.
//! run(ids[0], Event::Fired(Timer::Election));
//! let add = Command { client: ClientId(1), sequence: SequenceNumber(1), command: 5 };
//! run(ids[0], Event::Request(Request::Propose(add)));
//! // Its next heartbeat tells the followers that the command is committed.
//! run(ids[0], Event::Fired(Timer::Heartbeat));
//! assert_eq!(servers.map(|server| server.machine().0), [5, 5, 5]);
//! ```

mod admission;
mod apply;
mod compaction;
mod inner;
pub(crate) mod proposals;
#[cfg(test)]
mod tests;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use crate::consensus::{Consensus, Request};
use crate::protocol::{Event, NodeId, Out, Protocol};
use crate::session::{ClientId, Limits, SequenceNumber};
use crate::state_machine::{Applied, Command, LoggedOf, Replicated, Snapshot, StateMachine};
use compaction::Room;
use inner::Inner;
use proposals::Proposals;

/// A node of a consensus algorithm `C` with a copy of the state machine `M`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(
    feature = "serde",
    derive(Serialize, Deserialize),
    serde(bound(
        serialize = "C: Serialize, M: Serialize, M::Output: Serialize",
        deserialize = "C: Deserialize<'de>, M: Deserialize<'de>, M::Output: Deserialize<'de>"
    ))
)]
pub struct Replica<C, M: StateMachine> {
    core: C,
    replicated: Replicated<M>,
    /// The last place whose command was carried out.
    last_applied: u64,
    /// The place of the next snapshot.
    next_snapshot: u64,
    #[cfg_attr(feature = "serde", serde(skip))]
    room: Room,
    /// See [`with_snapshots`](Self::with_snapshots).
    snapshot_every: u64,
    kept: u64,
    /// The last commands of each client that this node has proposed since it leads.
    proposed: Proposals,
    /// The size of the commands that it has proposed and that are not decided yet, in bytes.
    undecided: usize,
    /// With so much undecided, the node takes no further command.
    most_undecided: usize,
}

/// The answer to a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Reply<O> {
    /// The command was carried out.
    Applied(Applied<O>),
    /// The node does not lead, or no longer. The command may still be carried out, so that its
    /// client sends it again under the same number: to the leader, if the node knows it.
    NotLeader {
        /// The client.
        client: ClientId,
        /// Which of its commands.
        sequence: SequenceNumber,
        /// The node that leads.
        leader: Option<NodeId>,
    },
    /// Too much is undecided. The command was not proposed, and its client sends it again later.
    Busy {
        /// The client.
        client: ClientId,
        /// Which of its commands.
        sequence: SequenceNumber,
    },
    /// The client has had the answer to the command, which is forgotten.
    Superseded {
        /// The client.
        client: ClientId,
        /// Which of its commands.
        sequence: SequenceNumber,
    },
    /// More clients have come since than the replicas remember, and the session is forgotten:
    /// nobody knows any more whether the command was carried out. The client goes on under a new
    /// id.
    Expired {
        /// The client.
        client: ClientId,
        /// Which of its commands.
        sequence: SequenceNumber,
        /// The greatest id in use. The new id must be greater, and no other client may take it:
        /// where several clients can expire, each adds a large random number.
        last: ClientId,
    },
}

/// The reason why a replica ignored an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Ignored<I> {
    /// The reason of the consensus algorithm.
    Core(I),
    /// The commands of the request were proposed before, and their answers will come.
    UnderWay,
}

impl<C, M: Snapshot> Replica<C, M> {
    /// A replica, before it is first given [`Event::Recover`].
    pub fn new(core: C) -> Self {
        Self {
            core,
            replicated: Replicated::new(Limits::default()),
            last_applied: 0,
            next_snapshot: Self::SNAPSHOT_EVERY,
            room: Room::default(),
            snapshot_every: Self::SNAPSHOT_EVERY,
            kept: Self::SNAPSHOT_EVERY,
            proposed: Proposals::new(Limits::default()),
            undecided: 0,
            most_undecided: Self::MOST_UNDECIDED,
        }
    }

    /// The default of [`with_snapshots`](Self::with_snapshots), for both numbers.
    pub const SNAPSHOT_EVERY: u64 = 16_384;

    /// Takes a snapshot after so many commands, and keeps the last `kept` commands before it for
    /// nodes that are a little behind. The log holds no more than `every + kept` applied commands.
    /// If the state takes more than `every` commands, or a multiple of 8 MiB, both numbers grow in
    /// proportion, so a large snapshot is taken rarely. A follower catches up only if it receives a
    /// snapshot before the leader has discarded the commands after it. Heavy load on a distant link
    /// can prevent that for as long as the load lasts.
    ///
    /// Each of the two parts of the log is also bounded in bytes, by the greatest of 128 MiB, the
    /// size of the last snapshot, and 8 KiB times its number as given here.
    #[must_use]
    pub fn with_snapshots(mut self, every: u64, kept: u64) -> Self {
        (self.snapshot_every, self.kept) = (every.max(1), kept);
        self.next_snapshot = self.snapshot_every;
        self
    }

    /// Remembers other numbers of clients and answers. They are part of the replicated state: all
    /// replicas have the same, from the first start on and for ever.
    #[must_use]
    pub fn with_sessions(mut self, limits: Limits) -> Self {
        self.replicated = Replicated::new(limits);
        self.proposed = Proposals::new(limits);
        self
    }

    /// The default of [`with_most_undecided`](Self::with_most_undecided): 64 MiB.
    pub const MOST_UNDECIDED: usize = 64 << 20;

    /// Refuses commands while so many bytes of others are not decided: what a leader without a
    /// majority keeps in memory. One command is always taken, however large it is.
    #[must_use]
    pub fn with_most_undecided(mut self, bytes: usize) -> Self {
        self.most_undecided = bytes.max(1);
        self
    }

    /// The node of the consensus algorithm.
    pub fn core(&self) -> &C {
        &self.core
    }

    /// The state machine.
    pub fn machine(&self) -> &M {
        self.replicated.machine()
    }

    /// The last place whose command was carried out.
    pub fn last_applied(&self) -> u64 {
        self.last_applied
    }

    /// Returns whether a command was carried out, or proposed here and is not decided yet. The
    /// replica does not propose it again.
    pub fn knows(&self, client: ClientId, sequence: SequenceNumber) -> bool {
        self.replicated.sessions().knows(client, sequence)
            || self.proposed.knows((client, sequence))
    }
}

impl<C, M> Protocol for Replica<C, M>
where
    M: Snapshot,
    C: Consensus<Command = LoggedOf<M>>,
{
    type Durable = C::Durable;
    type Record = C::Record;
    type Message = C::Message;
    type Request = Request<Command<M::Command>>;
    type Reply = Reply<M::Output>;
    type Timer = C::Timer;
    type Step = C::Step;
    type Ignored = Ignored<C::Ignored>;

    fn apply(durable: &mut Self::Durable, record: &Self::Record) {
        C::apply(durable, record);
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        let event = match event {
            Event::Request(request) => {
                self.request(request, out);
                return self.apply_decided(out);
            }
            Event::Recover(durable) => {
                self.replicated = Replicated::new(self.replicated.sessions().limits());
                (self.last_applied, self.next_snapshot) = (0, self.snapshot_every);
                self.room = Room::default();
                self.proposed = Proposals::new(self.replicated.sessions().limits());
                self.undecided = 0;
                Event::Recover(durable)
            }
            Event::Message { from, message } => Event::Message { from, message },
            Event::Fired(timer) => Event::Fired(timer),
            Event::Durable(record) => Event::Durable(record),
            Event::Disconnected(peer) => Event::Disconnected(peer),
        };
        self.core.handle(event, &mut Inner::of(out));
        self.apply_decided(out);
    }
}
