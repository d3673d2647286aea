//! Mutants of the bounded-load hash ring.

use std::collections::{BTreeMap, BTreeSet};

use bisim::hash_ring::{HashRing, RingHash};
use bisim_models::hash_ring::bounded_load::Action;

use crate::hash_ring::Truncated;
use crate::hash_ring::bounded_load::scenarios::{ball_name, bin_name};

/// A bug that can be seeded into the bounded-load hash ring under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Variant {
    /// Removing a node counts its keys twice in the total load, which inflates the capacities.
    TotalNotReduced,
    /// A full node forwards a key to the next node, even if that node is full too.
    ForwardedUnchecked,
    /// Removing a key does not move back the keys that overflowed from its node.
    RemovalLeavesHole,
    /// A new key never displaces a placed one, so placement depends on the order of insertion.
    FirstComeFirstPlaced,
    /// Capacities are computed without counting the request that is being placed.
    NewRequestUncounted,
}

/// A bounded-load ring with the bug `variant`. Apart from the bug, it places all keys again after
/// each change, and never moves a request.
pub(super) struct Mutated {
    variant: Variant,
    ring: HashRing<String, Truncated>,
    percent: usize,
    /// Whether the ring places requests, which never move, instead of keys.
    requests: bool,
    balls: BTreeSet<(u64, String)>,
    placed: BTreeMap<String, String>,
    /// The number of balls from removed bins that `TotalNotReduced` counts twice.
    stale: usize,
}

impl Mutated {
    pub(super) fn new(
        variant: Variant,
        ring: HashRing<String, Truncated>,
        percent: usize,
        requests: bool,
    ) -> Self {
        let (balls, placed) = (BTreeSet::new(), BTreeMap::new());
        Self { variant, ring, percent, requests, balls, placed, stale: 0 }
    }

    /// Returns the bin that holds `ball`.
    pub(super) fn bin(&self, ball: &str) -> Option<&String> {
        self.placed.get(ball)
    }

    fn load(&self, bin: &str) -> usize {
        self.placed.values().filter(|of| *of == bin).count()
    }

    /// Places all balls, one after the other.
    fn rebuild(&mut self) {
        self.placed.clear();
        let balls: Vec<_> = self.balls.iter().map(|(_, ball)| ball.clone()).collect();
        balls.into_iter().for_each(|ball| self.place(ball));
    }

    /// Places one ball without moving the others.
    fn place(&mut self, ball: String) {
        let bins = self.ring.live();
        if bins == 0 {
            return;
        }
        let uncounted = self.requests && self.variant == Variant::NewRequestUncounted;
        let balls = self.balls.len() + self.stale - usize::from(uncounted);
        let capacity = (self.percent * balls).div_ceil(100 * bins);
        let tried: Vec<_> = self.ring.replicas(&ball).collect();
        let room = |bin: &&&String| self.load(bin) < capacity;
        let bin = match (self.variant, tried.iter().find(room)) {
            // The bug: a full bin forwards the ball without checking the next bin's load.
            (Variant::ForwardedUnchecked, _) if self.load(tried[0]) >= capacity => {
                tried[1 % tried.len()]
            }
            (_, Some(first)) => first,
            // All bins can be full only if the capacity did not count this ball.
            (_, None) => return,
        };
        self.placed.insert(ball, bin.clone());
    }

    /// Takes an action. Returns whether it has changed anything.
    pub(super) fn take(&mut self, action: Action) -> bool {
        let changes = match action {
            Action::AddBin(bin) => self.ring.insert(bin_name(bin), 1) == Ok(None),
            Action::RemoveBin(bin) => {
                if self.variant == Variant::TotalNotReduced {
                    self.stale += self.load(&bin_name(bin));
                }
                self.ring.remove(bin_name(bin)).is_some()
            }
            Action::Place(_) if self.requests && self.ring.live() == 0 => false,
            Action::Place(ball) => self.balls.insert(self.ball(ball)),
            Action::Remove(ball) => self.balls.remove(&self.ball(ball)),
        };
        let stays = |bug| self.requests || self.variant == bug;
        match action {
            _ if !changes => {}
            Action::Place(ball) if stays(Variant::FirstComeFirstPlaced) => {
                self.place(ball_name(ball));
            }
            Action::Remove(ball) if stays(Variant::RemovalLeavesHole) => {
                self.placed.remove(&ball_name(ball));
            }
            _ if self.requests => {}
            _ => self.rebuild(),
        }
        changes
    }

    fn ball(&self, ball: u8) -> (u64, String) {
        (self.ring.hash().hash(ball_name(ball).as_bytes()), ball_name(ball))
    }
}
