//! The FIFO links that Zab needs, built on an unreliable network. Messages arrive once and in
//! order, or both ends learn that the link broke.
//!
//! Each end has an epoch that increases when it breaks the link, and the pair of epochs identifies
//! the link. So a new link needs no new connection. A gap in the sequence numbers breaks a link.

use std::cmp::Ordering;

use serde::{Deserialize, Serialize};

/// The epoch of one end of a link: its incarnation, which grows with each restart, and a counter
/// that grows each time this end breaks the link.
type Epoch = (u64, u64);

/// The header of a frame: the two epochs that identify its link, and its sequence number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Stamp {
    sender: Epoch,
    receiver: Epoch,
    sequence: u64,
}

/// One end of the link to a peer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Link {
    mine: Epoch,
    theirs: Epoch,
    sent: u64,
    received: u64,
}

/// The result of checking a received frame's `Stamp`.
pub(crate) struct Arrival {
    /// True if the frame has started a new link: the old one broke, or this is the first contact.
    pub(crate) broke: bool,
    /// True if the frame is the next in sequence on the current link.
    pub(crate) is_next: bool,
}

impl Link {
    pub(crate) fn new(incarnation: u64) -> Self {
        Self { mine: (incarnation, 0), ..Self::default() }
    }

    /// Breaks the current link, and starts a new one with this end's next epoch.
    pub(crate) fn renew(&mut self) {
        self.mine.1 = self.mine.1.saturating_add(1);
        (self.sent, self.received) = (0, 0);
    }

    pub(crate) fn stamp(&mut self) -> Stamp {
        self.sent += 1;
        Stamp { sender: self.mine, receiver: self.theirs, sequence: self.sent }
    }

    pub(crate) fn arrive(&mut self, stamp: Stamp) -> Arrival {
        let mut arrival = Arrival { broke: stamp.sender > self.theirs, is_next: false };
        if arrival.broke {
            (self.theirs, self.sent, self.received) = (stamp.sender, 0, 0);
        }
        if (stamp.sender, stamp.receiver) == (self.theirs, self.mine) {
            match stamp.sequence.cmp(&(self.received + 1)) {
                Ordering::Less => {}
                Ordering::Equal => (self.received, arrival.is_next) = (stamp.sequence, true),
                Ordering::Greater => {
                    self.renew();
                    arrival.broke = true;
                }
            }
        } else if stamp.receiver > self.mine {
            // The peer knows a later epoch for this end, so another process has used this member's
            // id, such as a copy of this member. Move this end's epoch past that one.
            self.mine = stamp.receiver;
            self.renew();
            arrival.broke = true;
        }
        arrival
    }
}
