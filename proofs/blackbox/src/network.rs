//! The messages between the servers.

use std::collections::VecDeque;

/// The guarantees of the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Delivery {
    /// A message arrives any number of times, in any order.
    Any,
    /// A message arrives at most once, in any order.
    AtMostOnce,
    /// The messages of a link arrive once and in order, until the link breaks.
    Ordered,
}

/// The name of a message. It stays valid when shrinking removes other events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Label {
    pub(crate) from: usize,
    pub(crate) to: usize,
    /// The name of the event during which the message was sent.
    pub(crate) cause: usize,
    /// The number of messages that the same event sent over the same link before.
    pub(crate) nth: usize,
}

#[derive(Clone)]
pub(crate) struct Packet<M> {
    pub(crate) label: Label,
    pub(crate) has_arrived: bool,
    pub(crate) message: M,
}

/// The messages that may still arrive. A lost message is one that no event delivers.
pub(crate) struct Network<M> {
    pub(crate) delivery: Delivery,
    /// The messages on their way, oldest first.
    pub(crate) in_flight: VecDeque<Packet<M>>,
    /// Delayed messages, and copies of those that have arrived. Ordered links have neither.
    pub(crate) late: Vec<Packet<M>>,
}

impl<M: Clone> Network<M> {
    pub(crate) fn new(delivery: Delivery) -> Self {
        Self { delivery, in_flight: VecDeque::new(), late: Vec::new() }
    }

    pub(crate) fn send(&mut self, from: usize, to: usize, cause: usize, message: M) {
        let labels = self.in_flight.iter().rev().map(|packet| packet.label);
        let mut siblings = labels.take_while(|label| label.cause == cause);
        let nth = siblings.find(|it| (it.from, it.to) == (from, to)).map_or(0, |it| it.nth + 1);
        let label = Label { from, to, cause, nth };
        self.in_flight.push_back(Packet { label, has_arrived: false, message });
    }

    /// Takes a message for delivery: the next one of an ordered link, or else the one with this
    /// label. If shrinking has removed its cause, the latest message of the link takes its place.
    pub(crate) fn take(&mut self, label: Label) -> Option<Packet<M>> {
        let is_on_link = |it: &Packet<M>| (it.label.from, it.label.to) == (label.from, label.to);
        let position = if self.delivery == Delivery::Ordered {
            self.in_flight.iter().position(is_on_link)
        } else if let Some(position) = self.in_flight.iter().position(|it| it.label == label) {
            Some(position)
        } else if let Some(position) = self.late.iter().rposition(|it| it.label == label) {
            let packet = self.late.swap_remove(position);
            return Some(self.arrive(packet));
        } else {
            self.in_flight.iter().rposition(is_on_link)
        };
        let packet = self.in_flight.remove(position?)?;
        Some(self.arrive(packet))
    }

    fn arrive(&mut self, packet: Packet<M>) -> Packet<M> {
        if self.delivery == Delivery::Any {
            self.late.push(Packet { has_arrived: true, ..packet.clone() });
        }
        packet
    }

    /// Loses the messages in flight between two servers, in both directions.
    pub(crate) fn break_link(&mut self, a: usize, b: usize) {
        self.in_flight.retain(|it| ![(a, b), (b, a)].contains(&(it.label.from, it.label.to)));
    }
}
