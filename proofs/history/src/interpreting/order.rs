//! Compares the order of a file's lines with the times of its events.
//!
//! Threads that race to record their events leave the times slightly out of order, and the lines
//! are right. They are also right if each client has its own clock. If the files of several clients
//! were joined, the lines are wrong.

use rustc_hash::FxHashMap;

use crate::error::ReadError;
use crate::interpreting::request::Place;
use crate::reading::entry::{Entry, Kind};
use crate::reading::parsed::{Layout, Parsed};

/// Returns an error if an operation ends at an earlier time than that of a line above its
/// invocation. No race can cause that, because a client records an invocation before its call.
pub(crate) fn disorder(parsed: &Parsed) -> Option<ReadError> {
    parsed.clock.first_decrease()?;
    if !is_clock(parsed) {
        return None;
    }

    let (mut latest, mut open) = (None, FxHashMap::default());
    let (entry, _) = parsed.entries.iter().zip(&parsed.clock.times).find(|&(entry, &time)| {
        latest = latest.max(time);
        if entry.kind == Kind::Invoke {
            open.insert(&entry.process, time.and(latest));
            return false;
        }
        time.is_some() && time < open.remove(&entry.process).flatten()
    })?;
    let why = format!(
        "by the field `{}`, this operation ends before a line above its invocation: remove the \
         field if the lines are in real-time order, and otherwise write one record for each \
         operation, with its times in `call` and `return`",
        parsed.clock.field.as_ref()?.name()
    );
    Some(ReadError { line: entry.line, why })
}

/// Returns whether the time field mostly rises from one event of a process to its next. A duration
/// or a version under such a name falls about as often as it rises.
fn is_clock(parsed: &Parsed) -> bool {
    let (rises, falls) = rises_and_falls(parsed);
    parsed.clock.field.is_some() && rises >= 2 * falls
}

/// Returns whether the file looks like the shared log of clients that each have their own clock.
pub(crate) fn has_own_clocks(parsed: &Parsed) -> bool {
    let (_, falls) = rises_and_falls(parsed);
    // The first process may set up and read last, and so span the joined files of the others.
    let all = parsed.entries.iter();
    let others = all.clone().filter(|entry| entry.process != parsed.entries[0].process);
    falls == 0 && seams(all).is_empty() && seams(others).is_empty()
}

/// Returns the places at which files may have been joined, unless their times would show that.
/// Jepsen writes a single log, so that has none.
pub(crate) fn possible_joins(parsed: &Parsed) -> Vec<Place> {
    let is_ordered = matches!(parsed.layout, Layout::Records | Layout::Log | Layout::EarlyLog);
    if is_ordered || is_clock(parsed) { Vec::new() } else { seams(parsed.entries.iter()) }
}

/// Returns the first event after each seam: a place at which no process has lines on both sides.
fn seams<'e>(entries: impl Iterator<Item = &'e Entry> + Clone) -> Vec<Place> {
    let mut last_events = FxHashMap::default();
    for (event, entry) in entries.clone().enumerate() {
        last_events.insert(&entry.process, event);
    }

    let (mut seams, mut reach) = (Vec::new(), 0);
    for (event, entry) in entries.enumerate() {
        if event > reach {
            seams.push(Place { event, line: entry.line });
        }
        reach = reach.max(last_events[&entry.process]);
    }
    seams
}

/// Counts how often the time rises or stays, and how often it falls, between two events of a
/// process.
fn rises_and_falls(parsed: &Parsed) -> (usize, usize) {
    let (mut last, mut rises, mut falls) = (FxHashMap::default(), 0, 0);
    for (entry, &time) in parsed.entries.iter().zip(&parsed.clock.times) {
        let Some(time) = time else { continue };
        if let Some(before) = last.insert(&entry.process, time) {
            rises += usize::from(time >= before);
            falls += usize::from(time < before);
        }
    }
    (rises, falls)
}

/// Returns the events in the order of their times. An event without a time stays behind the event
/// above it.
pub(crate) fn sorted(parsed: &Parsed) -> Parsed {
    let times = parsed.clock.times.iter().scan(None, |last, time| {
        *last = time.or(*last);
        Some(*last)
    });
    let mut timed: Vec<(_, &Entry)> = times.zip(&parsed.entries).collect();
    timed.sort_by_key(|(time, _)| *time);
    let entries = timed.into_iter().map(|(_, entry)| entry.clone()).collect();
    Parsed { entries, ..Parsed::new(parsed.layout) }
}
