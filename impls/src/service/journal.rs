//! The durable state of a member: a journal of records, whose beginning becomes obsolete.
//!
//! A driver only appends records and deletes a prefix. Each record carries the decided index.

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::entry::total_size;
use super::machine::BySnapshot;
use super::state::State;
use super::{Chunk, Configuration, Entry, Machine, Manifest, Membership, Settings};
use crate::consensus::{self, Size};

/// The records that a member needs to recover. `H` is the hard state of its core.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Journal<H>(Vec<Record<H>>);

impl<H> Journal<H> {
    /// Appends a record, and drops those that it makes obsolete.
    pub fn push(&mut self, record: Record<H>) {
        if let Some(first) = record.obsoletes() {
            self.0.retain(|old| old.serial >= first);
        }
        self.0.push(record);
    }

    /// Returns the records, oldest first.
    pub fn records(&self) -> &[Record<H>] {
        &self.0
    }
}

impl<H: Default> Journal<H> {
    /// Returns the first journal of a founder whose cluster begins with this machine, and not with
    /// the default. All founders need equal machines, founders and session limits.
    pub fn founding<M: Machine>(founders: &Membership, settings: &Settings, machine: M) -> Self {
        let mut state = State::new();
        state.machine = BySnapshot(machine);
        state.apply(&Entry::Stop(Arc::new(Configuration::first(founders, settings))));
        let snapshot = state.snapshot(settings.message_bytes);
        let checkpoint = Checkpoint {
            manifest: snapshot.manifest,
            entries: Arc::default(),
            configuration: state.configuration.number,
            core: consensus::Durable::default(),
        };
        // Start at serial 2: recovery looks for no checkpoint if a journal begins with serial 1.
        let first = 2;
        let changes = [Change::Checkpoint(Arc::new(checkpoint))]
            .into_iter()
            .chain(snapshot.chunks.into_iter().map(Change::Chunk))
            .chain([Change::Seal(first)]);
        let record = |(serial, change)| Record { serial, decided: state.index, change };
        Self((first..).zip(changes).map(record).collect())
    }
}

/// One atomic write. A driver appends it to its disk, and need not look inside.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Record<H> {
    /// Its number. Records count from 1, through all restarts.
    pub serial: u64,
    /// The last index that the member had applied, not counting any fetched entries in this record.
    /// Storing it here saves a separate write.
    pub decided: u64,
    /// The content.
    pub change: Change<H>,
}

/// The content of a record.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Change<H> {
    /// An incarnation or a configuration begins.
    Start,
    /// A record of this configuration's core.
    Core(u64, consensus::Record<Entry, H>),
    /// Decided entries after this index, from another member.
    Entries(u64, Arc<[Entry]>),
    /// A snapshot begins. Its chunks follow, between other records.
    Checkpoint(Arc<Checkpoint<H>>),
    /// A chunk of the last checkpoint.
    Chunk(Chunk),
    /// The checkpoint with this serial is complete.
    Seal(u64),
}

/// Everything that recovery needs of the earlier records, apart from a snapshot's chunks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Checkpoint<H> {
    /// The snapshot.
    pub manifest: Arc<Manifest>,
    /// The entries that the member has applied since.
    pub entries: Arc<[Entry]>,
    /// The configuration of the core.
    pub configuration: u64,
    /// The durable state of the core.
    pub core: consensus::Durable<Entry, H>,
}

impl<H> Record<H> {
    /// Returns the serial below which the driver may delete all records, at leisure, once this one
    /// is durable.
    pub fn obsoletes(&self) -> Option<u64> {
        match self.change {
            Change::Seal(checkpoint) => Some(checkpoint),
            _ => None,
        }
    }

    /// Returns the index up to which a member recovers, if its journal ends with this record.
    pub fn stored(&self) -> u64 {
        match &self.change {
            Change::Entries(after, entries) => after.saturating_add(entries.len() as u64),
            _ => self.decided,
        }
    }

    /// Returns the size in bytes, roughly.
    pub fn size(&self) -> usize {
        let sum = |entries: &[Entry]| entries.iter().map(Size::size).sum::<usize>();
        let payload = match &self.change {
            Change::Start | Change::Seal(_) => 0,
            Change::Core(_, record) => total_size(&record.append),
            Change::Entries(_, entries) => sum(entries),
            Change::Checkpoint(all) => sum(&all.entries) + total_size(all.core.log.entries()),
            Change::Chunk(chunk) => chunk.size(),
        };
        Entry::OVERHEAD + payload
    }
}
