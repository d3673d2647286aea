//! Snapshots: "the simplest approach to compaction" (Raft, section 7).

use alloc::sync::Arc;
use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{Entries, Entry, LogIndex, Term};

/// The state after the first entries of a log, which the log then need not keep.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Snapshot<C> {
    /// "The snapshot replaces all entries up through and including this index".
    pub last_included_index: LogIndex,
    /// "Term of lastIncludedIndex".
    pub last_included_term: Term,
    /// Commands with the same effect as those entries.
    pub state: Vec<C>,
}

/// A change of a log: it gets a snapshot, and discards entries that the snapshot includes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Compaction<C> {
    /// The snapshot.
    pub snapshot: Arc<Snapshot<C>>,
    /// The last entry that the log discards. The snapshot may include more: the log keeps some for
    /// followers that are a little behind.
    pub discard_to: LogIndex,
}

impl<C> Compaction<C> {
    /// The change for another node's snapshot: the log discards all entries that it includes.
    pub(crate) fn installing(snapshot: Arc<Snapshot<C>>) -> Arc<Self> {
        Arc::new(Self { discard_to: snapshot.last_included_index, snapshot })
    }
}

/// The end of a log, for a node that has the beginning.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Suffix<C> {
    /// The place before the entries.
    pub after: LogIndex,
    /// The snapshot of all entries up to there, if the log has discarded some that the node lacks.
    pub snapshot: Option<Arc<Snapshot<C>>>,
    /// The entries.
    pub entries: Entries<C>,
}

impl<C> Suffix<C> {
    /// Returns whether a log can end so. What a correct node sends does.
    pub fn is_possible(&self) -> bool {
        let fits = |snapshot: &Arc<Snapshot<C>>| snapshot.last_included_index == self.after;
        self.after <= LogIndex::LIMIT && self.snapshot.as_ref().is_none_or(fits)
    }

    /// The entry at a place.
    pub fn get(&self, index: LogIndex) -> Option<&Entry<C>> {
        let place = index.0.checked_sub(self.after.0)?.checked_sub(1)?;
        self.entries.get(usize::try_from(place).ok()?)
    }
}
