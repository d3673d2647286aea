//! Finds operations that help to explain a conflict, a set of operations with no linearization.

use std::collections::BTreeSet;

use crate::datum::Datum;
use crate::interpreting::plan::Subhistory;
use crate::interpreting::request::Request;
use crate::interpreting::wrappers::{contents, seen};
use crate::object::{Function, Object};

/// The maximum number of reads per conflict, and of values per read, that `sources` looks at.
const TRACED: usize = 3;

/// Extends `conflict` with completed writes that its last reads may have seen or, for a mutex, with
/// the acquires and releases between its responses. A superset of a conflict is still a conflict.
pub(super) fn complete(key: &Subhistory, conflict: &mut Vec<usize>) {
    let added = match key.object {
        Object::Mutex => hand_overs(key, conflict),
        _ => sources(key, conflict),
    };
    conflict.extend(added.into_iter().filter(|id| key.requests[*id].answer.is_some()));
    conflict.sort_unstable();
    conflict.dedup();
}

/// Returns the writes without a response that a conflict's last reads may have seen.
pub(super) fn unfinished_writes<'k>(key: &'k Subhistory, conflict: &[usize]) -> Vec<&'k Request> {
    let writes = sources(key, conflict).into_iter().map(|id| &key.requests[id]);
    writes.filter(|write| write.end.is_none()).collect()
}

/// Returns a failed write that was the last attempt to store a value that a conflict has read.
pub(super) fn failed_write<'k>(key: &'k Subhistory, conflict: &[usize]) -> Option<&'k Request> {
    last_reads(key, conflict).find_map(|read| {
        let mut values: BTreeSet<_> = accesses(key.object, read, false).into_iter().collect();
        let all = key.requests.iter().chain(&key.failed);
        let mut earlier: Vec<_> = all.filter(|write| may_precede(write, read)).collect();
        // A failed `cas` or add to a set is common, so report it only if no other operation wrote
        // the value. Such failures sort first, and so the backward scan below reaches them last.
        let is_routine = |write: &Request| {
            (write.function() == Function::Cas || key.object == Object::Set) && write.has_failed()
        };
        earlier.sort_by_key(|write| (!is_routine(write), end(write)));
        earlier.into_iter().rfind(|write| {
            let written = accesses(key.object, write, true);
            written.iter().filter(|value| values.remove(*value)).count() > 0 && write.has_failed()
        })
    })
}

/// Returns the first write of a value that a conflict has read, if it begins after that read has
/// ended. The initial value needs no write, nor does one that an append or an add may have made.
pub(super) fn later_write<'k>(key: &'k Subhistory, conflict: &[usize]) -> Option<&'k Request> {
    let initial: BTreeSet<_> = contents(key.object, &key.initial.0).iter().collect();
    last_reads(key, conflict).find_map(|read| {
        let mut values: BTreeSet<_> = accesses(key.object, read, false).into_iter().collect();
        values.retain(|access| access.last().is_some_and(|value| !initial.contains(value)));
        for update in key.requests.iter().filter(|it| may_precede(it, read) && !it.has_failed()) {
            let suffix = update.input.text().unwrap_or_default();
            let has_suffix = |value: &Datum| value.text().is_some_and(|it| it.ends_with(suffix));
            match update.function() {
                Function::Append => values.retain(|access| !access.iter().any(has_suffix)),
                Function::Add | Function::AddAndGet if key.object != Object::Set => return None,
                _ => {}
            }
        }
        key.requests.iter().filter(|write| !write.has_failed()).find(|write| {
            let written = accesses(key.object, write, true);
            let is_first = written.iter().filter(|value| values.remove(*value)).count() > 0;
            is_first && write.begin.event > end(read)
        })
    })
}

/// Returns a failed release between a conflict's last two acquires, or a failed acquire before its
/// last release. Had it taken effect, the conflict's last operation would have been legal.
pub(super) fn failed_hand_over<'k>(key: &'k Subhistory, conflict: &[usize]) -> Option<&'k Request> {
    let mut listed: Vec<_> = conflict.iter().map(|id| &key.requests[*id]).collect();
    listed.sort_by_key(|request| end(request));
    let last = listed.pop().filter(|_| key.object == Object::Mutex)?;
    let since = listed.last().map_or(0, |previous| previous.begin.event);
    key.failed.iter().rfind(|failed| {
        failed.function() != last.function() && may_precede(failed, last) && since < end(failed)
    })
}

