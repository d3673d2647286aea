//! What a node's memory and its messages claim about the other nodes.
//!
//! The model's leaders and learners have no state: they read all messages ever sent. So a step
//! starts in a model state that makes the node's claims true, with as few messages as possible. The
//! claims of the next state, and of each message that the node sends, must be true afterwards.

use bisim::paxos::multi_paxos::{Accept, Ballot, Entry, Log, Message, Role, Suffix};
use bisim::protocol::NodeId;
use bisim_models::paxos::multi_paxos::{Message as Sent, MultiPaxos, Vote};

use super::Server;
use crate::cluster::small;
use crate::shared::consensus::snapshots::{Extended, whole};

/// A claim about the messages of the model. Slots count from 0, as in the model.
#[derive(Debug)]
pub(super) enum Fact {
    /// The message was sent.
    Sent(Sent),
    /// A quorum has voted for the value in one ballot, which is at most `by`.
    Chosen { slot: u8, val: u8, by: u8 },
    /// The acceptor has voted for the value in this ballot, unless a ballot up to it has chosen the
    /// value.
    Holds { acc: u8, bal: u8, slot: u8, val: u8 },
    /// Acceptor `acc` has promised `bal`, and has reported `votes` for the slots from `from` on.
    Promised { acc: u8, bal: u8, from: u8, votes: Vec<Vote> },
    /// A quorum has promised `bal`, and has reported no vote in slot `from` or later.
    Free { bal: u8, from: u8 },
    /// Ballot `bal` has no proposal in slot `from` or later.
    Unproposed { bal: u8, from: u8 },
}

impl Fact {
    pub(super) fn is_true(&self, model: &MultiPaxos, state: &Extended<MultiPaxos>) -> bool {
        let messages = || state.base.msgs.iter();
        let acceptors = || model.constants.acceptors();
        match *self {
            Self::Sent(ref message) => state.base.msgs.contains(message),
            Self::Chosen { slot, val, by } => (0..=by).any(|bal| {
                let votes = acceptors().map(|acc| Sent::TwoB { acc, bal, slot, val });
                votes.filter(|vote| state.base.msgs.contains(vote)).count() >= model.quorums[1]
            }),
            Self::Holds { acc, bal, slot, val } => {
                state.base.msgs.contains(&Sent::TwoB { acc, bal, slot, val })
                    || Self::Chosen { slot, val, by: bal }.is_true(model, state)
            }
            Self::Promised { acc, bal, from, ref votes } => {
                let rest = || (usize::from(from)..model.slots.into()).enumerate();
                let says = |all: &[Vote]| {
                    rest().all(|(place, slot)| all[slot] == votes.get(place).copied().flatten())
                };
                let is_it = |message: &Sent| matches!(message,
                    Sent::OneB { acc: a, bal: b, votes } if (*a, *b) == (acc, bal) && says(votes));
                let hides = |&(a, b, length): &(u8, u8, u8)| (a, b) == (acc, bal) && length > from;
                messages().any(is_it) && !state.reports.iter().any(hides)
            }
            Self::Free { bal, from } => {
                let promised = |acc| Self::Promised { acc, bal, from, votes: Vec::new() };
                acceptors().filter(|acc| promised(*acc).is_true(model, state)).count()
                    >= model.quorums[0]
            }
            Self::Unproposed { bal, from } => !messages().any(|message| {
                matches!(*message, Sent::TwoA { bal: b, slot, .. } if b == bal && slot >= from)
            }),
        }
    }

    /// Adds the messages that make the fact true. `Chosen` adds none: the test case sets those up.
    pub(super) fn assume(&self, model: &MultiPaxos, state: &mut Extended<MultiPaxos>) {
        match *self {
            Self::Sent(ref message) => _ = state.base.msgs.insert(message.clone()),
            Self::Holds { acc, bal, slot, val } if !self.is_true(model, state) => {
                state.base.msgs.insert(Sent::TwoB { acc, bal, slot, val });
            }
            // The votes before `from` are unknown. Report a snapshot, so that no quorum uses them.
            Self::Promised { acc, bal, from, ref votes } => {
                let mut votes = [&vec![None; from.into()], &votes[..]].concat();
                votes.resize(model.slots.into(), None);
                state.base.msgs.insert(Sent::OneB { acc, bal, votes });
                state.reports.insert((acc, bal, from));
            }
            Self::Free { bal, from } => (0..small(model.quorums[0])).for_each(|acc| {
                Self::Promised { acc, bal, from, votes: Vec::new() }.assume(model, state);
            }),
            Self::Chosen { .. } | Self::Holds { .. } | Self::Unproposed { .. } => {}
        }
    }
}

/// Returns the length of the prefix of an uncompacted `log` that is known to be chosen: the decided
/// slots, and all slots before the first vote of the log's last ballot.
pub(super) fn known(log: &[Entry<u64>], decided: u64) -> u64 {
    let older = log.iter().filter(|vote| Some(vote.term) < log.last().map(|last| last.term));
    decided.max(older.count() as u64)
}

/// Returns the slot, the ballot and the value of each entry. The first entry is in slot `after`.
pub(super) fn slots(after: u64, entries: &[Entry<u64>]) -> impl Iterator<Item = (u8, u8, u8)> {
    entries.iter().zip(small(after)..).map(|(of, slot)| (slot, small(of.term.0), small(of.command)))
}

