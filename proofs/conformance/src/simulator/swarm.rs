//! The faults of one seed. Each seed draws its own kinds and rates (Groce et al., *Swarm Testing*,
//! 2012).

use super::{Micros, Rng};

/// The kinds of faults that apply to every protocol.
const FAULTS: [Fault; 8] = [
    Fault::Crash,
    Fault::CrashAll,
    Fault::Partition,
    Fault::OneWay,
    Fault::Pause,
    Fault::Storm,
    Fault::SlowDisk,
    Fault::FullDisk,
];

#[derive(Clone, Copy)]
pub(super) enum Fault {
    /// A node crashes, and restarts later.
    Crash,
    /// All nodes crash at once: the power fails.
    CrashAll,
    /// The network splits into two groups of nodes that cannot reach each other.
    Partition,
    /// Some nodes can no longer reach the others, which still reach them.
    OneWay,
    /// A node's process pauses, and resumes later.
    Pause,
    /// The network loses, duplicates and delays messages at a high rate.
    Storm,
    /// A disk stalls briefly, which delays its writes.
    SlowDisk,
    /// A disk is full. Its writes wait until there is room.
    FullDisk,
    /// A timer fires early.
    Timeout,
    /// The busiest node, which is probably the leader, can no longer reach most of its peers.
    Depose,
}

/// The kinds and rates of the faults that one run injects.
pub(super) struct Swarm {
    /// The kinds of faults; a kind that is listed twice is twice as likely.
    pub(super) faults: Vec<Fault>,
    /// The longest time between two faults.
    pub(super) interval: Micros,
    /// The longest duration of a fault.
    pub(super) duration: Micros,
    /// The factor by which each node's disk is slower than usual. A slow node also notices a broken
    /// link later.
    pub(super) slowness: Vec<u64>,
    /// The factor by which each node's timers are shorter than usual.
    pub(super) haste: Vec<u64>,
    /// Whether a `Fault::Storm`, once injected, lasts until the fault phase ends.
    pub(super) stormy: bool,
    /// The chance that the network keeps a copy of a message for later, in thousandths.
    pub(super) holds: u64,
    /// For each critical situation, the chance in 1,000 that a fault hits the node that reaches it.
    pub(super) aims: Vec<u64>,
    /// For each critical situation, the chance in 1,000 that its node's messages are then cut off.
    pub(super) mutes: Vec<u64>,
    /// The number of events at each node since the last call of `take_busiest`.
    pub(super) events: Vec<u64>,
    /// The nodes that get only some of their messages, late and in any order; one bit each.
    pub(super) laggards: u64,
}

impl Swarm {
    pub(super) fn draw(rng: &mut Rng, nodes: u32, situations: usize, asynchronous: bool) -> Self {
        let kinds = FAULTS.into_iter().chain(asynchronous.then_some(Fault::Timeout));
        let weighted = |fault| std::iter::repeat_n(fault, rng.one_of([0, 1, 1, 3]));
        let faults = kinds.flat_map(weighted).collect();
        let (interval, duration) = rng.one_of([
            (600_000, 2_000_000),
            (600_000, 2_000_000),
            (300_000, 600_000),
            (100_000, 200_000),
        ]);
        let slowest = rng.one_of([1, 1, 4, 12]);
        let hastiest = if asynchronous { rng.one_of([1, 2, 4]) } else { 1 };
        let aim = rng.one_of([0, 150, 500]);
        let mut swarm = Self {
            faults,
            interval,
            duration,
            slowness: (0..nodes).map(|_| rng.one_of([1, slowest])).collect(),
            haste: (0..nodes).map(|_| rng.one_of([1, hastiest])).collect(),
            stormy: rng.permille(300),
            holds: rng.one_of([0, 50, 500]),
            aims: (0..situations).map(|_| rng.one_of([0, aim])).collect(),
            mutes: vec![0; situations],
            events: vec![0; nodes as usize],
            laggards: 0,
        };
        if asynchronous && rng.permille(500) {
            swarm.churn(rng, nodes);
        }
        swarm
    }

    /// Returns the node with the most events since the last call.
    pub(super) fn take_busiest(&mut self) -> usize {
        let busiest = (0..self.events.len()).max_by_key(|&node| self.events[node]);
        self.events.fill(0);
        busiest.unwrap_or_default()
    }

    /// Restores the normal speed of all disks and timers.
    pub(super) fn calm(&mut self) {
        self.slowness.fill(1);
        self.haste.fill(1);
    }

    /// Tunes the faults to cause many short terms, whose leaders reach few nodes. Other faults
    /// become rare, because each election needs a majority.
    fn churn(&mut self, rng: &mut Rng, nodes: u32) {
        (self.interval, self.duration, self.stormy) = (200_000, 200_000, false);
        self.faults.extend(std::iter::repeat_n(Fault::Depose, 30));
        self.haste.fill(rng.one_of([2, 3]));
        self.slowness.fill(1);
        self.holds = rng.one_of([50, 500]);
        self.aims.fill(rng.one_of([0, 100]));
        self.mutes.fill_with(|| rng.one_of([0, 300, 700]));
        for _ in 0..rng.one_of([0, 1, 2, 2]) {
            let node = rng.below(nodes.into());
            self.laggards |= 1 << node;
            self.haste[node as usize] = 1;
        }
    }
}
