//! Snapshots for Zab and Multi-Paxos, whose published models have none.
//!
//! [`WithSnapshots`] adds a snapshot action to a model, and the theorem covers the extended model.
//! [`Compacting`] checks the implementation against it: any node compacts any decided prefix at any
//! time, and peers install these snapshots from the cores' own messages.

mod model;
mod nodes;

use std::borrow::Cow;

use bisim::consensus::{Entry, Log, LogIndex, Term};

pub(crate) use model::{Action as Extension, Extended, Snapshots, WithSnapshots};
pub(crate) use nodes::{Action::Compact, Compacting, SnapshotMapping};

/// Returns the state for a snapshot of a prefix: the term and the command of each entry.
fn state_of(log: &Log<u64>, last: u64) -> Vec<u64> {
    let log = whole(log);
    let prefix = log.entries().iter().take(last as usize);
    prefix.flat_map(|entry| [entry.term.0, entry.command]).collect()
}

/// Returns a log with the discarded entries put back from its snapshot.
pub(crate) fn whole(log: &Log<u64>) -> Cow<'_, Log<u64>> {
    let Some(snapshot) = log.snapshot() else { return Cow::Borrowed(log) };
    let discarded = snapshot.state.as_chunks().0.iter().take(log.discarded().0 as usize);
    let discarded = discarded.map(|&[term, command]| Entry { term: Term(term), command });
    Cow::Owned(discarded.chain(log.entries().iter().cloned()).collect())
}

/// Returns the last index that a log's snapshot includes.
pub(crate) fn included<C>(log: &Log<C>) -> LogIndex {
    log.snapshot().map_or(LogIndex(0), |snapshot| snapshot.last_included_index)
}
