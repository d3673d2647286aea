//! Finds the one or two elements that make a read of a set wrong.

use crate::interpreting::plan::Subhistory;
use crate::object::{Call, Function};
use crate::searching::set::first_adds;
use crate::specification::Operation;
use crate::value::Value;

pub(crate) enum Anomaly<'k> {
    /// The read lacks an element that the set held before the read began.
    Lost(&'k Value),
    /// The read has an element that is not initial, and whose add had not begun.
    Invented(&'k Value),
    /// The read has an element more than once.
    Duplicate(&'k Value),
    /// The read has `later` but lacks `earlier`, which entered the set first.
    Reordered { earlier: &'k Value, later: &'k Value },
}

/// Returns the elements that the set is known to hold at the event `time`, but that `seen` lacks.
/// An element may appear more than once.
pub(crate) fn lost_by<'k>(
    key: &'k Subhistory,
    seen: &'k [Value],
    time: usize,
) -> impl DoubleEndedIterator<Item = &'k Value> {
    let present = ended_before(key, time).flat_map(|one| match one.call.function {
        Function::Add => std::slice::from_ref(&one.call.input),
        _ => one.call.expects().map_or(&[][..], Value::list),
    });
    initial(key).iter().chain(present).filter(move |element| lacks(seen, element))
}

/// Returns the elements of `read` that are not initial, and whose add had not begun at its end.
pub(crate) fn invented<'k>(
    key: &'k Subhistory,
    read: &'k Operation<Call>,
) -> impl Iterator<Item = &'k Value> {
    let first_adds = first_adds(&key.operations);
    let seen = read.call.expects().map_or(&[][..], Value::list);
    seen.iter().filter(move |element| {
        let is_early = first_adds.get(*element).is_none_or(|begin| Some(*begin) > read.end);
        is_early && lacks(initial(key), element)
    })
}

fn initial(key: &Subhistory) -> &[Value] {
    key.initial.1.as_ref().map_or(&[], Value::list)
}

fn ended_before(
    key: &Subhistory,
    time: usize,
) -> impl DoubleEndedIterator<Item = &Operation<Call>> {
    key.operations.iter().filter(move |it| it.end.is_some_and(|at| at < time))
}

fn lacks(sorted: &[Value], element: &Value) -> bool {
    sorted.binary_search(element).is_err()
}

/// Returns why `read` contradicts the adds, or the reads that end before it does.
pub(crate) fn anomaly<'k>(key: &'k Subhistory, read: &'k Operation<Call>) -> Option<Anomaly<'k>> {
    let (seen, end) = (read.call.expects()?.list(), read.end?);
    if let Some(element) = lost_by(key, seen, read.begin).next_back() {
        return Some(Anomaly::Lost(element));
    }

    if let Some(element) = invented(key, read).next() {
        return Some(Anomaly::Invented(element));
    }
    if let Some(pair) = seen.windows(2).find(|pair| pair[0] == pair[1]) {
        return Some(Anomaly::Duplicate(&pair[0]));
    }

    // Real time may show the order of two elements, and so may a read that has only one of them.
    let first_adds = first_adds(&key.operations);
    let added_at = |element: &Value| first_adds.get(element).copied().unwrap_or(usize::MAX);
    let added = seen.iter().filter(|element| lacks(initial(key), element));
    let later = added.max_by_key(|element| added_at(element))?;
    if let Some(earlier) = lost_by(key, seen, added_at(later)).next_back() {
        return Some(Anomaly::Reordered { earlier, later });
    }
    ended_before(key, end).filter_map(|one| one.call.expects()).find_map(|other| {
        let earlier = other.list().iter().find(|element| lacks(seen, element))?;
        let later = seen.iter().find(|element| lacks(other.list(), element))?;
        Some(Anomaly::Reordered { earlier, later })
    })
}
