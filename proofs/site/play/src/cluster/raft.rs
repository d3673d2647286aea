//! The picture of Raft: each server's role, term, vote and log.

use bisim_small::raft::{Body, Role};
use bisim_small_proofs::cluster::{Algorithm, Event, Run, letter};
use bisim_small_proofs::raft::{Message, Node, Raft, leads};
use bisim_small_proofs::{raft_copies, raft_mutants};

use super::{Cell, Drawn, DrawnNode, list, raft_history};
use crate::game::Game;

raft_copies!(raft_mutants);

/// A run without faults ends when the connected servers have committed this many commands.
const COMMANDS: usize = 6;

pub(crate) fn start(bug: Option<&str>) -> Option<Box<dyn Game>> {
    Some(super::start(bug.map_or(Some(Raft::CODE), raft_mutant)?))
}

impl Drawn for Raft {
    const PROPOSE: &'static str = "Submit";
    const CELLS: &'static str = "log";

    fn node(_: &Run<Self>, node: &Node) -> DrawnNode {
        let vote = node.durable.voted_for;
        let mut facts = vec![
            vote.map_or("no vote".to_owned(), |id| format!("voted for {id}")),
            format!("commit index {}", node.commit_index),
        ];
        let role = match &node.role {
            Role::Follower => "follower",
            Role::Candidate { votes } => {
                facts.push(format!("votes from {}", list(votes)));
                "candidate"
            }
            Role::Leader { followers } => {
                let own = node.durable.log.len();
                let of = |id| followers.get(&id).map_or(own, |it| it.match_index);
                facts.push(format!("match {:?}", (0..node.servers).map(of).collect::<Vec<_>>()));
                "leader"
            }
        };
        let cells = node.durable.log.iter().zip(1..).map(|(entry, index)| Cell {
            head: index as u64,
            text: letter(entry.command).to_string(),
            note: format!("term {}", entry.term),
            tone: entry.term,
            firm: index <= node.commit_index,
        });
        let epoch = format!("term {}", node.durable.term);
        DrawnNode { role, epoch, facts, cells: cells.collect() }
    }

    fn tag(message: &Message) -> String {
        match &message.body {
            Body::RequestVote { .. } => "vote?".to_owned(),
            Body::Vote { granted } => if *granted { "yes" } else { "no" }.to_owned(),
            Body::AppendEntries { entries, .. } if entries.is_empty() => "beat".to_owned(),
            Body::AppendEntries { entries, .. } => {
                format!("add {}", entries.iter().map(|it| letter(it.command)).collect::<String>())
            }
            Body::Appended { match_index: Some(index) } => format!("ack {index}"),
            Body::Appended { match_index: None } => "reject".to_owned(),
        }
    }

    fn is_outdated(message: &Message, receiver: &Node) -> bool {
        message.term < receiver.durable.term
    }

    fn when_quiet(nodes: &[&Node]) -> Option<Event> {
        let nodes = nodes.iter().copied();
        let Some(leader) = nodes.clone().filter(|it| leads(it)).max_by_key(|it| it.durable.term)
        else {
            // The server with the most up-to-date log can win. Of equal ones, this takes the first.
            let last_entry =
                |it: &&Node| (it.durable.log.last().map(|entry| entry.term), it.durable.log.len());
            return nodes.rev().max_by_key(last_entry).map(|it| Event::Timeout(it.id));
        };
        let lags = |it: &Node| {
            it.durable.term != leader.durable.term || it.commit_index < leader.commit_index
        };
        if nodes.clone().any(lags) {
            Some(Event::Heartbeat(leader.id))
        } else {
            (leader.durable.log.len() < COMMANDS).then_some(Event::Propose(leader.id))
        }
    }

    fn invariants_of_run(run: &Run<Self>) -> Vec<(&'static str, bool)> {
        raft_history::invariants(run)
    }

    fn near_miss(run: &Run<Self>, invariant: &str) -> Option<String> {
        raft_history::near_miss(run, invariant)
    }
}
