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

/// Returns why `read` contradicts the adds, or the reads that end before it does.
pub(crate) fn anomaly<'k>(key: &'k Subhistory, read: &'k Operation<Call>) -> Option<Anomaly<'k>> {
    let (seen, end) = (read.call.expects()?.list(), read.end?);
    let initial = key.initial.1.as_ref().map_or(&[][..], Value::list);
    let lacks = |set: &[Value], element: &Value| set.binary_search(element).is_err();
    let before = |time| key.operations.iter().filter(move |it| it.end.is_some_and(|at| at < time));
    let lost_by = |time| {
        let present = before(time).flat_map(|one| match one.call.function {
            Function::Add => std::slice::from_ref(&one.call.input),
            _ => one.call.expects().map_or(&[][..], Value::list),
        });
        initial.iter().chain(present).rfind(|element| lacks(seen, element))
    };
    if let Some(element) = lost_by(read.begin) {
        return Some(Anomaly::Lost(element));
    }

    let first_adds = first_adds(&key.operations);
    let added_at = |element: &Value| first_adds.get(element).copied().unwrap_or(usize::MAX);
    let added = || seen.iter().filter(|element| lacks(initial, element));
    if let Some(element) = added().find(|element| added_at(element) > end) {
        return Some(Anomaly::Invented(element));
    }
    if let Some(pair) = seen.windows(2).find(|pair| pair[0] == pair[1]) {
        return Some(Anomaly::Duplicate(&pair[0]));
    }

    // Real time may show the order of two elements, and so may a read that has only one of them.
    let later = added().max_by_key(|element| added_at(element))?;
    if let Some(earlier) = lost_by(added_at(later)) {
        return Some(Anomaly::Reordered { earlier, later });
    }
    before(end).filter_map(|one| one.call.expects()).find_map(|other| {
        let earlier = other.list().iter().find(|element| lacks(seen, element))?;
        let later = seen.iter().find(|element| lacks(other.list(), element))?;
        Some(Anomaly::Reordered { earlier, later })
    })
}
