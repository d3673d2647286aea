//! The entries that stopped members have stored, but have not seen decided.
//!
//! The last acknowledged writes may be among them: a leader may reply once a majority has
//! stored an entry, and the followers learn of the decision later. The logs may also hold entries
//! that a later leader has replaced. So this module chooses as a new leader would, by each
//! algorithm's own rule. Given the logs of a majority, its choice includes every decided entry.

use bisim::consensus::{Log, LogIndex};
use bisim::service::{Core, Entry, MultiPaxos, Raft, Zab};

/// An algorithm's rule for the entries that a new leader keeps.
pub(crate) trait Undecided: Core {
    /// Returns the entries after index `after` that a new leader would keep, given the voters'
    /// `disks`. No voter may have discarded an entry after that index.
    fn undecided(disks: &[Self::Durable], after: LogIndex) -> Vec<Entry>;
}

impl Undecided for Raft {
    /// Chooses the most up-to-date log (Raft, section 5.4.1).
    fn undecided(disks: &[Self::Durable], after: LogIndex) -> Vec<Entry> {
        let best = disks.iter().max_by_key(|disk| (disk.log.last_term(), disk.log.last_index()));
        best.map_or_else(Vec::new, |disk| suffix(&disk.log, after))
    }
}

impl Undecided for Zab {
    /// Chooses the history with the latest current epoch, and then the latest zxid (Zab, l.1.2).
    fn undecided(disks: &[Self::Durable], after: LogIndex) -> Vec<Entry> {
        let rank = |it: &&Self::Durable| (it.hard.current, it.log.last_term(), it.log.last_index());
        disks.iter().max_by_key(rank).map_or_else(Vec::new, |disk| suffix(&disk.log, after))
    }
}

impl Undecided for MultiPaxos {
    /// Chooses in each slot the vote with the highest ballot (Paxos, phase 2a).
    fn undecided(disks: &[Self::Durable], after: LogIndex) -> Vec<Entry> {
        let choose = |slot| {
            let votes = disks.iter().filter_map(|disk| disk.log.get(LogIndex(slot)));
            votes.max_by_key(|vote| vote.term).map(|vote| vote.command.clone())
        };
        (after.0 + 1..).map_while(choose).collect()
    }
}

fn suffix(log: &Log<Entry>, after: LogIndex) -> Vec<Entry> {
    log.entries_from(after.next()).iter().map(|entry| entry.command.clone()).collect()
}
