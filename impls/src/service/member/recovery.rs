//! The start of a member from its journal.

use alloc::sync::Arc;

use super::{Member, Server};
use crate::consensus::LogIndex;
use crate::protocol::Out;
use crate::service::snapshot::Snapshot;
use crate::service::state::State;
use crate::service::{
    Change, Chunk, Configuration, Core, Entry, Fault, Journal, Machine, Record, Step, Timer,
};

impl<C: Core, M: Machine> Server<C, M> {
    pub(super) fn recover(&mut self, journal: &Journal<C::Hard>, out: &mut impl Out<Member<C, M>>) {
        *self = Self { pace: self.pace, ..Self::new(self.me, self.founders.take(), self.settings) };
        let core = match self.replay(journal.records()) {
            Ok(core) => core,
            Err(fault) => return self.halt(fault),
        };
        let last = journal.records().last().map_or(0, |record| record.serial);
        let outbox = &mut self.outbox;
        (outbox.incarnation, outbox.written, outbox.durable) = (last + 1, last, last);
        outbox.stored = self.state.index;
        out.step(None, || Step::Recover(self.state.index));
        if let Some(founders) = self.founders.as_ref().filter(|_| self.state.index == 0) {
            if !founders.is_valid() || !founders.contains(self.me) {
                return self.halt(Fault::InvalidFounders);
            }
            let first = Entry::Stop(Arc::new(Configuration::first(founders, &self.settings)));
            self.append(&[first], self.me, out, &mut |_| true);
        }
        self.start(core, out);
        self.broadcast_status(out);
        out.arm(Timer::Tick);
    }

    /// Rebuilds the replicated state, `self.state`, from the journal. Returns what the consensus
    /// core of the last configuration had persisted.
    fn replay(&mut self, records: &[Record<C::Hard>]) -> Result<C::Durable, Fault> {
        if records.windows(2).any(|pair| pair[0].serial.checked_add(1) != Some(pair[1].serial)) {
            return Err(Fault::DamagedJournal);
        }

        let mut core = self.restore(records)?;
        for record in records {
            // Reapply the entries that the member had applied when it wrote this record. They come
            // from the core's log as it was before the record.
            while self.state.index < record.decided {
                // The next entry is `index + 1`, and the core's log counts from `base`. A stop
                // entry begins a new configuration, so `replay_entry` then resets `core`.
                let entry = core.log.get(LogIndex(self.state.index + 1 - self.state.base));
                self.replay_entry(entry.ok_or(Fault::DamagedJournal)?.command.clone(), &mut core);
            }

            match &record.change {
                // Only the current configuration's core is rebuilt.
                Change::Core(number, core_record) if *number == self.number() => {
                    C::apply(&mut core, core_record);
                }
                Change::Entries(after, entries) => {
                    for (previous_index, entry) in (*after..=u64::MAX).zip(entries.iter()) {
                        // Apply only the entry that continues the state. The restored checkpoint
                        // may already cover the others.
                        if previous_index == self.state.index {
                            self.replay_entry(entry.clone(), &mut core);
                        }
                    }
                }
                _ => {}
            }
        }
        Ok(core)
    }

    fn replay_entry(&mut self, entry: Entry, core: &mut C::Durable) {
        self.state.apply(&entry);
        if matches!(entry, Entry::Stop(_)) {
            *core = C::Durable::default();
        }
        self.history.push(entry);
    }

    /// Restores the sealed checkpoint at the start of the journal, and returns the core's durable
    /// state. A journal that starts at serial 1 is complete, and needs no checkpoint.
    fn restore(&mut self, records: &[Record<C::Hard>]) -> Result<C::Durable, Fault> {
        let mut core = C::Durable::default();
        let Some(first) = records.first().filter(|first| first.serial != 1) else {
            return Ok(core);
        };
        let seal = records.iter().position(|record| record.obsoletes() == Some(first.serial));
        let (Change::Checkpoint(checkpoint), Some(seal)) = (&first.change, seal) else {
            return Err(Fault::DamagedJournal);
        };
        let chunks = records[..seal].iter().filter_map(|record| match &record.change {
            Change::Chunk(chunk) => Some(chunk.clone()),
            _ => None,
        });
        let snapshot =
            Snapshot { manifest: Arc::clone(&checkpoint.manifest), chunks: chunks.collect() };
        if !snapshot.matches_digest() || !snapshot.chunks.iter().all(Chunk::is_intact) {
            return Err(Fault::DamagedJournal);
        }
        let state = State::restore(&snapshot).ok_or(Fault::UnreadableSnapshot)?;
        self.install(state, Arc::new(snapshot));
        for entry in checkpoint.entries.iter() {
            self.replay_entry(entry.clone(), &mut core);
        }
        Ok(if checkpoint.configuration == self.number() { checkpoint.core.clone() } else { core })
    }
}
