//! Paxos: nodes agree on one value. They never choose two, but progress needs a majority.
//!
//! This is section 2 of "Paxos Made Simple" (Lamport, 2001). Each [`Node`] is a proposer, an
//! acceptor and a learner. It has no socket, disk or clock. You call it:
//!
//! | when | call |
//! |---|---|
//! | the process starts | [`Node::new`], with the [`Durable`] that you saved last |
//! | a message arrives | [`Node::receive`] |
//! | a client has a value; repeat after random delays until `chosen` is set | [`Node::propose`] |
//!
//! After each call, **first save `durable`** if it has changed. Only then send the returned
//! messages, including those to the node itself. The network may lose, duplicate and reorder
//! messages, but it must not forge them.
//!
//! Left out: a sequence of values, and a leader that keeps proposers from outbidding each other.
//! The full versions are `bisim::paxos` and `bisim::paxos::multi_paxos`.

use std::collections::{BTreeMap, BTreeSet};

/// The number of a node, from 0.
pub type Id = usize;
/// The number of an attempt to choose a value. No attempt has ballot 0.
pub type Ballot = u64;

/// An acceptor's vote for the value that was proposed in a ballot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Vote<V> {
    pub ballot: Ballot,
    pub value: V,
}

/// The state that must survive a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Durable<V> {
    /// The proposer's next ballot must exceed this one, which it has used or seen in a refusal.
    pub last_ballot: Ballot,
    /// The acceptor casts no more votes below this ballot.
    pub promised: Ballot,
    /// The acceptor's vote with the highest ballot.
    pub last_vote: Option<Vote<V>>,
}

impl<V> Default for Durable<V> {
    fn default() -> Self {
        Self { last_ballot: 0, promised: 0, last_vote: None }
    }
}

/// A ballot for which the proposer is collecting promises.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Attempt<V> {
    pub ballot: Ballot,
    /// The value to propose if no acceptor reports a vote.
    pub wanted: V,
    /// The acceptors that have promised, each with its last vote.
    pub promises: BTreeMap<Id, Option<Vote<V>>>,
}

/// A message about a ballot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Message<V> {
    pub from: Id,
    pub to: Id,
    pub ballot: Ballot,
    pub body: Body<V>,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Body<V> {
    /// Phase 1a: a proposer asks for promises.
    Prepare,
    /// Phase 1b: an acceptor promises the ballot, and reports its last vote.
    Promise { last_vote: Option<Vote<V>> },
    /// Phase 2a: a proposer asks for votes.
    Accept { value: V },
    /// Phase 2b: an acceptor tells the learners its vote.
    Accepted { value: V },
    /// An acceptor refuses a request, because it has already promised the ballot of this message.
    Refused,
}

/// One node, for values of type `V`. Read its fields, but leave the changes to its methods.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node<V> {
    pub id: Id,
    /// The number of nodes, including this one.
    pub nodes: usize,
    pub durable: Durable<V>,
    pub attempt: Option<Attempt<V>>,
    /// For each ballot, the acceptors whose votes the learner has received.
    pub voters: BTreeMap<Ballot, BTreeSet<Id>>,
    /// The result. A node that has missed the votes, or has restarted, learns it by proposing.
    pub chosen: Option<V>,
}

impl<V: Clone> Node<V> {
    /// Starts or restarts a node. The first time, pass `Durable::default()`.
    pub fn new(id: Id, nodes: usize, durable: Durable<V>) -> Self {
        assert!(id < nodes, "the ids of {nodes} nodes are below {nodes}, but one is {id}");
        Self { id, nodes, durable, attempt: None, voters: BTreeMap::new(), chosen: None }
    }

    /// Phase 1a: starts a new ballot. The chosen value may be that of another proposer.
    #[must_use]
    pub fn propose(&mut self, wanted: V) -> Vec<Message<V>> {
        // A ballot must never have two proposals, so each node owns every n-th ballot.
        let (id, n) = (self.id as Ballot, self.nodes as Ballot);
        let ballot = (self.durable.last_ballot / n + 1) * n + id;
        self.durable.last_ballot = ballot;
        self.attempt = Some(Attempt { ballot, wanted, promises: BTreeMap::new() });
        self.broadcast(ballot, Body::Prepare)
    }

