//! The large outputs that sessions keep for retries, and the time at which the leader frees each.
//!
//! A session keeps only its last output. So the leader frees an output by proposing an empty
//! command with the session's next sequence number. Clients use only odd numbers to leave room for
//! that command. A retry that arrives later gets `Answer::Expired`, and is not applied again.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use bisim::session::{ClientId, Seen, SequenceNumber, Sessions};
use bisim::state_machine::Command;
use bytes::Bytes;

/// The delay before the leader frees an output. Meanwhile the client's next command may replace the
/// output at no extra cost. This is also the minimum time between two sweeps of `Outputs`.
const GRACE: Duration = Duration::from_millis(50);

#[derive(Default)]
pub(super) struct Outputs {
    due: HashMap<ClientId, (SequenceNumber, Instant)>,
    swept: Option<Instant>,
}

impl Outputs {
    /// Schedules an output to be freed shortly after `time`, when its client no longer needs it.
    pub(super) fn free_after(&mut self, client: ClientId, sequence: SequenceNumber, time: Instant) {
        self.due.insert(client, (sequence, time + GRACE));
    }

    /// Cancels the freeing of `client`'s output, after the client sent a new command or a retry.
    pub(super) fn keep(&mut self, client: ClientId) {
        if !self.due.is_empty() {
            self.due.remove(&client);
        }
    }

    /// Returns the commands that free the outputs whose time has come.
    pub(super) fn sweep(&mut self, sessions: &Sessions<Bytes>) -> Vec<Command<Bytes>> {
        let mut commands = Vec::new();
        if self.due.is_empty() || self.swept.is_some_and(|time| time.elapsed() < GRACE) {
            return commands;
        }
        let now = *self.swept.insert(Instant::now());
        self.due.retain(|&client, &mut (sequence, time)| {
            let is_kept = matches!(sessions.seen(client, sequence), Seen::Answered(_));
            if is_kept && time <= now {
                let sequence = SequenceNumber(sequence.0.saturating_add(1));
                commands.push(Command { client, sequence, command: Bytes::new() });
            }
            is_kept && time > now
        });
        commands
    }
}