/// Returns whether a failed write explains a conflict better than another initial value would. A
/// failed `cas` does not, because that initial value may be the reason for its failure.
pub(super) fn blames_failed_write(key: &Subhistory, conflict: &[usize]) -> bool {
    failed_write(key, conflict).is_some_and(|write| write.function() != Function::Cas)
}

/// Returns the whole numbers that a conflict's last reads saw.
pub(super) fn numbers_read(key: &Subhistory, conflict: &[usize]) -> Vec<i64> {
    let values = last_reads(key, conflict).flat_map(|read| seen(key.object, read));
    let number = |value: &Datum| if let Datum::Int(number) = value { Some(*number) } else { None };
    values.filter_map(number).take(TRACED).collect()
}

/// Returns, for a few values that the last reads of `conflict` saw, the latest write that may have
/// stored each. Skips a value if `conflict` already contains such a write.
fn sources(key: &Subhistory, conflict: &[usize]) -> Vec<usize> {
    let mut sources = BTreeSet::new();
    // Skip sets: a read of a set returns many elements that are unrelated to the conflict.
    for read in last_reads(key, conflict).filter(|_| key.object != Object::Set) {
        for value in accesses(key.object, read, false).into_iter().take(TRACED) {
            let is_source = |write: &Request| {
                may_precede(write, read)
                    && !write.has_failed()
                    && accesses(key.object, write, true).contains(&value)
            };
            if !conflict.iter().any(|id| is_source(&key.requests[*id])) {
                sources.extend(key.requests.iter().rposition(is_source));
            }
        }
    }
    sources.into_iter().collect()
}

/// Returns the acquires and releases between the first and the last response of a conflict.
fn hand_overs(key: &Subhistory, conflict: &[usize]) -> Vec<usize> {
    let ends = conflict.iter().map(|id| end(&key.requests[*id]));
    let Some((first, last)) = ends.clone().min().zip(ends.max()) else { return Vec::new() };
    let is_between = |request: &Request| match request.function() {
        Function::Release => first < end(request) && request.begin.event < last,
        // An acquire that completes after `last` is still waiting for the lock, so omit it.
        Function::Acquire => (first..last).contains(&end(request)),
        _ => false,
    };
    (0..key.requests.len()).filter(|id| is_between(&key.requests[*id])).collect()
}

fn last_reads<'k>(key: &'k Subhistory, conflict: &[usize]) -> impl Iterator<Item = &'k Request> {
    let requests = conflict.iter().rev().map(|id| &key.requests[*id]);
    requests.filter(|request| !seen(key.object, request).is_empty()).take(TRACED)
}

/// Returns the index of an operation's completion event, or `usize::MAX` if it has no response.
fn end(request: &Request) -> usize {
    request.end.map_or(usize::MAX, |end| end.event)
}

fn may_precede(write: &Request, read: &Request) -> bool {
    write.begin.event < end(read) && write.begin.event != read.begin.event
}

/// Returns the values that `request` tries to write if `writes` is true, or else those that it
/// read. Each item is `[register, value]` for a transaction, and `[value]` otherwise.
pub(super) fn accesses(object: Object, request: &Request, writes: bool) -> Vec<&[Datum]> {
    let values = match request.function() {
        Function::Txn => {
            let answer = request.answer.as_ref().filter(|answer| answer.list().is_some());
            let steps = answer.unwrap_or(&request.input).members().iter();
            return (steps.filter_map(|step| step.members().split_first()))
                .filter(|(name, _)| matches!(name.text(), Some("w" | "write")) == writes)
                .map(|(_, access)| access)
                .collect();
        }
        _ if !writes => seen(object, request),
        Function::Cas => request.input.members().iter().skip(1).collect(),
        Function::Write | Function::Put | Function::Enqueue => vec![&request.input],
        Function::Add if object == Object::Set => vec![&request.input],
        _ => Vec::new(),
    };
    values.into_iter().map(std::slice::from_ref).collect()
}
