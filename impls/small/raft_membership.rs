//! Raft in which servers join and leave, one at a time.
//!
//! This is `raft.rs` with chapter 4 of "Consensus: Bridging Theory and Practice" (Ongaro, 2014) and
//! his correction of 2015. Sections 4.x and 6.2 are in that dissertation. Sections 5.x and the
//! figures are in the Raft paper. A [`Node`] has no socket, disk or clock. You call it:
//!
//! | when | call |
//! |---|---|
//! | the process starts | [`Node::new`], with the [`Durable`] that you saved last |
//! | a message arrives | [`Node::receive`] |
//! | the election timer fires, say after a random 150 to 300 ms | [`Node::timeout`] |
//! | that timer has run for its shortest duration, here 150 ms | [`Node::miss_leader`] |
//! | a much shorter period ends, say every 50 ms | [`Node::heartbeat`] |
//! | a client has a command | [`Node::propose`] |
//! | an operator changes the members | [`Node::add_voter`], [`Node::remove_voter`] |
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
//! Keep a removed server running until its removal is committed. **Never reuse its id with an empty
//! disk**: a server that has missed the removal would count its vote.
//!
//! Left out: snapshots, joint consensus, transfer of leadership, reads, pre-vote, and sessions for
//! clients that retry. [`Node::voters`] searches the log at each call, so cache it for a long log.

use std::collections::{BTreeMap, BTreeSet};

/// The number of a server. Each new server needs one that the cluster has never used.
pub type Id = usize;
/// A period with at most one leader. Each election starts a new term.
pub type Term = u64;
/// A position in a log. The first entry has index 1.
pub type Index = usize;

/// The most entries in one message, and so in one round trip. Raise it for more throughput. It is
/// also the most committed entries that a server may lack when it becomes a voter.
pub const MAX_ENTRIES: usize = 2;

/// An entry of the log, with the term of the leader that appended it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Entry<C> {
    pub term: Term,
    pub content: Content<C>,
}

/// The content of an entry. A state machine applies only the commands.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Content<C> {
    Command(C),
    /// A configuration: the servers that count in a majority. It is never empty.
    Voters(BTreeSet<Id>),
    /// The first entry of a leader, so that it commits in its term without waiting for a client.
    Blank,
}

/// The reason why a server has appended nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    NotLeader,
    /// The leader has not yet committed an entry of its term. Try again soon.
    NewLeader,
    /// The last change is not yet committed. Try again soon.
    ChangePending,
    /// The new server is silent, or lacks more than [`MAX_ENTRIES`] committed entries. Try again
    /// after a heartbeat.
    CatchingUp,
    AlreadyVoter,
    NotVoter,
    /// A cluster without voters could never commit again.
    LastVoter,
}

/// The state that must survive a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Durable<C> {
    /// The voters until the log names others. The set is empty on a server that joins later.
    pub founders: BTreeSet<Id>,
    /// The latest term that this server has seen.
    pub term: Term,
    /// The candidate that has this server's vote in that term.
    pub voted_for: Option<Id>,
    pub log: Vec<Entry<C>>,
}

impl<C> Durable<C> {
    /// Returns the first state of a founder of the cluster. All founders must get the same set.
    pub fn founder(founders: BTreeSet<Id>) -> Self {
        Self { founders, term: 0, voted_for: None, log: Vec::new() }
    }

    /// Returns the first state of any other server. It waits until a leader writes to it.
    pub fn joiner() -> Self {
        Self::founder(BTreeSet::new())
    }
}

/// The part that a server plays in its term. A leader's followers are the other voters, and the
/// servers that are catching up.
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
    /// Whether the follower has responded since the leader's election timer last fired.
    pub has_responded: bool,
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
    pub durable: Durable<C>,
    pub role: Role,
    /// The entries up to this index are final. A restarted server learns it again from a leader.
    pub commit_index: Index,
    /// Whether a leader has written to this server within the shortest election timeout.
    pub hears_leader: bool,
}

impl<C: Clone> Node<C> {
    /// Starts or restarts a server. The first time, pass a founder's or a joiner's [`Durable`].
    pub fn new(id: Id, durable: Durable<C>) -> Self {
        Self { id, durable, role: Role::Follower, commit_index: 0, hears_leader: false }
    }

    /// Returns the latest configuration. It counts as soon as it is in the log. If a later leader
    /// overwrites it, the one before counts again (4.1).
    pub fn voters(&self) -> &BTreeSet<Id> {
        last_voters(&self.durable.log).unwrap_or(&self.durable.founders)
    }

    /// Returns the entries to apply. All servers return the same entries in the same order.
    pub fn committed(&self) -> &[Entry<C>] {
        &self.durable.log[..self.commit_index]
    }

    /// Lets this server respond to candidates again (4.2.3).
    pub fn miss_leader(&mut self) {
        self.hears_leader = false;
    }

