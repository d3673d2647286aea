//! A single-pass check for sets.
//!
//! The general search copies the set for each add. But a set only grows, so the sizes of the reads
//! give their order, and an add follows every read that lacks its element. The pass lets each
//! operation take effect as early as that allows. If the pass fails, it only names a suspect read,
//! and a search must prove the violation.

pub(crate) mod anomaly;
#[cfg(test)]
mod tests;

use rustc_hash::FxHashMap;

use crate::object::{Call, Function};
use crate::specification::Operation;
use crate::value::Value;

/// Returns a linearization of a set's history, or else the time of the first response that has
/// none. That time may be too early if `stop` returns true. `initial` and each read must be sorted.
pub(crate) fn pass(
    history: &[Operation<Call>],
    initial: &[Value],
    stop: &dyn Fn() -> bool,
) -> Result<Vec<usize>, usize> {
    linearize(history, initial, usize::MAX).ok_or_else(|| {
        let reads = history.iter().filter(|one| one.call.expects().is_some());
        let mut ends: Vec<_> = reads.filter_map(|read| read.end).collect();
        ends.sort_unstable();
        // Adds alone have a linearization, so there is a read. The pass has failed with the last.
        let passes = |end: &usize| !stop() && linearize(history, initial, *end).is_some();
        ends[ends[..ends.len() - 1].partition_point(passes)]
    })
}

/// Linearizes the history, and ignores the results of the reads that end after the time `until`.
fn linearize(history: &[Operation<Call>], initial: &[Value], until: usize) -> Option<Vec<usize>> {
    let mut reads: Vec<_> = (history.iter().enumerate())
        .filter(|(_, one)| one.end.is_some_and(|end| end <= until))
        .filter_map(|(id, one)| Some((id, one.call.expects()?.list())))
        .collect();
    reads.sort_unstable_by_key(|(id, elements)| (elements.len(), history[*id].begin));

    let first_adds = first_adds(history);
    let mut points: Vec<_> = history.iter().map(|one| Point { time: one.begin, tier: 0 }).collect();
    // `now` follows all reads so far. `earliest` holds the first point that each add may take.
    let mut now = Point { time: 0, tier: 0 };
    let mut earliest: FxHashMap<_, _> = initial.iter().map(|element| (element, now)).collect();
    let mut state = initial;
    for (id, elements) in reads {
        let mut time = now.time.max(history[id].begin);
        let mut known = state.iter().peekable();
        for element in elements {
            if known.next_if_eq(&element).is_none() {
                time = time.max(*first_adds.get(element)?);
                let is_duplicate = earliest.insert(element, now).is_some();
                if is_duplicate {
                    return None;
                }
            }
        }
        if known.peek().is_some() {
            return None;
        }
        points[id] = Point { time, tier: now.tier + 1 };
        now = Point { time, tier: now.tier + 2 };
        state = elements;
    }

    let mut order = Vec::new();
    for (id, Operation { call, begin, end }) in history.iter().enumerate() {
        if call.function == Function::Add {
            let from = match earliest.get(&call.input) {
                Some(point) => *point,
                None if end.is_some() => now,
                None => continue,
            };
            points[id] = Point { time: from.time.max(*begin), ..from };
        }
        if end.is_some_and(|end| end < points[id].time) {
            return None;
        }
        order.push(id);
    }
    order.sort_by_key(|id| points[*id]);
    Some(order)
}

/// A linearization point.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Point {
    time: usize,
    /// Orders the points of one time. Each read has an odd tier of its own, and the adds that it is
    /// the first to see have the tier below.
    tier: usize,
}

/// Returns the time at which the first add of each element begins. `history` is in that order.
fn first_adds(history: &[Operation<Call>]) -> FxHashMap<&Value, usize> {
    let adds = history.iter().rev().filter(|one| one.call.function == Function::Add);
    adds.map(|add| (&add.call.input, add.begin)).collect()
}
