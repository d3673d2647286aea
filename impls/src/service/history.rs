//! The latest decided entries, which a member keeps for others.

use alloc::collections::VecDeque;
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Entry;
use crate::consensus::Size as _;

/// Consecutive decided entries, up to the last applied one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct History {
    /// The index of the last discarded entry. `entries` begins at the next index.
    discarded: u64,
    /// The entries, each paired with the value that `bytes` had before it was pushed.
    entries: VecDeque<(u64, Entry)>,
    /// The size of all entries that were ever pushed.
    bytes: u64,
}

impl History {
    pub(super) fn after(discarded: u64) -> Self {
        Self { discarded, ..Self::default() }
    }

    pub(super) fn discarded(&self) -> u64 {
        self.discarded
    }

    /// Returns the size of all entries that were ever pushed.
    #[inline]
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    #[inline]
    pub(super) fn push(&mut self, entry: Entry) {
        let before = self.bytes;
        self.bytes += entry.size() as u64;
        self.entries.push_back((before, entry));
    }

    /// Returns the size of the entries after an index, or `u64::MAX` if some are discarded.
    #[inline]
    pub(super) fn bytes_after(&self, index: u64) -> u64 {
        if index < self.discarded {
            return u64::MAX;
        }
        self.entries.get(self.count_up_to(index)).map_or(0, |(before, _)| self.bytes - before)
    }

    /// Returns the least index, not below `discarded`, such that the entries after it total at most
    /// `bytes` bytes.
    pub(super) fn index_before_last(&self, bytes: u64) -> u64 {
        let older = self.entries.partition_point(|(before, _)| self.bytes - before > bytes);
        self.discarded + older as u64
    }

    /// Returns the entries after `index` that fit into `limit` bytes. Includes the first of them
    /// even if it is larger.
    pub(super) fn batch_after(&self, index: u64, limit: usize) -> Arc<[Entry]> {
        let mut sum = 0;
        let rest = self.entries.range(self.count_up_to(index)..).map(|(_, entry)| entry);
        let batch = rest.take_while(|entry| {
            let is_first = sum == 0;
            sum += entry.size();
            is_first || sum <= limit
        });
        batch.cloned().collect()
    }

    pub(super) fn has_call_after(&self, index: u64) -> bool {
        self.entries.range(self.count_up_to(index)..).any(|(_, it)| matches!(it, Entry::Call(_)))
    }

    pub(super) fn discard_up_to(&mut self, index: u64) {
        let count = self.count_up_to(index);
        self.entries.drain(..count);
        self.discarded += count as u64;
    }

    #[inline]
    fn count_up_to(&self, index: u64) -> usize {
        let count = usize::try_from(index.saturating_sub(self.discarded)).unwrap_or(usize::MAX);
        count.min(self.entries.len())
    }
}
