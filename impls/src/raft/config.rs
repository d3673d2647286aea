//! The members of a Raft cluster, and the options of a server.

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use crate::consensus::Members;

/// The configuration of a server. `members` must be the same on all servers. The other fields may
/// differ.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Config {
    /// The servers of the cluster.
    pub members: Members,
    /// If true, a new leader appends a no-op entry, so that it soon knows which entries of earlier
    /// terms are committed (section 8). Figure 2 does not have this entry.
    pub no_op: bool,
    /// The maximum number of entries in one message. A value of 0 counts as 1.
    pub max_entries: usize,
    /// The maximum total size of the commands in one message, in bytes. A larger command is sent in
    /// a message of its own. The answers that a `Replica` stores for its clients are not counted,
    /// so a chunk of its snapshot can be much larger.
    pub max_bytes: usize,
    /// The maximum number of unacknowledged messages with entries for each follower.
    ///
    /// With 1, the leader waits for each response before it advances `next_index` and sends more.
    /// With more, it pipelines: it sends further entries on the assumption that the earlier ones
    /// will arrive (dissertation, section 10.2.2). The limit in effect starts at 1, grows by 1 with
    /// each success, and returns to 1 after a rejection.
    pub window: usize,
    /// If true, a follower that rejects entries reports where the conflicting term begins. The
    /// leader then lowers `next_index` by a whole term instead of one entry (section 5.3).
    pub fast_backtracking: bool,
    /// If true, a leader sends a new commit index to its followers at once, instead of waiting for
    /// the next entry or heartbeat.
    pub eager_commit: bool,
    /// If true, a server asks the others whether they would vote for it before it starts a new term
    /// (dissertation, section 9.6). Use it with `check_quorum`. Otherwise a leader without a
    /// majority can keep its followers from electing another.
    pub pre_vote: bool,
    /// If true, a leader steps down when it has not heard from a majority for an election timeout
    /// (dissertation, section 6.2).
    pub check_quorum: bool,
}

impl Config {
    /// Returns how many leading values, with the given `sizes` in bytes, fit into one message of
    /// `max_bytes`. The result is at most `most`. The first value fits whatever its size.
    pub(super) fn count_that_fit(&self, most: usize, sizes: impl Iterator<Item = usize>) -> usize {
        let sums = sizes.scan(0_usize, |sum, size| {
            *sum = sum.saturating_add(size);
            Some(*sum)
        });
        let fits = |(place, sum): &(usize, usize)| *place == 0 || *sum <= self.max_bytes;
        sums.enumerate().take(most).take_while(fits).count()
    }

    /// Returns the configuration for the plain algorithm of Figure 2, with all optimizations off.
    /// One message may still carry up to 1,024 entries or 1 MiB.
    pub fn figure_2(members: Members) -> Self {
        Self {
            members,
            no_op: false,
            max_entries: 1024,
            max_bytes: 1 << 20,
            window: 1,
            fast_backtracking: false,
            eager_commit: false,
            pre_vote: false,
            check_quorum: false,
        }
    }

    /// Returns the configuration for production use: no-op entries, pipelining, fast backtracking,
    /// eager commit, pre-vote and the quorum check are all on.
    pub fn recommended(members: Members) -> Self {
        Self {
            no_op: true,
            window: 256,
            fast_backtracking: true,
            eager_commit: true,
            pre_vote: true,
            check_quorum: true,
            ..Self::figure_2(members)
        }
    }
}
