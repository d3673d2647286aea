//! The sorted points of a ring, with an index that finds the successor of a hash in expected
//! constant time.

use alloc::vec::Vec;
use core::ops::Range;

/// A virtual node: a position on the circle, and its owner. Points are ordered by position, then
/// node, then replica, so the order of colliding points does not depend on the ring's history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Point {
    /// The position on the circle.
    pub(super) hash: u64,
    /// The node's index among the members, which are sorted by name.
    pub(super) node: u32,
    /// The point's index among the node's virtual nodes.
    pub(super) replica: u32,
}

/// A list of points that are not sorted yet, grouped by node.
#[derive(Clone, Debug, Default)]
pub(super) struct Unsorted {
    hashes: Vec<u64>,
    /// Each node's index with the range of its virtual nodes, in the order of `hashes`.
    owners: Vec<(u32, Range<u32>)>,
}

impl Unsorted {
    /// Creates an empty list with room for `points` points.
    pub(super) fn with_capacity(points: usize) -> Self {
        Self { hashes: Vec::with_capacity(points), owners: Vec::new() }
    }

    /// Adds the virtual nodes `replicas` of `node`. `hashes` must yield the position of each.
    pub(super) fn add(
        &mut self,
        node: u32,
        replicas: Range<u32>,
        hashes: impl ExactSizeIterator<Item = u64>,
    ) {
        debug_assert_eq!(replicas.len(), hashes.len(), "a hash for each virtual node");
        self.hashes.extend(hashes);
        self.owners.push((node, replicas));
    }

    fn points(&self) -> impl Iterator<Item = Point> {
        let of_node = |(node, replicas): &(u32, Range<u32>)| {
            let node = *node;
            replicas.clone().map(move |replica| (node, replica))
        };
        let owned = self.hashes.iter().zip(self.owners.iter().flat_map(of_node));
        owned.map(|(&hash, (node, replica))| Point { hash, node, replica })
    }
}

/// Sorted points with an index for look-ups.
///
/// The index divides the circle into equal *arcs*, about as many as there are points, and stores
/// where each arc's points begin. Hashes are spread evenly, so an arc has few points. In a crowded
/// arc, a look-up falls back to binary search.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Points {
    /// The points in ascending order, followed by [`AHEAD`] sentinels: copies of the first point at
    /// position `u64::MAX`. They let a look-up wrap around without a branch.
    sorted: Vec<Point>,
    /// For each arc, the number of points before it. One more element holds the total number of
    /// points.
    starts: Vec<u32>,
    /// A hash shifted right by this number of bits is the index of its arc.
    shift: u32,
}

/// The number of points that a look-up compares without branching. An arc rarely has more.
const AHEAD: usize = 4;

impl Points {
    /// Sorts the points and builds their index. This is a bucket sort with one bucket for each arc.
    pub(super) fn of(unsorted: &Unsorted) -> Self {
        let count = unsorted.hashes.len();
        if count == 0 {
            return Self::default();
        }
        let shift = shift_for(count);
        let mut starts = Vec::new();
        count_starts(&mut starts, unsorted.hashes.iter().copied(), shift);
        let mut sorted = Vec::with_capacity(count + AHEAD);
        sorted.resize(count, Point::default());
        for point in unsorted.points() {
            let index = &mut starts[(point.hash >> shift) as usize];
            sorted[*index as usize] = point;
            *index += 1;
        }
        // Each arc's start has become its end, which is the start of the next.
        let arcs = starts.len() - 1;
        starts.copy_within(..arcs, 1);
        starts[0] = 0;
        for index in 1..count {
            // The arcs are already in order, so sort only an arc whose points are not.
            if sorted[index] < sorted[index - 1] {
                let arc = (sorted[index].hash >> shift) as usize;
                sorted[starts[arc] as usize..starts[arc + 1] as usize].sort_unstable();
            }
        }
        let mut points = Self { sorted, starts, shift };
        points.close();
        points
    }

