//! A log and a state machine in memory. Every write is durable at once. There are no snapshots.

use std::collections::BTreeMap;
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::*;

declare_raft_types!(pub Types: D = u64, R = (), Node = EmptyNode);

pub type RpcResult<T, E = error::Infallible> =
    Result<T, error::RPCError<u64, EmptyNode, error::RaftError<u64, E>>>;
type Stored<T = ()> = Result<T, StorageError<u64>>;
type Members = StoredMembership<u64, EmptyNode>;
type Bytes = Box<Cursor<Vec<u8>>>;

#[derive(Default)]
pub struct Data {
    vote: Option<Vote<u64>>,
    /// The entries by index. Index 0 holds the first membership.
    pub log: BTreeMap<u64, Entry<Types>>,
    pub last_applied: Option<LogId<u64>>,
    members: Members,
    /// The applied commands, in order.
    pub commands: Vec<u64>,
}

#[derive(Clone, Default)]
pub struct Store(Arc<Mutex<Data>>);

impl Store {
    pub fn lock(&self) -> MutexGuard<'_, Data> {
        self.0.lock().unwrap()
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R>(&mut self, range: R) -> Stored<Vec<Entry<Types>>>
    where
        R: RangeBounds<u64>,
    {
        Ok(self.lock().log.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let last_log_id = self.lock().log.last_key_value().map(|(_, entry)| entry.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored {
        self.lock().vote = Some(*vote);
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.lock().vote)
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<Types>) -> Stored
    where
        I: IntoIterator<Item = Entry<Types>>,
    {
        self.lock().log.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, first: LogId<u64>) -> Stored {
        self.lock().log.split_off(&first.index);
        Ok(())
    }

    async fn purge(&mut self, _: LogId<u64>) -> Stored {
        no_snapshots()
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, Members)> {
        let data = self.lock();
        Ok((data.last_applied, data.members.clone()))
    }

    async fn apply<I: IntoIterator<Item = Entry<Types>>>(&mut self, entries: I) -> Stored<Vec<()>> {
        let mut data = self.lock();
        let apply = |entry: Entry<Types>| {
            data.last_applied = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(command) => data.commands.push(command),
                EntryPayload::Membership(new) => {
                    data.members = Members::new(data.last_applied, new)
                }
            }
        };
        Ok(entries.into_iter().map(apply).collect())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(None)
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        no_snapshots()
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Bytes> {
        no_snapshots()
    }

    async fn install_snapshot(&mut self, _: &SnapshotMeta<u64, EmptyNode>, _: Bytes) -> Stored {
        no_snapshots()
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        no_snapshots()
    }
}

pub fn no_snapshots() -> ! {
    unreachable!("openraft takes its first snapshot after 5,000 entries")
}
