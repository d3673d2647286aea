//! The thread that writes a member's folder, so that a slow disk does not block the engine.

use std::fs::File;
use std::sync::mpsc;
use std::time::Duration;

use bisim::service::Record;
use serde::Serialize;
use tokio::sync::watch;

use crate::Error;
use crate::activity::Activity;
use crate::machine::replay::StateRecord;
use crate::storage::Store;

/// The time without a write after which the disk's thread deletes obsolete records by itself.
const IDLE: Duration = Duration::from_secs(1);

pub(super) enum Write<H> {
    /// Records to commit to the journal. The thread reports when they are durable.
    Group(Vec<Record<H>>),
    State(StateRecord),
}

/// The engine's ends of the channels to the disk writer thread.
pub(super) struct Disk<H> {
    pub(super) writes: mpsc::Sender<Write<H>>,
    pub(super) synced: watch::Receiver<Result<(), Error>>,
}

/// Performs each write, until the engine ends or a write fails.
pub(super) fn write_all<H: Serialize>(
    store: &mut Store,
    record: &File,
    writing: &Activity,
    snapshot_bytes: u64,
    writes: &mpsc::Receiver<Write<H>>,
    report: &watch::Sender<Result<(), Error>>,
) -> Result<(), Error> {
    loop {
        match writes.recv_timeout(IDLE) {
            Ok(Write::Group(group)) => {
                writing.during(|| store.append(&group))?;
                _ = report.send(Ok(()));
            }
            Ok(Write::State(state)) => writing.during(|| store.set_state_record(record, state))?,
            Err(mpsc::RecvTimeoutError::Timeout) => writing.during(|| store.delete_obsolete())?,
            Err(mpsc::RecvTimeoutError::Disconnected) => return Ok(()),
        }
        writing.during(|| store.shrink(snapshot_bytes))?;
    }
}