    /// Updates the points in place. Replaces each point by the result of `keep`, or removes it for
    /// `None`, and then adds `others`. `keep` must preserve the order and the positions of the
    /// points that it keeps.
    pub(super) fn merge(&mut self, keep: impl Fn(&Point) -> Option<Point>, others: &Unsorted) {
        let (count, mut gone) = (self.sorted().len(), Vec::new());
        let (points, mut kept) = (&mut self.sorted[..count], 0);
        for index in 0..count {
            if let Some(point) = keep(&points[index]) {
                points[kept] = point;
                kept += 1;
            } else {
                gone.push(points[index]);
            }
        }
        self.sorted.truncate(kept);
        let others = Self::of(others);
        if kept == 0 {
            *self = others;
            return;
        }
        self.add(others.sorted());
        let shift = shift_for(self.sorted.len());
        if shift == self.shift {
            self.move_starts(&gone, |start, before| start - before);
            self.move_starts(others.sorted(), |start, before| start + before);
        } else {
            self.shift = shift;
            count_starts(&mut self.starts, self.sorted.iter().map(|point| point.hash), shift);
        }
        self.close();
    }

    /// Merges the sorted points `others` into `sorted`, which must not have its sentinels. Does not
    /// update the index.
    fn add(&mut self, others: &[Point]) {
        let mut end = self.sorted.len();
        self.sorted.reserve_exact(others.len() + AHEAD);
        self.sorted.resize(end + others.len(), Point::default());

        // Merge from the end, so that no point is overwritten before it has moved. The old points
        // in `..end` have not moved yet.
        for (others_before, other) in others.iter().enumerate().rev() {
            let greater = self.sorted[..end].iter().rev().take_while(|point| *point > other);
            let start = end - greater.count();
            // Shift the greater points, to make room for `other` and the new points before it.
            self.sorted.copy_within(start..end, start + others_before + 1);
            self.sorted[start + others_before] = *other;
            end = start;
        }
    }

    /// Updates the index after the sorted `points` were added or removed. Each arc's start becomes
    /// `moved(start, n)`, where `n` is the number of these points before the arc.
    fn move_starts(&mut self, points: &[Point], moved: impl Fn(u32, u32) -> u32) {
        let mut end = self.starts.len();
        for (index, point) in points.iter().enumerate().rev() {
            let next_arc = (point.hash >> self.shift) as usize + 1;
            for start in &mut self.starts[next_arc..end] {
                *start = moved(*start, index as u32 + 1);
            }
            end = next_arc;
        }
    }

    /// Returns the first point at or after `hash`, wrapping around, or `None` if there are no
    /// points. After a wrap the result is a sentinel, whose own `hash` is `u64::MAX`.
    #[inline]
    pub(super) fn successor(&self, hash: u64) -> Option<&Point> {
        self.sorted.get(self.first_from(hash)?)
    }

    /// Splits the points at `hash`. Returns those at or after it, and then those before it.
    pub(super) fn from(&self, hash: u64) -> (&[Point], &[Point]) {
        let points = self.sorted();
        let (before, after) = points.split_at(self.first_from(hash).unwrap_or(0));
        (after, before)
    }

    /// Returns the index of the first point at or after `hash`, which is the number of points below
    /// `hash`. Returns `None` if there are no points.
    #[inline]
    fn first_from(&self, hash: u64) -> Option<usize> {
        // The high bits of the hash select one of the circle's equal arcs.
        let arc = (hash >> self.shift) as usize;
        let start = *self.starts.get(arc)? as usize;

        // Fast path: compare a fixed number of points, without branching.
        let first_points: &[Point; AHEAD] = self.sorted.get(start..)?.first_chunk()?;
        // Points beyond the arc are not below the hash, so they do not change the count.
        let below = first_points.iter().map(|point| usize::from(point.hash < hash)).sum::<usize>();
        if below < AHEAD {
            return Some(start + below);
        }

        // The arc is crowded, so use binary search.
        let arc_points = &self.sorted[start..self.starts[arc + 1] as usize];
        Some(start + arc_points.partition_point(|point| point.hash < hash))
    }

    /// Returns the points in ascending order, without the sentinels.
    #[inline]
    pub(super) fn sorted(&self) -> &[Point] {
        &self.sorted[..self.sorted.len().saturating_sub(AHEAD)]
    }

