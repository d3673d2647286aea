//! Raft: servers agree on a log of commands. They always agree, but progress needs a majority.
//!
//! This is Figure 2 of "In Search of an Understandable Consensus Algorithm" (Ongaro and Ousterhout,
//! 2014), with its names and section numbers. A [`Node`] has no socket, disk or clock. You call it:
//!
//! | when | call |
//! |---|---|
//! | the process starts | [`Node::new`], with the [`Durable`] that you saved last |
//! | a message arrives | [`Node::receive`] |
//! | the election timer fires, say after a random 150 to 300 ms | [`Node::timeout`] |
//! | a much shorter period ends, say every 50 ms | [`Node::heartbeat`] |
//! | a client has a command | [`Node::propose`] |
//!
//! After each call, **first save `durable`** if it has changed. Only then send the messages of the
//! [`Output`], and apply the new entries of [`Node::committed`]. The network may lose, duplicate
//! and reorder messages, but it must not forge them.
//!
//! You need not compare or rewrite the whole log. Search backwards from the end of the saved log
//! for an index at which both logs have the same term. They are equal up to there (5.3), so replace
//! only the later entries. Save `term` and `voted_for` in the same atomic write.
//!
//! A rejection names no index, so a burst of stale ones can make a new leader resend its whole log.
//!
//! Left out: snapshots, membership changes, reads, pre-vote, and sessions for clients that retry.
//! A new leader appends no entry by itself, so it commits older entries only with its first
//! command. The full version is `bisim::raft`.

use std::collections::{BTreeMap, BTreeSet};

/// The number of a server, from 0.
pub type Id = usize;
/// A period with at most one leader. Each election starts a new term.
pub type Term = u64;
/// A position in a log. The first entry has index 1.
pub type Index = usize;

/// The most entries in one message, and so in one round trip. Raise it for more throughput.
pub const MAX_ENTRIES: usize = 2;

/// A command, with the term of the leader that appended it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Entry<C> {
    pub term: Term,
    pub command: C,
}

/// The state that must survive a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Durable<C> {
    /// The latest term that this server has seen.
    pub term: Term,
    /// The candidate that has this server's vote in that term.
    pub voted_for: Option<Id>,
    pub log: Vec<Entry<C>>,
}

impl<C> Default for Durable<C> {
    fn default() -> Self {
        Self { term: 0, voted_for: None, log: Vec::new() }
    }
}

/// The part that a server plays in its term.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    Follower,
    Candidate { votes: BTreeSet<Id> },
    Leader { followers: BTreeMap<Id, Progress> },
}

/// A leader's knowledge of one follower's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Progress {
    /// The next entry to send. This is a guess, and always above `match_index`.
    pub next_index: Index,
    /// The follower's log is known to equal the leader's up to this index.
    pub match_index: Index,
}

/// A request or a response, with the term of its sender.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Message<C> {
    pub from: Id,
    pub to: Id,
    pub term: Term,
    pub body: Body<C>,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Body<C> {
    /// A candidate asks for a vote, and names the last entry of its log.
    RequestVote { last_term: Term, last_index: Index },
    /// A server grants or refuses its vote.
    Vote { granted: bool },
    /// A leader sends its commit index, and the entries that follow the one at `prev_index`.
    AppendEntries { prev_index: Index, prev_term: Term, entries: Vec<Entry<C>>, commit: Index },
    /// A follower reports how far its log now equals the leader's. `None` rejects the request.
    Appended { match_index: Option<Index> },
}

/// The caller's work after it has saved `durable`.
#[must_use]
#[derive(Debug)]
pub struct Output<C> {
    /// The messages to send.
    pub messages: Vec<Message<C>>,
    /// Whether to restart the election timer, with a new random duration.
    pub reset_timer: bool,
}

/// One server, for commands of type `C`. Read its fields, but leave the changes to its methods.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node<C> {
    pub id: Id,
    /// The number of servers, including this one.
    pub servers: usize,
    pub durable: Durable<C>,
    pub role: Role,
    /// The entries up to this index are final. A restarted server learns it again from a leader.
    pub commit_index: Index,
}

impl<C: Clone> Node<C> {
    /// Starts or restarts a server. The first time, pass `Durable::default()`.
    pub fn new(id: Id, servers: usize, durable: Durable<C>) -> Self {
        assert!(id < servers, "the ids of {servers} servers are below {servers}, but one is {id}");
        Self { id, servers, durable, role: Role::Follower, commit_index: 0 }
    }

    /// Returns the entries to apply. All servers return the same entries in the same order.
    pub fn committed(&self) -> &[Entry<C>] {
        &self.durable.log[..self.commit_index]
    }

