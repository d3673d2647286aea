//! Log compaction: a replica takes snapshots by the number and by the bytes of its commands.

use core::hash::{Hash, Hasher};

use super::Replica;
use super::inner::Inner;
use crate::consensus::{Consensus, Entries, Size};
use crate::protocol::Out;
use crate::state_machine::{LoggedOf, Snapshot};

/// A limit on the number of commands allows so many bytes for each, on average.
const BYTES_PER_COMMAND: usize = 8 << 10;

/// The interval between snapshots grows with each multiple of this size that the state has. So a
/// follower can receive a large snapshot before the next one replaces it.
const STATE_BYTES: usize = 8 << 20;

/// The bytes that a replica may apply until its next snapshot, once it has computed them. They
/// follow from the log, so they are neither stored nor compared.
#[derive(Clone, Copy, Debug, Default, Eq)]
pub(super) struct Room(Option<usize>);

impl PartialEq for Room {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Hash for Room {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<C, M> Replica<C, M>
where
    M: Snapshot,
    C: Consensus<Command = LoggedOf<M>>,
{
    /// Counts the last applied command, and returns whether a snapshot is due.
    #[inline]
    pub(super) fn count_applied(&mut self) -> bool {
        let room = match self.room.0 {
            Some(room) => room.saturating_sub(bytes(self.core.command(self.last_applied))),
            None => self.measure_room(),
        };
        self.room = Room(Some(room));
        room == 0 || self.last_applied == self.next_snapshot
    }

    #[cold]
    fn measure_room(&self) -> usize {
        let (index, state) = self.core.snapshot();
        let applied = (index..self.last_applied).filter_map(|index| self.core.command(index + 1));
        Self::byte_limit(self.snapshot_every, state).saturating_sub(bytes(applied))
    }

    pub(super) fn take_snapshot<O: Out<Self>>(&mut self, out: &mut O) {
        // An applied command needs no refusal any more.
        self.proposed.prune(self.replicated.sessions());
        let state = self.replicated.snapshot();
        let interval = self.interval(&state);
        let most = self.kept.saturating_mul(interval) / self.snapshot_every;
        let indices = (self.last_applied.saturating_sub(most)..self.last_applied).rev();
        let latest = indices.map_while(|index| self.core.command(index + 1));
        let kept = Entries::count_within(Self::byte_limit(self.kept, &state), latest);
        self.room = Room(Some(Self::byte_limit(self.snapshot_every, &state)));
        self.next_snapshot = self.last_applied.saturating_add(interval);
        self.core.compact(self.last_applied, state, kept as u64, &mut Inner::of(out));
    }

    /// Returns the number of commands from a snapshot to the next.
    pub(super) fn interval(&self, state: &[LoggedOf<M>]) -> u64 {
        let factor = (bytes(state) / STATE_BYTES).max(1);
        self.snapshot_every.saturating_mul(factor as u64).max(state.len() as u64)
    }

    /// Returns the limit in bytes that goes with a limit on the number of commands.
    fn byte_limit(commands: u64, state: &[LoggedOf<M>]) -> usize {
        let commands = usize::try_from(commands.max(Self::SNAPSHOT_EVERY)).unwrap_or(usize::MAX);
        commands.saturating_mul(BYTES_PER_COMMAND).max(bytes(state))
    }
}

fn bytes<'c, C: Size + 'c>(commands: impl IntoIterator<Item = &'c C>) -> usize {
    commands.into_iter().map(Size::size).fold(0, usize::saturating_add)
}
