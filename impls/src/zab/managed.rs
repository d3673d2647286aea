//! Zab as the core of a service.

use alloc::sync::Arc;

use super::{Durable, Entries, Epoch, Epochs, Link, LogIndex, Members, Message, Node, Role, Timer};
use crate::consensus::{Consensus as _, Managed, Opaque, Timeout};
use crate::protocol::{Event, NodeId, Out, Protocol as _};

impl<C: Opaque> Managed for Node<C> {
    type Hard = Epochs;

    const NAME: &'static str = "zab";
    const LINKS: bool = true;

    fn timers() -> impl Iterator<Item = (Timer, Timeout)> {
        [(Timer::Election, Timeout::Election), (Timer::Invite, Timeout::Heartbeat)].into_iter()
    }

    fn create(me: NodeId, members: Members, _message_bytes: usize) -> Self {
        Self::new(me, Arc::new(members))
    }

    fn durable(&self) -> Durable<C> {
        self.server().map(|server| server.durable.clone()).unwrap_or_default()
    }

    fn promised(&self) -> Epoch {
        self.server().map(|server| server.epochs().accepted).unwrap_or_default()
    }

    fn is_ready(&self) -> bool {
        self.leads()
    }

    fn has_replicated_to(&self, member: NodeId) -> bool {
        self.server().zip(self.members.place(member)).is_some_and(|(server, place)| {
            let learner = server.learners[place];
            learner.link == Link::Synchronized && learner.acked == server.history().last_index()
        })
    }

    fn needs_pre_vote(&self) -> bool {
        self.server().is_some_and(|server| server.role == Role::Looking)
    }

    fn campaign<O: Out<Self>>(&mut self, out: &mut O) {
        if self.needs_pre_vote() {
            self.handle(Event::Fired(Timer::Election), out);
        }
    }

    fn resign<O: Out<Self>>(&mut self, out: &mut O) {
        if self.leads()
            && let Some(mut turn) = self.turn(out)
        {
            turn.give_up();
        }
    }

    fn may_lose(message: &Message<C>) -> bool {
        matches!(message, Message::Invite(..))
    }

    fn snapshot_in(message: &Message<C>) -> Option<LogIndex> {
        match message {
            Message::NewLeader(new) => Some(new.snapshot.as_ref()?.last_included_index),
            _ => None,
        }
    }

    fn entries_in(message: &mut Message<C>) -> Option<&mut Entries<C>> {
        match message {
            Message::NewLeader(new) => Some(&mut new.entries),
            Message::Propose(_, entries) => Some(entries),
            _ => None,
        }
    }
}
