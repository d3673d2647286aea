//! The network of a sampled cluster: ordered links for Zab, and unordered delivery otherwise.

use bisim::protocol::NodeId;
use serde::{Deserialize, Serialize};

use super::Message;
use crate::cluster::{Bag, Envelope, Links, Move, Network, NoSuchMessage, Shared};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Wires {
    bag: Bag<Message>,
    /// Saved copies of messages, which `release` later puts back into `bag`.
    copies: Shared<Vec<Envelope<Message>>>,
    /// The ordered links, if the protocol needs them. `bag` then stays empty.
    links: Option<Links<Message>>,
}

impl Wires {
    pub(super) fn new(has_links: bool) -> Self {
        Self { links: has_links.then(Links::default), ..Self::default() }
    }

    pub(super) fn copy(&mut self) {
        let copies = self.copies.make_mut();
        copies.extend_from_slice(self.bag.under_way());
        copies.sort();
        copies.dedup();
    }

    pub(super) fn release(&mut self) {
        std::mem::take(&mut self.copies).iter().for_each(|copy| self.bag.send(copy.clone()));
    }

    /// Returns the messages and broken-link notices that can arrive next where `is_open(from, to)`.
    pub(super) fn arrivals(&self, is_open: impl Fn(NodeId, NodeId) -> bool) -> Vec<Move<Message>> {
        let mut moves = Vec::new();
        self.links.iter().for_each(|links| links.offer(&mut moves));
        moves.retain(|next| match next {
            Move::Deliver(Envelope { from, to, .. }) | Move::Tell { node: to, peer: from } => {
                is_open(*from, *to)
            }
            _ => false,
        });
        let open = self.bag.under_way().iter().filter(|it| is_open(it.from, it.to));
        moves.extend(open.cloned().map(Move::Deliver));
        moves
    }

    /// Drops all messages in flight between two nodes, and breaks their link if they have one.
    pub(super) fn cut(&mut self, one: NodeId, other: NodeId) {
        self.bag.keep_only(|it| ![(one, other), (other, one)].contains(&(it.from, it.to)));
        self.links.iter_mut().for_each(|links| links.break_link(one, other));
    }
}

impl Network<Message> for Wires {
    const ARE_LINKS: bool = true;

    fn send(&mut self, envelope: Envelope<Message>) {
        match &mut self.links {
            Some(links) => links.send(envelope),
            None => self.bag.send(envelope),
        }
    }

    fn offer(&self, moves: &mut Vec<Move<Message>>) {
        match &self.links {
            Some(links) => links.offer(moves),
            None => self.bag.offer(moves),
        }
    }

    fn make(&mut self, of: &Move<Message>) -> Result<Option<Envelope<Message>>, NoSuchMessage> {
        match &mut self.links {
            Some(links) => links.make(of),
            None => self.bag.make(of),
        }
    }

    fn end_link(&mut self, by: NodeId, peer: NodeId) {
        self.links.iter_mut().for_each(|links| links.end_link(by, peer));
    }
}
