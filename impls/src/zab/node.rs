//! A node: the one entry point.

use alloc::sync::Arc;
use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::core::Turn;
use super::{
    Durable, Ignored, LogIndex, Members, Message, Phase, Record, Role, Server, Step, Timer,
};
use crate::consensus::{Consensus, Opaque, Request};
use crate::protocol::{Event, NodeId, Out, Protocol};

/// A node of a Zab cluster, whose transactions are commands `C`.
///
/// It takes part from its first [`Event::Recover`] on.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Node<C> {
    me: NodeId,
    pub(super) members: Arc<Members>,
    server: Option<Server<C>>,
}

impl<C> Node<C> {
    /// The node `me`, before it is first given [`Event::Recover`]: until then it ignores
    /// everything.
    pub fn new(me: NodeId, members: Arc<Members>) -> Self {
        Self { me, members, server: None }
    }

    /// Its name.
    pub fn id(&self) -> NodeId {
        self.me
    }

    /// The server in it, once it has recovered; `None` for ever if it is not a member.
    pub fn server(&self) -> Option<&Server<C>> {
        self.server.as_ref()
    }

    pub(super) fn turn<'t, O>(&'t mut self, out: &'t mut O) -> Option<Turn<'t, C, O>> {
        Some(Turn { me: self.me, members: &self.members, server: self.server.as_mut()?, out })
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
            Event::Disconnected(peer) => turn.disconnected(peer),
            Event::Recover(_) => {}
        }
    }
}

impl<C: Opaque> Consensus for Node<C> {
    type Command = C;

    fn leads(&self) -> bool {
        self.server().is_some_and(Server::is_established)
    }

    fn leader(&self) -> Option<NodeId> {
        // Before that no leader takes proposals.
        let server = self.server().filter(|server| server.phase() == Phase::Broadcast)?;
        match server.role() {
            Role::Following(leader) => Some(leader),
            Role::Leading => Some(self.me),
            Role::Looking => None,
        }
    }

    fn decided(&self) -> u64 {
        self.server().map_or(0, |server| server.committed().0)
    }

    fn command(&self, place: u64) -> Option<&C> {
        self.server()?.history().get(LogIndex(place)).map(|entry| &entry.command)
    }

    fn is_own(&self, place: u64) -> bool {
        self.server().is_some_and(|server| {
            let epoch = server.history().term_at(LogIndex(place));
            server.is_established() && epoch == Some(server.epochs().current)
        })
    }

    fn snapshot(&self) -> (u64, &[C]) {
        let snapshot = self.server().and_then(|server| server.history().snapshot());
        snapshot.map_or((0, &[]), |snapshot| (snapshot.last_included_index.0, &snapshot.state))
    }

    fn compact<O: Out<Self>>(&mut self, place: u64, state: Vec<C>, kept: u64, out: &mut O) {
        if let Some(mut turn) = self.turn(out) {
            turn.take_snapshot(LogIndex(place), state, kept);
        }
    }
}
