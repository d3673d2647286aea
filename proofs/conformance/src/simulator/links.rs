//! Simulated TCP-like links. A link retransmits a lost message, so loss only delays it. A partition
//! breaks the link.

use std::ops::RangeInclusive;

use bisim::protocol::{Event, NodeId, Protocol};

use super::event::What;
use super::world::World;
use super::{Micros, Simulated};
use crate::cluster::{Envelope, Network as _, OnLink};

impl<S: Simulated> World<S> {
    /// The delay of a message that is lost and retransmitted.
    const AGAIN: Micros = 200_000;
    /// The time that a node takes to notice a broken link.
    const NOTICED: RangeInclusive<Micros> = 20_000..=300_000;

    /// Sends a message over the link between two nodes.
    pub(super) fn send_on_link(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: <S::Node as Protocol>::Message,
    ) {
        if !self.network.connects(from, to) {
            return self.break_link(from, to);
        }
        self.links.links.send(Envelope { from, to, message });
        let [first, _] = self.network.delays(&mut self.rng);
        let delay = first.map_or(Self::AGAIN, |(delay, _)| delay);
        self.schedule_on_link(from, to, delay);
    }

    /// Schedules an arrival on a link after `delay`, but not before the link's earlier arrivals.
    fn schedule_on_link(&mut self, from: NodeId, to: NodeId, delay: Micros) {
        let last = self.links.last.entry((from, to)).or_default();
        *last = (*last).max(self.now + delay);
        let later = *last - self.now;
        self.schedule(later, What::OnLink { from, to });
    }

    fn break_link(&mut self, one: NodeId, other: NodeId) {
        self.links.links.break_link(one, other);
        self.wires.clear_between(one, other);
        self.count("links broken");
        for (from, to) in [(one, other), (other, one)] {
            let slowness = self.swarm.slowness[to.0 as usize].min(3);
            let noticed = self.rng.within(Self::NOTICED) * slowness;
            self.schedule_on_link(from, to, noticed);
        }
    }

    /// Closes the link between `by` and `peer`. `peer` notices this after a delay.
    pub(super) fn end_link(&mut self, by: NodeId, peer: NodeId) {
        self.hosts[by.0 as usize].forget_messages_to(peer);
        self.links.links.end_link(by, peer);
        self.wires.clear_between(by, peer);
        let noticed = self.rng.within(Self::NOTICED);
        self.schedule_on_link(by, peer, noticed);
    }

    /// Breaks every link that a partition blocks in either direction.
    pub(super) fn break_cut_links(&mut self) {
        let nodes = self.hosts.len() as u32;
        let pairs =
            (0..nodes).flat_map(|one| (0..one).map(move |other| (NodeId(other), NodeId(one))));
        for (one, other) in pairs.filter(|_| S::LINKS) {
            if !self.network.connects(one, other) {
                self.break_link(one, other);
            }
        }
    }

    /// Delivers the next item on a link to `to`: a message, or the notice that the link is broken.
    pub(super) fn comes_on_link(&mut self, from: NodeId, to: NodeId) -> Result<(), String> {
        let node = to.0 as usize;
        if self.hosts[node].node.is_some() && self.defers(node) {
            let later = self.hosts[node].paused_until - self.now;
            self.schedule_on_link(from, to, later + Micros::from(S::FREEZES_LEADERS));
            return Ok(());
        }
        let next = self.links.links.queue(from, to).first();
        let is_message = matches!(next, Some(OnLink::Message(_)));
        if is_message && self.hosts[node].node.is_none() {
            self.end_link(to, from);
            return Ok(());
        }
        if is_message && !self.network.connects(from, to) {
            self.break_link(from, to);
            return Ok(());
        }
        match self.links.links.take(from, to) {
            Some(OnLink::Message(message)) => self.give(node, Event::Message { from, message }),
            Some(OnLink::Broken) => {
                self.hosts[node].forget_messages_to(from);
                self.give(node, Event::Disconnected(from))
            }
            None => Ok(()),
        }
    }
}
