//! Targeted fault injection: faults right after critical situations, and long-delayed messages.

use bisim::protocol::{Event, NodeId, Protocol};

use super::Simulated;
use super::event::What;
use super::host::scene;
use super::world::World;

impl<S: Simulated> World<S> {
    /// The most messages that are held back for one node.
    const HELD: u64 = 48;

    /// Records the coverage goals that `event` (`None` for a crash) reaches at `node`. During the
    /// fault phase, a critical one may trigger a fault at that node. An excerpt gets the event too.
    pub(super) fn note(&mut self, node: usize, event: Option<&Event<S::Node>>) {
        let Some(scene) = scene(&self.hosts, node, event) else { return };
        self.swarm.events[node] += 1;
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
                if self.rng.permille(self.swarm.mutes[situation]) {
                    self.mute(node);
                }
            }
        }
        if let Some(excerpt) = &mut self.excerpt {
            excerpt.note::<S>((node, &self.hosts[node]), (self.now, event), self.mutation.as_ref());
        }
    }

    /// Cuts off the outgoing messages of the busiest node, which is probably the leader.
    pub(super) fn depose(&mut self) {
        let busiest = self.swarm.take_busiest();
        self.mute(busiest);
    }

    /// Drops the messages of `node` to all peers but at most one, until another node is muted or a
    /// partition ends. TCP-like links cannot lose messages, so some of them break instead.
    fn mute(&mut self, node: usize) {
        self.count("aimed faults");
        if S::LINKS {
            let peers = self.rng.below(1 << self.hosts.len());
            self.network.cut(1 << node, peers);
            self.break_cut_links();
            return self.network.heal();
        }
        let peer = self.rng.below(self.hosts.len() as u64);
        let hears = self.rng.one_of([0, 1 << peer]);
        self.network.heal();
        self.network.cut(1 << node, !hears);
        if self.rng.permille(500) {
            self.network.cut(!hears, 1 << node);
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
                // Stall the disk, so that the next fault hits while writes are still pending.
                self.hosts[node].disk_free_at = self.now + lasts;
                self.schedule(lasts / 2, What::Strikes { node });
            }
        }
        Ok(())
    }

    /// Sometimes stores a copy of `message` for late delivery. The copy overwrites a random slot,
    /// so the stored copies have mixed ages.
    pub(super) fn hold(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &<S::Node as Protocol>::Message,
    ) {
        let keeps = match self.swarm.laggards >> to.0 & 1 == 1 && self.healed.is_none() {
            true => self.lag(from, to, message),
            false => self.rng.permille(self.swarm.holds),
        };
        if keeps {
            let slot = self.rng.below(Self::HELD);
            self.hosts[to.0 as usize].held.insert(slot, (from, message.clone()));
        }
    }

    /// Drops or delays a message to a lagging node. Returns whether the caller should store it for
    /// late delivery: a message that causes a critical situation may then coincide with another.
    fn lag(&mut self, from: NodeId, to: NodeId, message: &<S::Node as Protocol>::Message) -> bool {
        self.network.cut(1 << from.0, 1 << to.0);
        let (to, message) = (to.0 as usize, message.clone());
        if self.rng.permille(250) {
            self.count("messages held back");
            let later = self.rng.one_of([5_000, 600_000]);
            let later = self.rng.below(later);
            self.schedule(later, What::Arrives { from, to, message });
            return false;
        }
        scene(&self.hosts, to, Some(&Event::Message { from, message })).is_some_and(|scene| {
            self.situations.iter().any(|of| of.is_critical && (of.holds)(&scene))
        })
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
