//! The sessions of a client. Each carries one command at a time.
//!
//! A session's id is normally its creation time in nanoseconds, so the cluster expires older
//! sessions first. Two processes can pick the same id. The id then belongs to the process whose
//! command is applied first. The response contains that process's nonce, so the other process
//! detects the collision.

use std::process;
use std::sync::Mutex;
use std::time::UNIX_EPOCH;

use bisim::session::{ClientId, SequenceNumber};

use super::lock;
use crate::machine::Nonce;
use crate::random::random;

#[derive(Clone, Copy)]
pub(crate) struct Session {
    pub(crate) client: ClientId,
    pub(crate) sequence: SequenceNumber,
    pub(crate) nonce: Nonce,
    /// The process that has created the session, and that alone may use it. If a forked child
    /// repeated a sequence number, the cluster would take its command for a retry, and drop it.
    process_id: u32,
}

#[derive(Default)]
pub(crate) struct Sessions {
    idle: Mutex<Vec<Session>>,
    /// The greatest session id that this client has used or skipped. New sessions get greater ids.
    last: Mutex<u64>,
}

/// A guard for a session in use. `owns_id` is true if a response has shown that the session's id
/// belongs to this client. If it is true when the guard drops, the session returns to the pool.
pub(super) struct Lease<'a> {
    pub(super) session: Session,
    pub(super) owns_id: bool,
    pool: &'a Sessions,
}

impl Sessions {
    /// Takes an idle session of this process or creates one, and advances it to its next odd
    /// sequence number. The leader uses the even numbers for the commands that free stored outputs.
    pub(super) fn lease(&self) -> Lease<'_> {
        let process_id = process::id();
        let idle = lock(&self.idle).pop().filter(|session| session.process_id == process_id);
        let mut session = idle.unwrap_or_else(|| {
            let now = UNIX_EPOCH.elapsed().map_or(0, |time| time.as_nanos() as u64);
            let mut last = lock(&self.last);
            *last = now.max(last.saturating_add(1));
            let nonce = random().to_le_bytes();
            Session { client: ClientId(*last), sequence: SequenceNumber(0), nonce, process_id }
        });
        session.sequence.0 = (session.sequence.0 + 1) | 1;
        Lease { session, owns_id: idle.is_some(), pool: self }
    }

    /// Ensures that all later session ids are greater than `taken`.
    pub(crate) fn skip(&self, taken: ClientId) {
        let mut last = lock(&self.last);
        *last = taken.0.max(*last);
    }
}

impl Drop for Lease<'_> {
    fn drop(&mut self) {
        lock(&self.pool.idle).extend(self.owns_id.then_some(self.session));
    }
}