    /// Starts an election in a new term, unless this server is the leader (5.2).
    pub fn timeout(&mut self) -> Output<C> {
        if matches!(self.role, Role::Leader { .. }) {
            return Output { messages: Vec::new(), reset_timer: true };
        }
        self.durable.term += 1;
        self.durable.voted_for = Some(self.id);
        self.role = Role::Candidate { votes: BTreeSet::new() };

        let (last_term, last_index) = self.last_entry();
        let request = Body::RequestVote { last_term, last_index };
        let mut messages = self.count_vote(self.id);
        messages.extend(self.others().map(|to| self.message(to, request.clone())));
        Output { messages, reset_timer: true }
    }

    /// Lets a leader write to each follower. This prevents elections, and repeats lost entries.
    pub fn heartbeat(&self) -> Output<C> {
        let messages = self.others().filter_map(|to| self.send_entries(to)).collect();
        Output { messages, reset_timer: false }
    }

    /// Appends a command, or returns `None` if this server is not the leader (5.3). A later leader
    /// may still overwrite the command, until it appears in [`Node::committed`].
    pub fn propose(&mut self, command: C) -> Option<Output<C>> {
        let Role::Leader { .. } = self.role else { return None };
        self.durable.log.push(Entry { term: self.durable.term, command });
        self.advance_commit_index(); // A single server is its own majority.
        Some(self.heartbeat())
    }

    /// Handles a message from another server.
    pub fn receive(&mut self, Message { from, term, body, .. }: Message<C>) -> Output<C> {
        // A later term ends this server's candidacy or leadership (5.1).
        if term > self.durable.term {
            self.durable.term = term;
            self.durable.voted_for = None;
            self.role = Role::Follower;
        }

        // Refuse a request of an earlier term, so that its sender learns ours. Ignore a response.
        let is_current = term == self.durable.term;
        let mut reset_timer = false;
        let messages = match body {
            Body::RequestVote { last_term, last_index } => {
                let granted = is_current && self.vote(from, last_term, last_index);
                reset_timer = granted;
                vec![self.message(from, Body::Vote { granted })]
            }
            Body::AppendEntries { prev_index, prev_term, entries, commit } if is_current => {
                self.role = Role::Follower; // A candidate has lost to the sender.
                reset_timer = true;
                // Two logs that share an entry are equal up to it. This test keeps that true (5.3).
                let has_prev = self.term_at(prev_index) == prev_term;
                let match_index = has_prev.then(|| self.append(prev_index, entries, commit));
                vec![self.message(from, Body::Appended { match_index })]
            }
            Body::AppendEntries { .. } => {
                vec![self.message(from, Body::Appended { match_index: None })]
            }
            Body::Vote { granted: true } if is_current => self.count_vote(from),
            Body::Appended { match_index } if is_current => self.track(from, match_index),
            Body::Vote { .. } | Body::Appended { .. } => Vec::new(),
        };
        Output { messages, reset_timer }
    }

    /// Decides whether to vote. Two majorities share a server, so one vote in a term allows one
    /// leader (5.2). The comparison of logs protects an entry that a majority has stored during the
    /// entry's own term: by induction over the later terms, each of their leaders has it (5.4.3).
    fn vote(&mut self, candidate: Id, last_term: Term, last_index: Index) -> bool {
        let is_free = self.durable.voted_for.is_none_or(|id| id == candidate);
        let is_up_to_date = (last_term, last_index) >= self.last_entry();
        let granted = is_free && is_up_to_date;
        if granted {
            self.durable.voted_for = Some(candidate);
        }
        granted
    }

    /// Counts a vote, in a set because it may arrive twice. A majority makes a leader (5.2).
    fn count_vote(&mut self, voter: Id) -> Vec<Message<C>> {
        let Role::Candidate { votes } = &mut self.role else { return Vec::new() };
        votes.insert(voter);
        if !is_majority(votes.len(), self.servers) {
            return Vec::new();
        }
        let progress = Progress { next_index: self.durable.log.len() + 1, match_index: 0 };
        self.role = Role::Leader { followers: self.others().map(|id| (id, progress)).collect() };
        self.heartbeat().messages
    }

    /// Builds a request with the entries that a follower seems to lack. Only a leader does (5.3).
    fn send_entries(&self, to: Id) -> Option<Message<C>> {
        let Role::Leader { followers } = &self.role else { return None };
        let prev_index = followers[&to].next_index - 1;
        let prev_term = self.term_at(prev_index);
        let entries = self.durable.log.iter().skip(prev_index).take(MAX_ENTRIES).cloned().collect();
        let commit = self.commit_index;
        Some(self.message(to, Body::AppendEntries { prev_index, prev_term, entries, commit }))
    }

