//! The network of a simulation, which delivers, delays, duplicates or loses messages.

use std::collections::BTreeMap;

use bisim::protocol::{NodeId, Protocol};

use super::{Micros, Rng};
use crate::cluster::{Checked, Links};

/// The current fault rates, delays and partitions of the simulated network.
pub(super) struct Network {
    /// The number of messages in 1,000 that are lost.
    pub(super) loss: u64,
    /// The number of messages in 1,000 that arrive twice.
    pub(super) duplicates: u64,
    /// The number of messages in 1,000 that get a long delay, so that others overtake them.
    pub(super) stragglers: u64,
    /// The value of `stragglers` while no fault is injected.
    usual: u64,
    /// The range of an ordinary message's delay.
    pub(super) delay: std::ops::RangeInclusive<Micros>,
    /// For each node, the nodes that it cannot reach, one bit each.
    pub(super) cut: Vec<u64>,
}

impl Network {
    /// The default range of an ordinary message's delay.
    const DELAY: std::ops::RangeInclusive<Micros> = 500..=5_000;
    /// The range of a much delayed message's delay.
    const LATE: std::ops::RangeInclusive<Micros> = 10_000..=400_000;

    /// Creates a fully connected network in which `usual` messages in 1,000 get a long delay.
    pub(super) fn new(nodes: u32, usual: u64) -> Self {
        let mut network = Self {
            loss: 0,
            duplicates: 0,
            stragglers: 0,
            usual,
            delay: Self::DELAY,
            cut: vec![0; nodes as usize],
        };
        network.calm();
        network
    }

    /// Resets the rates of loss, duplication and long delays to their fault-free values.
    pub(super) fn calm(&mut self) {
        (self.loss, self.duplicates, self.stragglers) = (0, 0, self.usual);
    }

    /// Ends all partitions.
    pub(super) fn heal(&mut self) {
        self.cut.fill(0);
    }

    /// Blocks the messages from the nodes in the bit mask `from` to those in the bit mask `to`.
    pub(super) fn cut(&mut self, from: u64, to: u64) {
        for (node, cut) in self.cut.iter_mut().enumerate() {
            if from >> node & 1 == 1 {
                *cut |= to & !(1 << node);
            }
        }
    }

    /// Returns whether a message can get from one node to another.
    pub(super) fn reaches(&self, from: NodeId, to: NodeId) -> bool {
        let cut = self.cut.get(from.0 as usize);
        cut.is_some_and(|cut| cut >> to.0 & 1 == 0)
    }

    /// Returns whether messages can get through in both directions.
    pub(super) fn connects(&self, one: NodeId, other: NodeId) -> bool {
        self.reaches(one, other) && self.reaches(other, one)
    }

    /// Draws a delay for each copy of a message: none if it is lost, and two if it is duplicated.
    pub(super) fn delays(&self, rng: &mut Rng) -> Delays {
        let mut delays = [None; 2];
        if rng.permille(self.loss) {
            return delays;
        }
        let copies = 1 + usize::from(rng.permille(self.duplicates));
        for copy in &mut delays[..copies] {
            let late = rng.permille(self.stragglers);
            *copy = Some((rng.within(if late { Self::LATE } else { self.delay.clone() }), late));
        }
        delays
    }
}

/// The delay of each copy of a message, and whether that delay is an unusually long one.
pub(super) type Delays = [Option<(Micros, bool)>; 2];

/// The links, with the time at which the last message on each will have arrived.
pub(super) struct Timetable<P: Checked> {
    pub(super) links: Links<<P as Protocol>::Message>,
    pub(super) last: BTreeMap<(NodeId, NodeId), Micros>,
}

impl<P: Checked> Default for Timetable<P> {
    fn default() -> Self {
        Self { links: Links::default(), last: BTreeMap::new() }
    }
}
