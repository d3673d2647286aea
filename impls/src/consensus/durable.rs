//! The state that a node must remember over a crash.

use alloc::sync::Arc;
use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{Compaction, Entries, Log, LogIndex, Snapshot};

/// The log, and the few numbers `H` that an algorithm must remember besides.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Durable<C, H> {
    /// The numbers: Raft's term and vote, or Zab's epochs.
    pub hard: H,
    /// The log.
    pub log: Log<C>,
}

impl<C, H: Default> Default for Durable<C, H> {
    fn default() -> Self {
        Self { hard: H::default(), log: Log::default() }
    }
}

/// One atomic change of the durable state: never the whole log, only the new part.
///
/// Changes that belong together are in one record, so that a crash never separates them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Record<C, H> {
    /// The new numbers, if they change.
    pub hard: Option<H>,
    /// The log gains these entries.
    pub append: Entries<C>,
    /// The place of its last entry after that. Entries that are in the way are removed first.
    pub last_index: LogIndex,
    /// A snapshot, which then takes the place of entries.
    pub compaction: Option<Arc<Compaction<C>>>,
}

/// The record of an empty log. Applied as it is, it removes every entry: set `last_index`.
impl<C, H> Default for Record<C, H> {
    fn default() -> Self {
        let (append, last_index, compaction) = Default::default();
        Self { hard: None, append, last_index, compaction }
    }
}

impl<C, H> Record<C, H> {
    /// A snapshot of the entries up to a place, which the log holds. The log then discards them,
    /// but for the last `kept`.
    pub fn compacting(log: &Log<C>, last: LogIndex, state: Vec<C>, kept: u64) -> Option<Self> {
        let last_included_term = log.term_at(last)?;
        let snapshot = Snapshot { last_included_index: last, last_included_term, state };
        let discard_to = LogIndex(last.0.saturating_sub(kept));
        let compaction = Compaction { snapshot: Arc::new(snapshot), discard_to };
        let compaction = Some(Arc::new(compaction));
        Some(Self { compaction, last_index: log.last_index(), ..Self::default() })
    }
}

impl<C: Clone, H: Copy> Record<C, H> {
    /// Changes the durable state.
    pub fn apply(&self, durable: &mut Durable<C, H>) {
        if let Some(hard) = self.hard {
            durable.hard = hard;
        }
        if let Some(compaction) = &self.compaction {
            durable.log.compact(compaction);
        }
        durable.log.cut_after(self.kept());
        durable.log.append(&self.append);
    }

    /// The place up to which the log stays as it is.
    fn kept(&self) -> LogIndex {
        let new = u64::try_from(self.append.len()).unwrap_or(u64::MAX);
        LogIndex(self.last_index.0.saturating_sub(new))
    }

    /// Changes the durable state in memory, ahead of the disk. The log there is the same up to
    /// `synced`, which falls back behind the entries that the record replaces.
    pub fn apply_ahead(&self, durable: &mut Durable<C, H>, synced: &mut LogIndex) {
        *synced = (*synced).min(self.kept());
        self.apply(durable);
    }
}

#[cfg(test)]
mod tests {
    use super::{Durable, Record};
    use crate::consensus::{Entry, Term};

    #[test]
    fn the_default_record_empties_the_log_unless_its_last_index_is_set() {
        let log = [7, 8].map(|command| Entry { term: Term(1), command }).into_iter().collect();
        let before = Durable { hard: Term(1), log };
        let mut disk = before.clone();
        Record { last_index: disk.log.last_index(), ..Record::default() }.apply(&mut disk);
        assert_eq!(disk, before);
        Record::default().apply(&mut disk);
        assert_eq!(disk, Durable { hard: Term(1), ..Durable::default() });
    }
}