    /// Stores a leader's entries, and returns how far the two logs are now known to be equal (5.3).
    fn append(&mut self, prev_index: Index, entries: Vec<Entry<C>>, commit: Index) -> Index {
        let match_index = prev_index + entries.len();
        for (index, entry) in (prev_index + 1..).zip(entries) {
            // Truncate only at a conflict. A delayed request must not remove acknowledged entries.
            if self.term_at(index) != entry.term {
                self.durable.log.truncate(index - 1);
                self.durable.log.push(entry);
            }
        }
        // Later entries may be left over from another leader, so neither commit nor report them.
        self.commit_index = self.commit_index.max(commit.min(match_index));
        match_index
    }

    /// Records a follower's response. After a rejection, the leader tries an earlier entry (5.3).
    fn track(&mut self, follower: Id, match_index: Option<Index>) -> Vec<Message<C>> {
        let Role::Leader { followers } = &mut self.role else { return Vec::new() };
        let Some(progress) = followers.get_mut(&follower) else { return Vec::new() };
        let old_next = progress.next_index;
        // The response may be old or a duplicate, so it must not undo what the leader knows.
        if let Some(index) = match_index {
            progress.match_index = progress.match_index.max(index);
            progress.next_index = progress.match_index + 1;
        } else {
            // Doubling the distance from the log's end finds a distant follower in few round trips.
            let step = (self.durable.log.len() + 1 - old_next).max(1);
            progress.next_index = old_next.saturating_sub(step).max(progress.match_index + 1);
        }
        // Send more only after a change. Otherwise one duplicate would double all later requests.
        let next = progress.next_index;
        let has_more = next != old_next && next <= self.durable.log.len();
        self.advance_commit_index();
        if has_more { self.send_entries(follower).into_iter().collect() } else { Vec::new() }
    }

    /// Commits the log up to the last entry that a majority has, if it is of the leader's own term.
    /// An entry of an earlier term can be overwritten even if a majority has it (5.4.2, Figure 8).
    fn advance_commit_index(&mut self) {
        let Role::Leader { followers } = &self.role else { return };
        let mut indices: Vec<Index> = followers.values().map(|it| it.match_index).collect();
        indices.push(self.durable.log.len());
        indices.sort_unstable();
        let index = indices[(self.servers - 1) / 2]; // The servers from here on are a majority.
        let is_own_term = self.term_at(index) == self.durable.term;
        if index > self.commit_index && is_own_term {
            self.commit_index = index;
        }
    }

    /// Returns the term of the entry at an index, or 0 if there is none. No entry has term 0.
    fn term_at(&self, index: Index) -> Term {
        let entry = index.checked_sub(1).and_then(|offset| self.durable.log.get(offset));
        entry.map_or(0, |entry| entry.term)
    }

    /// Returns the term and the index of the last entry. A greater pair is a more up-to-date log.
    fn last_entry(&self) -> (Term, Index) {
        (self.term_at(self.durable.log.len()), self.durable.log.len())
    }

    fn others(&self) -> impl Iterator<Item = Id> + '_ {
        (0..self.servers).filter(|&id| id != self.id)
    }

    fn message(&self, to: Id, body: Body<C>) -> Message<C> {
        Message { from: self.id, to, term: self.durable.term, body }
    }
}

fn is_majority(count: usize, servers: usize) -> bool {
    count > servers / 2
}

/// An example: three servers elect a leader and commit a command.
pub fn main() {
    /// Delivers messages until none is left. A real caller would also save `durable`.
    fn deliver(nodes: &mut [Node<&str>], Output { mut messages, .. }: Output<&'static str>) {
        while let Some(message) = messages.pop() {
            messages.extend(nodes[message.to].receive(message).messages);
        }
    }
    let mut nodes = [0, 1, 2].map(|id| Node::new(id, 3, Durable::default()));

    let election = nodes[0].timeout();
    deliver(&mut nodes, election);
    let proposal = nodes[0].propose("x = 1").expect("server 0 is the leader");
    deliver(&mut nodes, proposal);
    let heartbeat = nodes[0].heartbeat(); // It tells the followers the commit index.
    deliver(&mut nodes, heartbeat);

    assert!(nodes.iter().all(|node| node.committed() == [Entry { term: 1, command: "x = 1" }]));
    println!("all servers have committed {:?}", nodes[0].committed());
}
