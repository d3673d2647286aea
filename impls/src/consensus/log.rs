//! The replicated log. It uses Raft's names: a term is an epoch in Zab, and a ballot in
//! Multi-Paxos.

use alloc::sync::Arc;
use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::{Compaction, LogIndex, Snapshot, Suffix, Term};

/// A log entry: a command, and the term of the leader that appended it (Raft, Figure 2).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Entry<C> {
    /// The term, epoch or ballot of the leader that created the entry.
    pub term: Term,
    /// The command. A new leader may begin its term with a no-op (Raft, section 8).
    pub command: C,
}

/// A log of commands. A snapshot may replace a prefix of its entries.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Log<C> {
    /// The latest snapshot, if there is one.
    snapshot: Option<Arc<Snapshot<C>>>,
    /// The index of the last discarded entry; `discarded_term` is its term. Both are 0 if no entry
    /// was discarded.
    discarded: LogIndex,
    discarded_term: Term,
    /// The entries after the index `discarded`.
    entries: Vec<Entry<C>>,
}

impl<C> Default for Log<C> {
    fn default() -> Self {
        let (discarded, discarded_term) = Default::default();
        Self { snapshot: None, discarded, discarded_term, entries: Vec::new() }
    }
}

/// The result of [`Log::compare`]: how the entries of a message overlap with a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Comparison {
    /// The number of leading entries of the message that the log already has, or has discarded.
    pub known: usize,
    /// The index after which the log must be truncated, because its next entry conflicts with the
    /// message. `None` if there is no conflict.
    pub cut_after: Option<LogIndex>,
}

impl<C> Log<C> {
    /// Returns the entries that the log has not discarded.
    pub fn entries(&self) -> &[Entry<C>] {
        &self.entries
    }

    /// Returns the latest snapshot, if there is one.
    pub fn snapshot(&self) -> Option<&Arc<Snapshot<C>>> {
        self.snapshot.as_ref()
    }

    /// Returns the index of the last discarded entry, or 0 if the log has all its entries.
    pub fn discarded(&self) -> LogIndex {
        self.discarded
    }

    /// Returns the index of the last entry, discarded or not, or 0 for an empty log.
    pub fn last_index(&self) -> LogIndex {
        self.place(self.entries.len())
    }

    /// Returns the term of the last entry, discarded or not, or 0 for an empty log.
    pub fn last_term(&self) -> Term {
        self.entries.last().map_or(self.discarded_term, |entry| entry.term)
    }

    /// Returns the entry at `index`, or `None` if there is none or it was discarded.
    pub fn get(&self, index: LogIndex) -> Option<&Entry<C>> {
        self.entries.get(self.offset(index)?)
    }

    /// Returns the term of the entry at `index`, or `None` beyond the end of the log.
    ///
    /// Of the discarded entries, the log knows only the term of the last one, and returns `None`
    /// for the others. If it has discarded nothing, index 0 has term 0.
    pub fn term_at(&self, index: LogIndex) -> Option<Term> {
        if index == self.discarded {
            return Some(self.discarded_term);
        }
        self.get(index).map(|entry| entry.term)
    }

    /// Returns whether the log has an entry of this term at `index`, or has discarded that index.
    /// Discarded entries are committed, so every leader has the same ones.
    pub fn contains(&self, index: LogIndex, term: Term) -> bool {
        index < self.discarded || self.term_at(index) == Some(term)
    }

    /// Returns the first index whose entry has the same term as the entry at `index`, not counting
    /// discarded entries. Returns `None` if the log holds no entry at `index`.
    pub fn first_of_term_at(&self, index: LogIndex) -> Option<LogIndex> {
        let term = self.get(index)?.term;
        // Terms never decrease along a log.
        let before = self.entries.partition_point(|entry| entry.term < term);
        Some(self.place(before).next())
    }

    /// Returns the last index whose entry has `term` or an earlier term. If the log holds no such
    /// entry, returns [`discarded`](Self::discarded).
    pub fn last_up_to_term(&self, term: Term) -> LogIndex {
        self.place(self.entries.partition_point(|entry| entry.term <= term))
    }

