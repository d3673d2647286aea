//! The messages that a simulated member has received, as its events show them.

use std::collections::BTreeMap;

use bisim::protocol::{Event, NodeId};
use bisim::service::{Body, ELECTION_TICKS, Timer};

use super::Driver;

/// A summary of the messages that a member has received from each peer since its last restart.
#[derive(Default)]
pub(super) struct Inbox {
    /// The number of events that the member has handled.
    pub(super) events: u64,
    /// The number of times that the member's tick timer has fired.
    ticks: u64,
    senders: BTreeMap<NodeId, Sender>,
}

/// A node from which a message has arrived.
#[derive(Clone, Copy, Default)]
pub(super) struct Sender {
    /// The receiver's tick count when this sender's last message arrived.
    tick: u64,
    /// The greatest index that it has reported as applied.
    pub(super) applied: u64,
    /// The greatest index that it has reported as stored.
    pub(super) stored: u64,
    /// The receiver's event count when this sender's last status arrived, or 0 if none has.
    pub(super) status: u64,
}

impl Inbox {
    pub(super) fn note<D: Driver>(&mut self, event: &Event<D>) {
        self.events += 1;
        match event {
            Event::Fired(Timer::Tick) => self.ticks += 1,
            Event::Message { from, message } => {
                let sender = self.senders.entry(*from).or_default();
                (sender.tick, sender.applied) = (self.ticks, sender.applied.max(message.index));
                if let Body::Status(status) = message.body {
                    (sender.stored, sender.status) =
                        (sender.stored.max(status.stored), self.events);
                }
            }
            _ => {}
        }
    }

    /// Returns the record of the peer `id`, if it was heard from within the last election timeout.
    pub(super) fn live(&self, id: NodeId) -> Option<Sender> {
        self.senders.get(&id).copied().filter(|it| self.ticks - it.tick < ELECTION_TICKS.into())
    }
}