/// Returns the claims that the first `last` slots of `log` are chosen, in ballots up to `ballot`.
fn chosen(log: &[Entry<u64>], last: u64, ballot: Ballot) -> impl Iterator<Item = Fact> {
    let by = small(ballot.0);
    slots(0, log).take(last as usize).map(move |(slot, _, val)| Fact::Chosen { slot, val, by })
}

/// Returns the claim that the leader of `ballot` has sent its 1a message.
fn begun(ballot: Ballot) -> Fact {
    Fact::Sent(Sent::OneA { bal: small(ballot.0) })
}

fn proposed(after: u64, entries: &[Entry<u64>]) -> impl Iterator<Item = Fact> {
    slots(after, entries).map(|(slot, bal, val)| Fact::Sent(Sent::TwoA { bal, slot, val }))
}

fn holds(acc: u8, ballot: Ballot, log: &[Entry<u64>], last: u64) -> impl Iterator<Item = Fact> {
    let holds = move |(slot, _, val)| Fact::Holds { acc, bal: small(ballot.0), slot, val };
    slots(0, log).take(last as usize).map(holds)
}

/// Returns the claims that the slots in `prefix`'s snapshot are chosen, in ballots up to `ballot`.
fn included(prefix: &Suffix<u64>, ballot: Ballot) -> impl Iterator<Item = Fact> {
    let by = small(ballot.0);
    let pairs = prefix.snapshot.iter().flat_map(|snapshot| snapshot.state.as_chunks().0);
    pairs.zip(0..).map(move |(&[_, command], slot)| Fact::Chosen { slot, val: small(command), by })
}

fn promised(acc: u8, ballot: Ballot, suffix: &Suffix<u64>) -> impl Iterator<Item = Fact> {
    let votes = slots(0, &suffix.entries).map(|(_, bal, val)| Some((bal, val))).collect();
    let (bal, from) = (small(ballot.0), small(suffix.after.0));
    included(suffix, ballot).chain([Fact::Promised { acc, bal, from, votes }])
}

/// Returns the facts that a node's memory, `server`, and its durable log, `disk`, imply.
pub(super) fn of_node(me: NodeId, server: &Server, disk: &Log<u64>) -> Vec<Fact> {
    let (ballot, memory) = (server.durable.hard, &server.durable.log);
    let (acc, bal, log, stored) = (small(me.0), small(ballot.0), whole(memory), whole(disk));
    let (log, stored) = (log.entries(), stored.entries());
    let mut facts: Vec<_> = chosen(log, known(log, server.decided.0), ballot).collect();
    facts.extend(chosen(stored, known(stored, disk.discarded().0), ballot));
    for log in [memory, disk] {
        facts.extend(proposed(log.discarded().0, log.entries()));
    }
    let votes = slots(disk.discarded().0, disk.entries());
    facts.extend(votes.map(|(slot, bal, val)| Fact::Sent(Sent::TwoB { acc, bal, slot, val })));
    let peers = (0..).zip(&server.peers);
    match server.role {
        Role::Follower(_) => {}
        Role::Candidate => {
            facts.extend([begun(ballot), Fact::Unproposed { bal, from: 0 }]);
            let promises = peers.filter_map(|(acc, peer)| Some((acc, peer.promise.as_ref()?)));
            facts.extend(promises.flat_map(|(acc, votes)| promised(acc, ballot, votes)));
        }
        Role::Leader => {
            facts.push(begun(ballot));
            facts.push(Fact::Free { bal, from: small(server.opened.previous().0) });
            facts.push(Fact::Unproposed { bal, from: small(log.len()) });
            let others = peers.filter(|(other, _)| *other != acc);
            facts.extend(others.flat_map(|(acc, peer)| holds(acc, ballot, log, peer.accepted.0)));
        }
    }
    facts
}

/// Returns the facts that `message` implies. `log` holds the known values of the message's ballot.
pub(super) fn of_message(from: NodeId, message: &Message<u64>, log: &[Entry<u64>]) -> Vec<Fact> {
    match message {
        Message::Prepare(ballot, _) => vec![begun(*ballot)],
        Message::Promise(ballot, votes) => promised(small(from.0), *ballot, votes).collect(),
        Message::Accept(Accept { ballot, opened, decided, after, entries, snapshot }) => {
            let free = Fact::Free { bal: small(ballot.0), from: small(opened.previous().0) };
            let of_ballot = |of: &Entry<u64>| Entry { term: *ballot, command: of.command };
            let entries: Vec<_> = entries.iter().map(of_ballot).collect();
            let prefix = snapshot.iter().flat_map(|prefix| included(prefix, *ballot));
            let facts =
                proposed(after.0, &entries).chain(prefix).chain(chosen(log, decided.0, *ballot));
            facts.chain([free, begun(*ballot)]).collect()
        }
        Message::Accepted(ballot, last) => holds(small(from.0), *ballot, log, last.0).collect(),
        Message::Decided(ballot, decided) => chosen(log, decided.0, *ballot).collect(),
        Message::Behind(..) | Message::Refused(_) => Vec::new(),
    }
}