    /// Returns the last index whose entry has `term`, or `None` if the log knows no such entry.
    pub fn last_of_term(&self, term: Term) -> Option<LogIndex> {
        let last = self.last_up_to_term(term);
        (self.term_at(last) == Some(term) && last > LogIndex(0)).then_some(last)
    }

    /// Returns the entries from the index `first` to the end. The slice is empty if the log holds
    /// no entry at `first`.
    pub fn entries_from(&self, first: LogIndex) -> &[Entry<C>] {
        self.offset(first).and_then(|offset| self.entries.get(offset..)).unwrap_or_default()
    }

    /// Compares the log with the `entries` of a message, which follow the index `prev`. The result
    /// says which entries to remove and append, by rules 3 and 4 of Raft's AppendEntries.
    pub fn compare(&self, prev: LogIndex, entries: &[Entry<C>]) -> Comparison {
        // Skip the entries that this log has discarded. They are committed, so they match.
        let skipped = self.discarded.0.saturating_sub(prev.0);
        let skipped = usize::try_from(skipped).unwrap_or(usize::MAX);

        // Stop at the first entry whose term conflicts, or at the end of the log.
        let mut last_match = prev.max(self.discarded);
        for (matched, entry) in entries.iter().enumerate().skip(skipped) {
            match self.term_at(last_match.next()) {
                Some(term) if term == entry.term => last_match = last_match.next(),
                Some(_) => return Comparison { known: matched, cut_after: Some(last_match) },
                None => return Comparison { known: matched, cut_after: None },
            }
        }
        Comparison { known: entries.len(), cut_after: None }
    }

    /// Removes every entry after `index`. Does nothing if `index` is below the last discarded
    /// entry.
    pub fn cut_after(&mut self, index: LogIndex) {
        if let Some(length) = self.offset(index.next()) {
            self.entries.truncate(length);
        }
    }

    /// Stores the snapshot of `compaction`, and discards the entries up to its `discard_to`.
    ///
    /// The entries after the snapshot stay only if the log holds the snapshot's last entry.
    /// Otherwise the log becomes empty (Raft, Figure 13).
    pub fn compact(&mut self, compaction: &Compaction<C>) {
        let Compaction { ref snapshot, discard_to } = *compaction;
        let (last, term) = (snapshot.last_included_index, snapshot.last_included_term);
        if !self.contains(last, term) {
            (self.discarded, self.discarded_term) = (last, term);
            self.entries.clear();
        } else if let (Some(offset), Some(entry)) = (self.offset(discard_to), self.get(discard_to))
        {
            (self.discarded, self.discarded_term) = (discard_to, entry.term);
            self.entries.drain(..=offset);
        }
        self.snapshot = Some(Arc::clone(snapshot));
    }

    /// Converts a log index to a position in `entries`, which may be past the end. Returns `None`
    /// for 0 and for a discarded index.
    fn offset(&self, index: LogIndex) -> Option<usize> {
        usize::try_from(index.0.checked_sub(self.discarded.0)?).ok()?.checked_sub(1)
    }

    /// Returns the log index of the last of the first `count` elements of `entries`, or `discarded`
    /// if `count` is 0.
    fn place(&self, count: usize) -> LogIndex {
        LogIndex(self.discarded.0 + count as u64)
    }
}

impl<C: Clone> Log<C> {
    /// Returns the part of the log after the index `after`. If the log has discarded some of those
    /// entries, returns the snapshot and the entries after it.
    pub fn since(&self, after: LogIndex) -> Suffix<C> {
        let snapshot = self.snapshot.as_ref().filter(|_| after < self.discarded);
        let after = snapshot.map_or(after, |snapshot| snapshot.last_included_index);
        let entries = self.entries_from(after.next()).into();
        Suffix { after, snapshot: snapshot.cloned(), entries }
    }

    /// Adds entries at the end.
    pub fn append(&mut self, entries: &[Entry<C>]) {
        self.entries.extend_from_slice(entries);
    }
}

impl<C> FromIterator<Entry<C>> for Log<C> {
    fn from_iter<I: IntoIterator<Item = Entry<C>>>(entries: I) -> Self {
        Self { entries: entries.into_iter().collect(), ..Self::default() }
    }
}
