//! The writing of snapshots to the journal.
//!
//! A member writes a snapshot one chunk at a time, so a commit does not wait behind all of it.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{Member, Server};
use crate::protocol::Out;
use crate::service::entry::total_size;
use crate::service::history::History;
use crate::service::machine::BySnapshot;
use crate::service::snapshot::Snapshot;
use crate::service::state::State;
use crate::service::{Change, Checkpoint, Core, Footprint, Machine, Step};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Checkpoints<S> {
    /// The latest snapshot. The history holds all entries after it.
    latest: Option<Arc<Snapshot>>,
    /// The size of the latest snapshot, in bytes.
    bytes: u64,
    /// The value of [`History::bytes`] at the index of the latest snapshot.
    #[serde(default)]
    mark: u64,
    writer: Option<Writer<S>>,
}

/// A snapshot that is being written to the journal.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Writer<S> {
    snapshot: Arc<Snapshot>,
    /// The state restored from the snapshot, if the snapshot came from another member.
    fetched: Option<Box<State<S>>>,
    /// The serial of the snapshot's `Checkpoint` record, once that is written.
    checkpoint: Option<u64>,
    next_chunk: u64,
    /// The serial of the last chunk record written, or 0 before the first.
    written: u64,
}

impl<S> Checkpoints<S> {
    pub(super) fn latest(&self) -> Option<&Arc<Snapshot>> {
        self.latest.as_ref()
    }

    pub(super) fn index(&self) -> u64 {
        self.latest.as_deref().map_or(0, Snapshot::index)
    }

    pub(super) fn is_installing(&self) -> bool {
        self.writer.as_ref().is_some_and(|writer| writer.fetched.is_some())
    }

    /// Starts writing a snapshot, and abandons any that is still being written.
    pub(super) fn write(&mut self, snapshot: Arc<Snapshot>, fetched: Option<State<S>>) {
        let fetched = fetched.map(Box::new);
        self.writer =
            Some(Writer { snapshot, fetched, checkpoint: None, next_chunk: 0, written: 0 });
    }

    fn keep(&mut self, snapshot: Arc<Snapshot>, history: &History) {
        (self.bytes, self.mark, self.latest) = (snapshot.size(), history.bytes(), Some(snapshot));
    }
}

impl<C: Core, M: Machine> Server<C, M> {
    /// Returns the bytes of applied entries after which the next snapshot is due. The interval
    /// grows with the state, so that snapshots take a bounded share of the disk's time.
    #[inline]
    pub(super) fn snapshot_interval(&self) -> u64 {
        self.checkpoints.bytes.max(self.settings.snapshot_bytes as u64)
    }

    /// Takes a snapshot if one is due, unless snapshots are manual or one is still being written.
    #[inline]
    pub(super) fn snapshot_if_due(&mut self) {
        if self.history.bytes() - self.checkpoints.mark >= self.snapshot_interval()
            && !self.pace.has_manual_snapshots
            && self.checkpoints.writer.is_none()
        {
            self.take_snapshot();
        }
    }

    pub(super) fn footprint(&self) -> Option<Footprint> {
        self.checkpoints.writer.is_none().then(|| Footprint {
            snapshot: self.checkpoints.bytes,
            entries: self.history.bytes() - self.checkpoints.mark,
            interval: self.snapshot_interval(),
            has_commands: self.history.has_call_after(self.checkpoints.index()),
        })
    }

    #[cold]
    pub(super) fn take_snapshot(&mut self) {
        self.checkpoints.latest = None;
        let snapshot = Arc::new(self.state.snapshot(self.settings.message_bytes));
        self.checkpoints.keep(Arc::clone(&snapshot), &self.history);
        self.checkpoints.write(snapshot, None);
        self.calls.proposals.prune(&self.state.sessions);
        self.trim_history();
    }

    /// Continues to write a snapshot to the journal, once its previous chunk is durable.
    #[inline]
    pub(super) fn advance_checkpoint(&mut self, out: &mut impl Out<Member<C, M>>) {
        let durable = self.outbox.durable;
        let Some(mut writer) = self.checkpoints.writer.take_if(|it| it.written <= durable) else {
            return;
        };
        let checkpoint =
            *writer.checkpoint.get_or_insert_with(|| self.checkpoint(&writer.snapshot, out));
        if let Some(chunk) = writer.snapshot.chunk(writer.next_chunk) {
            writer.written = self.write_behind(Change::Chunk(chunk.clone()), out);
            writer.next_chunk += 1;
            self.checkpoints.writer = Some(writer);
            return;
        }
        // All chunks are durable, so write the `Seal` record. A state fetched from a peer is
        // installed only now, because recovery ignores a checkpoint that has no seal.
        if let Some(state) = writer.fetched.filter(|state| state.index > self.state.index) {
            self.refuse_calls(out);
            out.step(None, || Step::Install(state.index));
            self.install(*state, writer.snapshot);
        }
        self.write_behind(Change::Seal(checkpoint), out);
    }

    fn checkpoint(&mut self, snapshot: &Snapshot, out: &mut impl Out<Member<C, M>>) -> u64 {
        self.compact_core(out);
        let checkpoint = Checkpoint {
            manifest: Arc::clone(&snapshot.manifest),
            entries: self.history.batch_after(snapshot.index(), usize::MAX),
            configuration: self.number(),
            core: self.core.as_ref().map(C::durable).unwrap_or_default(),
        };
        self.write_behind(Change::Checkpoint(Arc::new(checkpoint)), out)
    }

    /// Replaces the state with `state`, which was restored from `snapshot`, and clears the history.
    /// Does not change the consensus core.
    pub(super) fn install(&mut self, state: State<BySnapshot<M>>, snapshot: Arc<Snapshot>) {
        self.history = History::after(state.index);
        self.checkpoints.keep(snapshot, &self.history);
        self.state = state;
    }

    pub(super) fn held_bytes(&self) -> u64 {
        let Checkpoints { latest, writer, .. } = &self.checkpoints;
        let pinned = self.peers.values().filter_map(|peer| peer.pinned.as_ref());
        let mut snapshots: Vec<_> =
            pinned.chain(latest).chain(writer.as_ref().map(|it| &it.snapshot)).collect();
        snapshots.sort_by_key(|snapshot| snapshot.index());
        snapshots.dedup_by_key(|snapshot| snapshot.index());
        let snapshots = snapshots.into_iter().map(Arc::as_ref).chain(&self.fetch.partial);
        let core = self.core.as_ref().map_or(0, |core| total_size(core.durable().log.entries()));
        let answers: usize = self.state.sessions.iter().map(|(.., answer)| answer.len()).sum();
        snapshots.map(Snapshot::size).sum::<u64>()
            + self.history.bytes_after(self.history.discarded())
            + (core + answers) as u64
    }
}