    /// Starts an election in a new term, unless this server leads or is outside the cluster (5.2).
    pub fn timeout(&mut self) -> Output<C> {
        self.miss_leader();
        if self.leads() || self.is_outside() {
            self.check_quorum();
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
        let Role::Leader { followers } = &self.role else { return silence() };
        let messages = followers.keys().filter_map(|&to| self.send_entries(to)).collect();
        Output { messages, reset_timer: false }
    }

    /// Appends a command (5.3). A later leader may still overwrite the command, until it appears in
    /// [`Node::committed`]. The same holds for a change of members.
    pub fn propose(&mut self, command: C) -> Result<Output<C>, Refusal> {
        require(self.leads(), Refusal::NotLeader)?;
        Ok(self.push(Content::Command(command)))
    }

    /// Appends a configuration with one more server, once that server has caught up (4.2.1). The
    /// first call only makes it a follower that does not count, so repeat the call. The leader
    /// writes to such a follower until it appends a configuration, or steps down. The server
    /// catches up only while fewer than [`MAX_ENTRIES`] commands arrive in each round trip.
    ///
    /// Repeat the call at each heartbeat, on whichever server leads. A new server that holds a
    /// pending configuration campaigns while no leader writes to it, and its next response then
    /// deposes the leader. With slower calls, that can happen at each try. You can also stop that
    /// server and add an empty disk under a new id, or extend this file with pre-vote (9.6).
    pub fn add_voter(&mut self, id: Id) -> Result<Output<C>, Refusal> {
        let mut voters = self.voters_to_change()?;
        require(voters.insert(id), Refusal::AlreadyVoter)?;
        let Role::Leader { followers } = &mut self.role else { return Err(Refusal::NotLeader) };
        let next_index = self.durable.log.len() + 1;
        let unknown = Progress { next_index, match_index: 0, has_responded: false };
        let progress = followers.entry(id).or_insert(unknown);
        // The next majority may need this server, even to undo the change. But a lone voter commits
        // at once, so under a steady load no other server ever has all committed entries.
        let lag = self.commit_index.saturating_sub(progress.match_index);
        let has_caught_up = progress.has_responded && lag <= MAX_ENTRIES;
        require(has_caught_up, Refusal::CatchingUp)?;
        Ok(self.change(voters))
    }

    /// Appends a configuration without a server. If that is the leader, it leads until the change
    /// is committed (4.2.2). Commits stop unless a majority of the remaining voters is running.
    pub fn remove_voter(&mut self, id: Id) -> Result<Output<C>, Refusal> {
        let mut voters = self.voters_to_change()?;
        require(voters.remove(&id), Refusal::NotVoter)?;
        require(!voters.is_empty(), Refusal::LastVoter)?;
        Ok(self.change(voters))
    }

    /// Handles a message from another server.
    pub fn receive(&mut self, Message { from, term, body, .. }: Message<C>) -> Output<C> {
        // A removed server may never learn of its removal, and campaign for ever. So ignore a
        // candidate, and its term, while there is a leader (4.2.3). Do not ask whether the sender
        // is a voter, because this server's configuration may be out of date (4.1).
        if matches!(body, Body::RequestVote { .. }) && (self.hears_leader || self.leads()) {
            return silence();
        }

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
                self.durable.voted_for.get_or_insert(from); // No rival needs a vote in this term.
                self.hears_leader = true;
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

    /// Returns the voters, if it is safe to add or remove one. Each majority of the new set then
    /// shares a server with each majority that can still elect a leader or commit an entry.
    fn voters_to_change(&self) -> Result<BTreeSet<Id>, Refusal> {
        require(self.leads(), Refusal::NotLeader)?;
        // An earlier leader may have begun a change that this one lacks. Once a majority has an
        // entry of this term, that majority refuses to vote for the other change's log (2015).
        require(self.term_at(self.commit_index) == self.durable.term, Refusal::NewLeader)?;
        // Until the last change is committed, the voters before it can still elect a leader (4.1).
        require(!self.is_changing(), Refusal::ChangePending)?;
        Ok(self.voters().clone())
    }

    /// Appends a configuration to a leader's log. The leader stops writing to other servers (4.1).
    fn change(&mut self, voters: BTreeSet<Id>) -> Output<C> {
        if let Role::Leader { followers } = &mut self.role {
            followers.retain(|id, _| voters.contains(id));
        }
        self.push(Content::Voters(voters))
    }

    /// Appends an entry to a leader's log, and sends it.
    fn push(&mut self, content: Content<C>) -> Output<C> {
        self.durable.log.push(Entry { term: self.durable.term, content });
        self.advance_commit_index(); // A single voter is its own majority.
        self.heartbeat()
    }

    /// Makes a leader step down unless a majority has responded since the last call (6.2). It could
    /// otherwise block elections for ever, because it and its followers ignore candidates.
    fn check_quorum(&mut self) {
        let voters = self.voters().clone();
        let Role::Leader { followers } = &mut self.role else { return };
        if is_majority(&voters, |id| id == self.id || followers[&id].has_responded) {
            followers.values_mut().for_each(|progress| progress.has_responded = false);
        } else {
            self.role = Role::Follower;
        }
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
        let voters = self.voters().clone();
        let Role::Candidate { votes } = &mut self.role else { return Vec::new() };
        votes.insert(voter);
        if !is_majority(&voters, |id| votes.contains(&id)) {
            return Vec::new();
        }
        // The election timer may fire before any follower can respond, so the first check passes.
        let next_index = self.durable.log.len() + 1;
        let progress = Progress { next_index, match_index: 0, has_responded: true };
        self.role = Role::Leader { followers: self.others().map(|id| (id, progress)).collect() };
        self.push(Content::Blank).messages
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
        progress.has_responded = true;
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
        // Only voters count: no server that is catching up, and no leader that is leaving (4.2).
        let mut indices: Vec<Index> = self.others().map(|id| followers[&id].match_index).collect();
        if self.voters().contains(&self.id) {
            indices.push(self.durable.log.len());
        }
        indices.sort_unstable();
        let index = indices[(indices.len() - 1) / 2]; // The voters from here on are a majority.
        let is_own_term = self.term_at(index) == self.durable.term;
        if index > self.commit_index && is_own_term {
            self.commit_index = index;
        }
        // A leader steps down once its own removal is committed (4.2.2).
        if self.is_outside() {
            self.role = Role::Follower;
        }
    }

    fn leads(&self) -> bool {
        matches!(self.role, Role::Leader { .. })
    }

    /// Returns whether the log has a configuration that is not known to be committed.
    fn is_changing(&self) -> bool {
        last_voters(&self.durable.log[self.commit_index..]).is_some()
    }

    /// Returns whether the cluster can do without this server. Until its removal is committed, a
    /// server may be the only one that can win an election (4.2.2).
    fn is_outside(&self) -> bool {
        !self.voters().contains(&self.id) && !self.is_changing()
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
        self.voters().iter().copied().filter(|&id| id != self.id)
    }

    fn message(&self, to: Id, body: Body<C>) -> Message<C> {
        Message { from: self.id, to, term: self.durable.term, body }
    }
}

/// Returns whether `includes` holds for a majority of the voters. No other server counts (4.2.2).
fn is_majority(voters: &BTreeSet<Id>, includes: impl Fn(Id) -> bool) -> bool {
    voters.iter().filter(|&&id| includes(id)).count() > voters.len() / 2
}

fn last_voters<C>(log: &[Entry<C>]) -> Option<&BTreeSet<Id>> {
    log.iter().rev().find_map(|entry| match &entry.content {
        Content::Voters(voters) => Some(voters),
        Content::Command(_) | Content::Blank => None,
    })
}

fn require(condition: bool, refusal: Refusal) -> Result<(), Refusal> {
    if condition { Ok(()) } else { Err(refusal) }
}

fn silence<C>() -> Output<C> {
    Output { messages: Vec::new(), reset_timer: false }
}

/// An example: server 0 founds a cluster, commits a command, adds server 1, and leaves.
pub fn main() {
    /// Delivers messages until none is left. A real caller would also save `durable`.
    fn deliver(nodes: &mut [Node<&str>], Output { mut messages, .. }: Output<&'static str>) {
        while let Some(message) = messages.pop() {
            messages.extend(nodes[message.to].receive(message).messages);
        }
    }
    let mut nodes = [Node::new(0, Durable::founder([0].into())), Node::new(1, Durable::joiner())];

    let election = nodes[0].timeout();
    deliver(&mut nodes, election);
    let proposal = nodes[0].propose("x = 1").expect("server 0 is the leader");
    deliver(&mut nodes, proposal);

    assert_eq!(nodes[0].add_voter(1).err(), Some(Refusal::CatchingUp));
    let heartbeat = nodes[0].heartbeat(); // It starts to copy the log to server 1.
    deliver(&mut nodes, heartbeat);
    let addition = nodes[0].add_voter(1).expect("server 1 has caught up");
    assert_eq!(nodes[0].remove_voter(0).err(), Some(Refusal::ChangePending));
    deliver(&mut nodes, addition);

    let removal = nodes[0].remove_voter(0).expect("the addition is committed");
    deliver(&mut nodes, removal);
    let election = nodes[1].timeout();
    deliver(&mut nodes, election);

    assert!(nodes[1].leads() && !nodes[0].leads());
    let contents: Vec<_> = nodes[1].committed().iter().map(|entry| &entry.content).collect();
    println!("server 1 has committed {contents:?}");
}