    /// Appends the sentinels: [`AHEAD`] copies of the first point, at position `u64::MAX`.
    fn close(&mut self) {
        if let Some(&first) = self.sorted.first() {
            self.sorted.extend([Point { hash: u64::MAX, ..first }; AHEAD]);
        }
    }
}

/// Returns the shift that divides the circle into one to two arcs for each of `points` points.
fn shift_for(points: usize) -> u32 {
    points.leading_zeros().min(63) + (u64::BITS - usize::BITS)
}

/// Fills `starts` with the number of `hashes` before each arc, followed by the total number of
/// hashes.
fn count_starts(starts: &mut Vec<u32>, hashes: impl Iterator<Item = u64>, shift: u32) {
    let arcs = 1 << (u64::BITS - shift);
    starts.clear();
    starts.resize(arcs + 1, 0);
    for hash in hashes {
        starts[(hash >> shift) as usize + 1] += 1;
    }
    let mut sum = 0;
    for start in starts {
        sum += *start;
        *start = sum;
    }
}

#[cfg(test)]
mod tests {
    use core::ops::Range;

    use super::{Point, Points, Unsorted};

    /// A point for each hash, and each of another node.
    fn at(hashes: &[u64]) -> Unsorted {
        part(hashes, 0..hashes.len())
    }

    /// Some of them.
    fn part(hashes: &[u64], nodes: Range<usize>) -> Unsorted {
        let mut unsorted = Unsorted::default();
        for node in nodes {
            unsorted.add(node as u32, 0..1, [hashes[node]].into_iter());
        }
        unsorted
    }

    #[test]
    fn the_successor_is_the_first_point_at_or_after_the_hash() {
        let crowd: Vec<u64> = (0..100).map(|i| i / 3 * 7).collect();
        let cases: [&[u64]; 5] =
            [&[5], &[5, 5, 9], &[0, u64::MAX], &crowd, &[1 << 63, 3, u64::MAX - 1, 3, 1 << 40]];
        for hashes in cases {
            let points = Points::of(&at(hashes));
            assert!(points.sorted().is_sorted());
            let near =
                hashes.iter().flat_map(|&hash| [hash.wrapping_sub(1), hash, hash.wrapping_add(1)]);
            for hash in near.chain([0, 6, u64::MAX]) {
                let first = points.sorted().iter().position(|point| point.hash >= hash);
                let expected = points.sorted()[first.unwrap_or(0)];
                let found = points.successor(hash).map(|point| (point.node, point.replica));
                assert_eq!(found, Some((expected.node, expected.replica)), "{hash}");
                assert_eq!(
                    points.from(hash).0.len(),
                    points.sorted().len() - first.unwrap_or(hashes.len())
                );
            }
        }
        assert_eq!(Points::default().successor(7), None);
        let mut none = Points::of(&at(&[1, 2]));
        none.merge(|_| None, &Unsorted::default());
        assert_eq!([&none, &Points::of(&Unsorted::default())], [&Points::default(); 2]);
    }

    #[test]
    fn merging_is_building_anew() {
        let hashes =
            [9, 5 << 61, 3, 3, u64::MAX, 0, 1 << 62, 3, 1 << 50, 1 << 63, 5 << 61, 3 << 60];
        let all = Points::of(&at(&hashes));
        for split in 0..=hashes.len() {
            let [first, rest] = [0..split, split..hashes.len()].map(|nodes| part(&hashes, nodes));
            let mut merged = Points::of(&first);
            merged.merge(|point| Some(*point), &rest);
            assert_eq!(merged, all);
            let mut left = all.clone();
            left.merge(|p| (p.node as usize >= split).then_some(*p), &Unsorted::default());
            assert_eq!(left, Points::of(&rest));
            let mut odd = Points::of(&first);
            odd.merge(|p| (p.node % 2 == 1).then_some(*p), &rest);
            let mut expected = all.clone();
            let stays = |p: &Point| p.node % 2 == 1 || p.node as usize >= split;
            expected.merge(|p| stays(p).then_some(*p), &Unsorted::default());
            assert_eq!(odd, expected);
        }
    }
}
