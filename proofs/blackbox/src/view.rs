//! The visible state of a server.

use std::fmt;

/// The part of a server's state that the tests check: whether it leads, and its log.
///
/// Commands are the numbers that were passed to [`Server::propose`](crate::Server::propose). Use 0
/// for an entry without a command, such as a new leader's no-op.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct View {
    pub(crate) leads: bool,
    /// The current term, which only a Raft server shows.
    pub(crate) term: Option<u64>,
    /// The index and the term of the last entry that a snapshot has replaced, or zeros.
    pub(crate) snapshot: (u64, u64),
    /// The entries after the snapshot. Without `term`, all are committed and have the term 0.
    pub(crate) log: Vec<Entry>,
    /// The commit index as the server gave it. It may lie outside the log.
    commit: u64,
}

/// An entry of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Entry {
    pub(crate) term: u64,
    pub(crate) command: u64,
}

impl View {
    /// Creates the view of a server of any replicated log.
    ///
    /// `leads` is whether the server accepts proposals now; a leaderless protocol passes `true`.
    /// `committed` lists its committed commands in order. The list may shrink, as it does after a
    /// restart. The tests never report that, even without a restart.
    pub fn new(leads: bool, committed: impl IntoIterator<Item = u64>) -> Self {
        let log = committed.into_iter().map(|command| Entry { term: 0, command }).collect();
        Self { leads, term: None, snapshot: (0, 0), log, commit: u64::MAX }
    }

    /// Creates the view of a Raft server. With this view, the tests also check the safety
    /// properties in Figure 3 of the Raft paper.
    ///
    /// `term` is the current term, and `leads` is whether the server is the leader. `log` lists the
    /// term and the command of each entry, committed or not. `commit` is the commit index; the
    /// first entry has index 1.
    ///
    /// Show the log that the server acts on, including entries that it has yet to write to disk.
    /// The disk alone may still hold replaced entries below `commit`, which would break
    /// [`Agreement`](crate::Property::Agreement).
    pub fn raft(
        term: u64,
        leads: bool,
        log: impl IntoIterator<Item = (u64, u64)>,
        commit: u64,
    ) -> Self {
        let log = log.into_iter().map(|(term, command)| Entry { term, command }).collect();
        Self { leads, term: Some(term), snapshot: (0, 0), log, commit }
    }

    /// Declares that a snapshot has replaced the entries up to and including `index`, so the view's
    /// log starts at `index + 1`. `term` is the term of entry `index`, and matters only for Raft.
    #[must_use]
    pub fn after_snapshot(self, index: u64, term: u64) -> Self {
        // Later sums cannot overflow, even if a bug has made the index wrap around.
        Self { snapshot: (index.min(u64::MAX / 2), term), ..self }
    }

    /// Returns the term and the index of the last entry. A greater pair is a more up-to-date log.
    pub(crate) fn last(&self) -> (u64, u64) {
        let (index, term) = self.snapshot;
        (self.log.last().map_or(term, |entry| entry.term), index + self.log.len() as u64)
    }

    /// Returns the index of the last entry that the server has, and knows to be committed.
    pub(crate) fn commit(&self) -> u64 {
        self.commit.clamp(self.snapshot.0, self.last().1)
    }

    /// Returns the entry at `index`, unless it is in the snapshot or beyond the log.
    pub(crate) fn get(&self, index: u64) -> Option<Entry> {
        let offset = index.checked_sub(self.snapshot.0 + 1)?;
        self.log.get(usize::try_from(offset).ok()?).copied()
    }

    /// Returns whether the log has `entry` at `index`, or the snapshot covers that index.
    pub(crate) fn has(&self, index: u64, entry: Entry) -> bool {
        index <= self.snapshot.0 || self.get(index) == Some(entry)
    }

    /// Returns whether the server has become leader, or leader of another term, since `old`.
    pub(crate) fn has_won_since(&self, old: &Self) -> bool {
        self.leads && (!old.leads || old.term != self.term)
    }

    /// Returns the index of the first entry of `old` that this view no longer has.
    pub(crate) fn first_removed(&self, old: &Self) -> Option<u64> {
        let mut entries = (old.snapshot.0 + 1..).zip(&old.log);
        entries.find(|&(index, &entry)| !self.has(index, entry)).map(|(index, _)| index)
    }

    /// Returns the predicate of a sentence about the server, such as "leads term 2, log [..".
    pub(crate) fn describe(&self) -> String {
        /// The number of last entries that are shown.
        const SHOWN: usize = 8;
        let left_out = self.log.len().saturating_sub(SHOWN);
        let hidden = self.snapshot.0 + left_out as u64;
        let mut words: Vec<_> = self.log[left_out..].iter().map(Entry::to_string).collect();
        if hidden > 0 {
            words.insert(0, format!("({hidden} earlier)"));
        }
        let (log, commit) = (words.join(" "), self.commit);
        match (self.term, self.leads) {
            (Some(term), true) => format!("leads term {term}, log [{log}], commit {commit}"),
            (Some(term), false) => format!("is in term {term}, log [{log}], commit {commit}"),
            (None, true) => format!("leads, committed [{log}]"),
            (None, false) => format!("does not lead, committed [{log}]"),
        }
    }
}

/// Writes the command 7 of term 2 as `c7@2`.
impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.command {
            0 => f.write_str("no-op")?,
            command => write!(f, "c{command}")?,
        }
        if self.term == 0 { Ok(()) } else { write!(f, "@{}", self.term) }
    }
}
