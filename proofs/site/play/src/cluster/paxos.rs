//! The picture of Paxos: each acceptor's promise and vote, and its part in every ballot so far.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;

use bisim_small::paxos::{Ballot, Body};
use bisim_small_proofs::cluster::{Algorithm, Event, Played, Run, Value, letter};
use bisim_small_proofs::paxos::{Message, Node, Paxos};
use bisim_small_proofs::{paxos_copies, paxos_mutants};

use super::{Cell, Drawn, DrawnNode, NODES, list};
use crate::game::Game;

paxos_copies!(paxos_mutants);

pub(crate) fn start(bug: Option<&str>) -> Option<Box<dyn Game>> {
    Some(super::start(bug.map_or(Some(Paxos::CODE), paxos_mutant)?))
}

impl Drawn for Paxos {
    const PROPOSE: &'static str = "Propose a value";
    const CELLS: &'static str = "ballots";

    fn node(run: &Run<Self>, node: &Node) -> DrawnNode {
        let vote = node.durable.last_vote.as_ref();
        let mut facts = vec![vote.map_or("no vote".to_owned(), |vote| {
            format!("voted for {} in ballot {}", letter(vote.value), vote.ballot)
        })];
        facts.extend(node.attempt.iter().map(|it| {
            let (wanted, promises) = (letter(it.wanted), list(it.promises.keys()));
            format!("wants {wanted} in ballot {} · promised by {promises}", it.ballot)
        }));
        facts.extend(node.chosen.map(|value| format!("has learned {}", letter(value))));
        let role = match (&node.attempt, node.chosen) {
            (Some(_), _) => "proposer",
            (None, Some(_)) => "decided",
            (None, None) => "acceptor",
        };
        let epoch = format!("promise {}", node.durable.promised);
        DrawnNode { role, epoch, facts, cells: ballots(run, node) }
    }

    fn tag(Message { ballot, body, .. }: &Message) -> String {
        match body {
            Body::Prepare => format!("prepare {ballot}"),
            Body::Promise { .. } => format!("promise {ballot}"),
            Body::Accept { value } => format!("accept {}{ballot}", letter(*value)),
            Body::Accepted { value } => format!("voted {}{ballot}", letter(*value)),
            Body::Refused => "refused".to_owned(),
        }
    }

    fn is_outdated(message: &Message, receiver: &Node) -> bool {
        let is_request = matches!(message.body, Body::Prepare | Body::Accept { .. });
        is_request && message.ballot < receiver.durable.promised
    }

    fn when_quiet(nodes: &[&Node]) -> Option<Event> {
        nodes.iter().find(|node| node.chosen.is_none()).map(|it| Event::Propose(it.id))
    }

    fn near_miss(run: &Run<Self>, invariant: &str) -> Option<String> {
        let votes = votes(run.played());
        let values: BTreeSet<_> = votes.keys().map(|(_, value)| value).collect();
        let learned = run.played().iter().find_map(|played| played.step.after.chosen);
        match invariant {
            "agreement" if values.len() > 1 => {
                Some("Two values have votes, but each needs two votes in one ballot.".to_owned())
            }
            "agreement" if votes.values().filter(|it| is_majority(it)).count() > 1 => {
                Some("Two ballots have chosen, but both chose the same value.".to_owned())
            }
            "learners agree" => {
                Some(format!("So far, nodes have learned only {}.", letter(learned?)))
            }
            _ => None,
        }
    }

    fn consequence(run: &Run<Self>) -> Option<String> {
        let (last, earlier) = run.played().split_last()?;
        let (vote, _) = votes(slice::from_ref(last)).pop_first()?;
        let is_chosen = |played| votes(played).get(&vote).is_some_and(is_majority);
        let clause = format!(". A majority has now voted, so {} is chosen", letter(vote.1));
        (is_chosen(run.played()) && !is_chosen(earlier)).then_some(clause)
    }
}

fn is_majority(voters: &BTreeSet<usize>) -> bool {
    voters.len() > NODES / 2
}

/// Returns the voters for each value in each ballot. An acceptor forgets its earlier votes, so they
/// come from the messages that it has sent.
fn votes(played: &[Played<Paxos>]) -> BTreeMap<(Ballot, Value), BTreeSet<usize>> {
    let mut votes = BTreeMap::<_, BTreeSet<_>>::new();
    for message in played.iter().flat_map(|played| &played.step.sent) {
        if let Body::Accepted { value } = message.body {
            votes.entry((message.ballot, value)).or_default().insert(message.from);
        }
    }
    votes
}

/// Returns a node's cell for each ballot of the run.
fn ballots(run: &Run<Paxos>, node: &Node) -> Vec<Cell> {
    let sent = || run.played().iter().flat_map(|played| &played.step.sent);
    let votes = votes(run.played());
    let cell = |ballot| {
        // Only a seeded bug lets an acceptor vote for two values in one ballot.
        let own = || votes.iter().filter(|(vote, by)| vote.0 == ballot && by.contains(&node.id));
        let is_chosen = own().any(|(_, voters)| is_majority(voters));
        let mut replies = sent().filter(|it| it.from == node.id && it.ballot == ballot);
        let note = match own().next() {
            Some(_) if is_chosen => "chosen",
            Some(_) => "vote",
            None if replies.any(|it| matches!(it.body, Body::Promise { .. })) => "promise",
            None => "",
        };
        Cell {
            head: ballot,
            text: own().map(|(vote, _)| letter(vote.1)).collect(),
            note: note.to_owned(),
            tone: own().next().map_or(0, |(vote, _)| u64::from(vote.1) + 2),
            firm: is_chosen,
        }
    };
    let ballots: BTreeSet<_> = sent().map(|message| message.ballot).collect();
    ballots.into_iter().map(cell).collect()
}
