//! The share of each node, and the keys that move between two rings.

use alloc::vec::Vec;
use core::ops::RangeInclusive;

use super::points::Point;
use super::{HashRing, RingHash};

/// A range of keys whose owner differs between two rings.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Moved<'a, N> {
    /// The hashes of these keys. A range never wraps around: one that would is split in two.
    pub places: RangeInclusive<u64>,
    /// The owner in the old ring, or `None` if that ring is empty.
    pub from: Option<&'a N>,
    /// The owner in the new ring, or `None` if that ring is empty.
    pub to: Option<&'a N>,
}

impl<N> Moved<'_, N> {
    /// Returns the fraction of the circle that this range covers, from 0 to 1.
    pub fn share(&self) -> f64 {
        let width = u128::from(self.places.end() - self.places.start()) + 1;
        width as f64 / (1_u128 << 64) as f64
    }
}

impl<N: AsRef<[u8]>, H: RingHash> HashRing<N, H> {
    /// Returns the ranges of hashes whose owner in `next` differs from their owner in this ring.
    /// The ranges are in ascending order, and adjacent ones with the same owners are merged.
    ///
    /// Both rings must use the same hash function. They may differ in everything else.
    ///
    /// # Examples
    /// ```
    /// use bisim::hash_ring::{HashRing, RingHash};
    ///
    /// let (old, new) = (HashRing::of(["a", "b"])?, HashRing::of(["a", "b", "c"])?);
    /// let moved = old.diff(&new);
    /// assert!(moved.iter().all(|range| range.to == Some(&"c")));
    ///
    /// // A key must be handed over if its hash lies in one of the ranges.
    /// let hash = old.hash().hash(b"key");
    /// let moves = moved.iter().any(|range| range.places.contains(&hash));
    /// assert_eq!(moves, old.node("key") != new.node("key"));
    /// # Ok::<(), bisim::hash_ring::TooManyPoints>(())
    /// ```
    pub fn diff<'a>(&'a self, next: &'a Self) -> Vec<Moved<'a, N>> {
        let mut moved: Vec<Moved<'a, N>> = Vec::new();
        let (mut old, mut new) = (self.sorted(), next.sorted());
        // The owner of the next remaining point. After the last point, wrap around to the first.
        let owner = |ring: &'a Self, rest: &[Point]| {
            let point = rest.first().or(ring.sorted().first())?;
            Some(ring.name(point.node))
        };
        let mut first = 0;
        loop {
            let (from, to) = (owner(self, old), owner(next, new));
            let end = [old, new].iter().filter_map(|rest| rest.first()).map(|p| p.hash).min();
            let last = end.unwrap_or(u64::MAX);
            if from.map(AsRef::as_ref) != to.map(AsRef::as_ref) {
                add(&mut moved, Moved { places: first..=last, from, to });
            }
            if last == u64::MAX {
                return moved;
            }
            first = last + 1;
            for rest in [&mut old, &mut new] {
                let passed = rest.iter().take_while(|point| point.hash < first).count();
                *rest = &rest[passed..];
            }
        }
    }
}

impl<N, H: RingHash> HashRing<N, H> {
    /// Returns each member with the fraction of the circle that it owns, from 0 to 1, in the order
    /// of [`members`](Self::members). This is the member's expected share of the keys.
    pub fn shares(&self) -> Vec<(&N, f64)> {
        let mut widths = alloc::vec![0_u128; self.members().len()];
        let mut first = 0;
        for point in self.sorted() {
            let end = u128::from(point.hash) + 1;
            widths[point.node as usize] += end - first;
            first = end;
        }
        // The keys after the last point belong to the first point.
        if let Some(point) = self.sorted().first() {
            widths[point.node as usize] += (1 << 64) - first;
        }
        let share = |width| width as f64 / (1_u128 << 64) as f64;
        self.members().iter().zip(widths).map(|(member, w)| (&member.name, share(w))).collect()
    }
}

/// Appends the range `next`, or merges it into the last range if they are adjacent and have the
/// same old and new owner.
fn add<'a, N: AsRef<[u8]>>(moved: &mut Vec<Moved<'a, N>>, next: Moved<'a, N>) {
    let bytes = |node: Option<&'a N>| node.map(AsRef::as_ref);
    if let Some(last) = moved.last_mut()
        && last.places.end().checked_add(1) == Some(*next.places.start())
        && (bytes(last.from), bytes(last.to)) == (bytes(next.from), bytes(next.to))
    {
        last.places = *last.places.start()..=*next.places.end();
    } else {
        moved.push(next);
    }
}
