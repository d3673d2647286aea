//! The backups that a member holds while clients download them.

use std::collections::HashMap;

use bytes::Bytes;

use crate::network::Outbox;
use crate::network::wire::Answer;
use crate::random::random;

/// The maximum size in bytes of one chunk of a download.
const PART: usize = 256 << 10;
/// The most backups that a member holds at once.
const DOWNLOADS: usize = 2;

/// The backups that clients are downloading, by connection id. Each has a random id and its bytes.
#[derive(Default)]
pub(super) struct Downloads(HashMap<u64, (u64, Bytes)>);

impl Downloads {
    pub(super) fn begin(
        &mut self,
        connection: &Outbox,
        warning: Option<String>,
        take: impl FnOnce() -> Vec<u8>,
    ) -> Answer {
        self.close(connection);
        if self.0.len() >= DOWNLOADS {
            return Answer::Busy;
        }
        let (backup, bytes) = (random(), Bytes::from(take()));
        let size = bytes.len() as u64;
        self.0.insert(connection.id(), (backup, bytes));
        Answer::Backup { backup, size, warning }
    }

    pub(super) fn part(&self, connection: &Outbox, backup: u64, offset: u64) -> Answer {
        match (self.0.get(&connection.id()), usize::try_from(offset)) {
            (Some((name, bytes)), Ok(start)) if *name == backup && start < bytes.len() => {
                Answer::Value(bytes.slice(start..bytes.len().min(start + PART)))
            }
            _ => Answer::Conflict,
        }
    }

    pub(super) fn close(&mut self, connection: &Outbox) {
        self.0.remove(&connection.id());
    }
}