    /// Handles a message from any node.
    #[must_use]
    pub fn receive(&mut self, Message { from, ballot, body, .. }: Message<V>) -> Vec<Message<V>> {
        match body {
            Body::Prepare if ballot > self.durable.promised => self.promise(from, ballot),
            Body::Accept { value } if ballot >= self.durable.promised => self.vote(ballot, value),
            Body::Prepare | Body::Accept { .. } => {
                vec![self.message(from, self.durable.promised, Body::Refused)]
            }
            Body::Promise { last_vote } => self.collect(from, ballot, last_vote),
            Body::Accepted { value } => {
                self.learn(from, ballot, value);
                Vec::new()
            }
            Body::Refused => {
                self.durable.last_ballot = self.durable.last_ballot.max(ballot);
                Vec::new()
            }
        }
    }

    /// Phase 1b: promises to cast no more votes below a ballot, and reports the last one.
    fn promise(&mut self, proposer: Id, ballot: Ballot) -> Vec<Message<V>> {
        self.durable.promised = ballot;
        let last_vote = self.durable.last_vote.clone();
        vec![self.message(proposer, ballot, Body::Promise { last_vote })]
    }

    /// Phase 2a: proposes once a majority has promised. If a lower ballot chooses, the highest
    /// report is from it or a later one. By induction, all of those have proposed the chosen value.
    fn collect(&mut self, from: Id, ballot: Ballot, last_vote: Option<Vote<V>>) -> Vec<Message<V>> {
        let attempt = self.attempt.as_mut().filter(|attempt| attempt.ballot == ballot);
        let Some(Attempt { wanted, promises, .. }) = attempt else { return Vec::new() };
        promises.insert(from, last_vote);
        if !is_majority(promises.len(), self.nodes) {
            return Vec::new();
        }
        let highest = promises.values().flatten().max_by_key(|vote| vote.ballot);
        let value = highest.map_or(&*wanted, |vote| &vote.value).clone();
        self.attempt = None; // A later promise must not lead to a second proposal.
        self.broadcast(ballot, Body::Accept { value })
    }

    /// Phase 2b: votes for a proposal.
    fn vote(&mut self, ballot: Ballot, value: V) -> Vec<Message<V>> {
        self.durable.promised = ballot; // This acceptor may have missed phase 1.
        self.durable.last_vote = Some(Vote { ballot, value: value.clone() });
        self.broadcast(ballot, Body::Accepted { value })
    }

    /// Counts a vote. A value is chosen when a majority has voted for it in the same ballot.
    fn learn(&mut self, acceptor: Id, ballot: Ballot, value: V) {
        let voters = self.voters.entry(ballot).or_default();
        voters.insert(acceptor);
        if is_majority(voters.len(), self.nodes) {
            self.chosen = Some(value);
        }
    }

    fn broadcast(&self, ballot: Ballot, body: Body<V>) -> Vec<Message<V>> {
        (0..self.nodes).map(|to| self.message(to, ballot, body.clone())).collect()
    }

    fn message(&self, to: Id, ballot: Ballot, body: Body<V>) -> Message<V> {
        Message { from: self.id, to, ballot, body }
    }
}

fn is_majority(count: usize, nodes: usize) -> bool {
    count > nodes / 2
}

/// An example: a second proposer cannot replace the chosen value.
pub fn main() {
    let mut nodes = [0, 1, 2].map(|id| Node::new(id, 3, Durable::default()));
    for (proposer, wanted) in [(0, "red"), (1, "blue")] {
        let mut network = nodes[proposer].propose(wanted);
        while let Some(message) = network.pop() {
            // A real caller would save `durable` before it sends these messages.
            network.extend(nodes[message.to].receive(message));
        }
        assert!(nodes.iter().all(|node| node.chosen == Some("red")));
        println!("node {proposer} wants {wanted}, and learns {:?}", nodes[proposer].chosen);
    }
}
