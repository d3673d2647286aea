//! Compares the order of a file's lines with the times of its events.
//!
//! Threads that race to record their events leave the times slightly out of order, and the lines
//! are right. If the files of several clients were joined, the lines are wrong.

use rustc_hash::FxHashMap;

use crate::error::ReadError;
use crate::reading::entry::{Entry, Kind};
use crate::reading::parsed::Parsed;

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
        "by the field `{}`, this operation ends before a line above its invocation: sort the \
         events by time, or remove the field if the lines are in real-time order",
        parsed.clock.field.as_ref()?.name()
    );
    Some(ReadError { line: entry.line, why })
}

/// Returns whether the time field mostly rises from one event of a process to its next. A duration
/// or a version under such a name falls about as often as it rises.
fn is_clock(parsed: &Parsed) -> bool {
    let (mut last, mut rises, mut falls) = (FxHashMap::default(), 0, 0);
    for (entry, &time) in parsed.entries.iter().zip(&parsed.clock.times) {
        let Some(time) = time else { continue };
        if let Some(before) = last.insert(&entry.process, time) {
            rises += usize::from(time >= before);
            falls += usize::from(time < before);
        }
    }
    rises >= 2 * falls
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
