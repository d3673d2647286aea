//! Restarts. A node logs its steps before they are durable, so a crash may undo the last ones. That
//! is allowed as long as no node has received a vote or an acknowledgement that depends on them.

use bisim_models::raft::{Action, Durable, ServerId};

use super::disk::Disk;
use super::event::{Event, Status};
use super::run::{Node, Run, Stop, require};

/// The maximum number of possible disk states that are kept for each node.
const MOST_WRITES: usize = 64;

impl Run {
    /// Notes that a node hands its state to its storage.
    pub(super) fn write(&mut self, i: ServerId, line: usize) {
        let durable = self.state.server(i).durable.clone();
        let Disk(writes) = &mut self.node(i).disk;
        if writes.len() == MOST_WRITES {
            writes.remove(1);
        }
        writes.push((line, durable));
    }

    /// Restarts a server with the state that its node has loaded.
    pub(super) fn restart(&mut self, i: ServerId, event: &Event) -> Result<(), Stop> {
        self.write(i, event.line);
        let restarted = Node { status: Some(Status::Follower), ..Node::default() };
        let disk = std::mem::replace(self.node(i), restarted).disk;
        let voted = disk.0.iter().rev().find(|(_, durable)| {
            u64::from(durable.current_term) == event.state.term
                && self.vote(durable.voted_for) == event.state.vote
        });
        let (len, commit) = (self.relative(event.log), self.relative(event.state.commit));
        let logs = disk.logs(len.into());
        let (Some((voted_at, voted)), Some((logged_at, log))) = (voted, logs.first()) else {
            let (line, sure) = &disk.0[0];
            return Err(Stop::Violated(format!(
                "the node restarts with term {}, vote {} and log {}; since line {line} its disk \
                 has term {}, vote {} and log {}, or a later state of the node",
                event.state.term,
                event.state.vote.0,
                event.log,
                sure.current_term,
                self.vote(sure.voted_for).0,
                self.absolute(sure.log.len() as _),
            )));
        };
        let most = self.state.server(i).volatile.commit_index.min(len);
        require(commit <= most, "the node restarts with a commit index that it never had")?;
        if logs.iter().any(|(_, other)| other != log) {
            self.guessed = Some(event.line);
        }
        let survived = *voted_at.min(logged_at);
        if survived < event.line {
            self.sent.retain(|msg, sent| {
                msg.from != event.nid || !msg.is_promise() || sent.line <= survived
            });
        }
        // etcd persists its commit index. The model restores one only from a snapshot, so set that.
        self.state.server_mut(i).durable =
            Durable { log: log.clone(), synced: len, snapshot: commit, ..voted.clone() };
        self.step(&Action::Restart { i })?;
        self.write(i, event.line);
        Ok(())
    }
}
