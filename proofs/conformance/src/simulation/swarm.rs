//! The faults of one seed. Each seed draws its own kinds and rates (Groce et al., *Swarm Testing*,
//! 2012), holds messages back over whole terms, and aims faults at critical situations.

use bisim::protocol::{Event, NodeId, Protocol};

use super::event::What;
use super::faults::{FAULTS, Fault};
use super::host::scene;
use super::world::World;
use super::{Micros, Rng, Simulated};

/// The kinds and rates of the faults in the first phase.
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
    /// True if a storm lasts until the first phase ends.
    pub(super) stormy: bool,
    /// The chance that the network keeps a copy of a message for later, in thousandths.
    holds: u64,
    /// For each situation, the chance that a fault follows it, in thousandths.
    aims: Vec<u64>,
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
        Self {
            faults,
            interval,
            duration,
            slowness: (0..nodes).map(|_| rng.one_of([1, slowest])).collect(),
            haste: (0..nodes).map(|_| rng.one_of([1, hastiest])).collect(),
            stormy: rng.permille(300),
            holds: rng.one_of([0, 50, 500]),
            aims: (0..situations).map(|_| rng.one_of([0, aim])).collect(),
        }
    }
}

impl<S: Simulated> World<S> {
    /// The most messages that are held back for one node.
    const HELD: u64 = 48;

    /// Notes the situations that an event or a crash is an instance of, and aims faults at them.
    pub(super) fn note(&mut self, node: usize, event: Option<&Event<S::Node>>) {
        let Some(scene) = scene(&self.hosts, node, event) else { return };
        for situation in scene.among(&self.situations) {
            self.reached[situation] = true;
            if self.situations[situation].is_critical && self.healed.is_none() {
                if self.rng.permille(500) {
                    self.release(node);
                }
                if self.rng.permille(self.swarm.aims[situation]) {
                    let later = self.rng.one_of([0, 3_000, 30_000]);
                    let later = self.rng.within(0..=later);
                    self.schedule(later, What::Strikes { node });
                }
            }
        }
    }

    /// Injects a fault at a node that has just been in a critical situation.
    pub(super) fn strike(&mut self, node: usize) -> Result<(), String> {
        self.count("aimed faults");
        let lasts = self.rng.one_of([20_000, 400_000, 800_000]);
        let lasts = self.rng.within(1_000..=lasts);
        let peer = self.rng.below(self.hosts.len() as u64);
        match self.rng.below(5) {
            0 | 1 => return self.crash(node, Some(lasts)),
            2 => self.partition(1 << node, lasts),
            3 => self.partition(1 << node | 1 << peer, lasts),
            _ => {
                // The next fault meets a node that is ahead of its disk.
                self.hosts[node].disk_free_at = self.now + lasts;
                self.schedule(lasts / 2, What::Strikes { node });
            }
        }
        Ok(())
    }

    /// May keep a copy of a message. It replaces a random one, so that copies of all ages remain.
    pub(super) fn hold(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &<S::Node as Protocol>::Message,
    ) {
        if self.rng.permille(self.swarm.holds) {
            let slot = self.rng.below(Self::HELD);
            self.hosts[to.0 as usize].held.insert(slot, (from, message.clone()));
        }
    }

    /// Delivers about half of the messages that were held back for a node.
    pub(super) fn release(&mut self, to: usize) {
        let spread = self.rng.one_of([1_000, 10_000, 100_000]);
        let released = self.hosts[to].held.extract_if(.., |_, _| self.rng.permille(500));
        for (_, (from, message)) in released.collect::<Vec<_>>() {
            self.count("messages held back");
            let later = self.rng.below(spread);
            self.schedule(later, What::Arrives { from, to, message });
        }
    }
}
