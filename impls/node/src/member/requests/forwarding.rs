//! The requests that a member has passed on to the leader.
//!
//! They use the existing connection between the two members, whichever one dialed it. So the leader
//! can serve clients that cannot dial it.

use std::collections::HashMap;

use tokio::sync::OwnedSemaphorePermit;

use super::answers::{Answers, Caller};
use crate::network::wire::{Answer, Ask, Note, Request};
use crate::network::{Budget, Outbox};

/// The maximum total size in bytes of the forwarded requests that await the leader's response.
const FORWARDED_BYTES: usize = 8 << 20;

pub(super) struct Forwarding {
    /// The connection to the leader, which carried all waiting requests, and the leader's address.
    route: Option<(Outbox, Option<String>)>,
    waiting: HashMap<u64, (Caller, OwnedSemaphorePermit)>,
    last_number: u64,
    budget: Budget,
}

impl Forwarding {
    pub(super) fn new() -> Self {
        let budget = Budget::new(FORWARDED_BYTES);
        Self { route: None, waiting: HashMap::new(), last_number: 0, budget }
    }

    /// Updates the connection to the leader. If it has changed, tells all waiting clients to retry.
    pub(super) fn follow(&mut self, route: Option<&Outbox>, address: impl Fn() -> Option<String>) {
        if self.route.as_ref().map(|(route, _)| route.id()) != route.map(Outbox::id) {
            self.route = route.map(|route| (route.clone(), address()));
            self.waiting.drain().for_each(|(_, (it, _))| it.send(Answer::Again(address())));
        }
    }

    pub(super) fn has_route(&self) -> bool {
        self.route.is_some()
    }

    pub(super) fn forward(&mut self, caller: Caller, ask: Ask) {
        self.last_number += 1;
        let (number, room) = (self.last_number, self.budget.take(ask.size()));
        let note = Note::Request(Request { number, ask, patience: caller.patience() });
        match self.route.as_ref().zip(room) {
            Some(((route, _), room)) if route.offer(note.encode()) => {
                self.waiting.insert(number, (caller, room));
            }
            _ => caller.send(Answer::Busy),
        }
    }

    /// Relays the leader's response to the client. With a value or status, also sends the leader's
    /// address if it is known and the client supports that, so that the client can try to dial it.
    pub(super) fn answer(&mut self, from: &Outbox, number: u64, answer: Answer, out: &mut Answers) {
        if let Some((route, address)) = &self.route
            && route.peer() == from.peer()
            && let Some((caller, _)) = self.waiting.remove(&number)
        {
            if let (Answer::Value(_) | Answer::Status(_), Some(address)) = (&answer, address) {
                caller.send(Answer::Leader(address.clone()));
            }
            out.send(caller, answer);
        }
    }
}
