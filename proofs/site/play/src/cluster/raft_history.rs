//! Raft's invariants over a whole run.
//!
//! The model's invariants see one state. A server that restarts or overwrites its log removes the
//! evidence from that state, so these also compare the last step with every earlier one.

use std::collections::BTreeMap;

use bisim_small::raft::Body;
use bisim_small_proofs::cluster::{Algorithm, Run, Step};
use bisim_small_proofs::raft::{Entry, Node, Raft, leads};

/// Returns the model's invariants, and `Durability`: no committed entry is removed or replaced.
pub(super) fn invariants(run: &Run<Raft>) -> Vec<(&'static str, bool)> {
    let last = steps(run).next_back();
    let always = |holds: fn(&Step<Raft>, &Node) -> bool| {
        let Some(last) = last else { return true };
        steps(run).all(|step| holds(last, &step.after) && holds(step, &last.after))
    };
    let mut invariants = Raft::invariants(run);
    invariants.push(("Durability", true));
    for (name, holds) in &mut invariants {
        *holds &= match *name {
            "ElectionSafety" => always(|step, other| {
                !are_two_leaders(&step.after, other) || term(&step.after) != term(other)
            }),
            "OneVoteInATerm" => votes_once(run),
            "LeaderCompleteness" => always(|step, other| !is_incomplete(&step.after, other)),
            "StateMachineSafety" => always(commits_the_same),
            "Durability" => always(commits_the_same) && always(keeps_committed_entries),
            _ => true,
        };
    }
    invariants
}

/// Returns what the servers still lack to break an invariant, if they come close.
pub(super) fn near_miss(run: &Run<Raft>, invariant: &str) -> Option<String> {
    let nodes = run.cluster().nodes();
    let mut pairs = nodes.iter().flat_map(|a| nodes.iter().map(move |b| (a, b)));
    let differ_but = |missing: &str| {
        let (a, b) = pairs.clone().find(|(a, b)| conflict(&a.durable.log, &b.durable.log))?;
        Some(format!("The logs of servers {} and {} differ, but {missing}.", a.id, b.id))
    };
    match invariant {
        "LogMatching" => differ_but("they share no later entry"),
        "StateMachineSafety" => differ_but("at most one of the two entries is committed"),
        "ElectionSafety" => pairs.find(|(a, b)| are_two_leaders(a, b)).map(|(a, b)| {
            format!("Servers {} and {} both lead, but in different terms.", a.id, b.id)
        }),
        "LeaderCompleteness" => {
            let lacks = |(a, b): &(&Node, &Node)| !a.durable.log.starts_with(&b.durable.log);
            let id = pairs.filter(lacks).find(|(a, _)| leads(a))?.0.id;
            Some(format!("Leader {id} lacks an entry, but no earlier term has committed it."))
        }
        "Durability" => {
            let is_behind = |it: &&Node| steps(run).any(|step| is_incomplete(it, &step.after));
            if let Some(Node { id, .. }) = nodes.iter().find(is_behind) {
                return Some(format!(
                    "Leader {id} lacks a committed entry, but has not erased it."
                ));
            }
            let lost =
                steps(run).rfind(|it| !it.after.durable.log.starts_with(&it.before.durable.log));
            Some(format!("Server {} has lost an entry, but it was not committed.", lost?.id))
        }
        _ => None,
    }
}

fn steps(run: &Run<Raft>) -> impl DoubleEndedIterator<Item = &Step<Raft>> {
    run.played().iter().map(|played| &played.step)
}

/// Returns whether all votes that a server has recorded or sent in a term are for one candidate.
fn votes_once(run: &Run<Raft>) -> bool {
    let mut candidates = BTreeMap::new();
    steps(run).all(|Step { id, after, sent, .. }| {
        let granted = sent.iter().filter(|it| matches!(it.body, Body::Vote { granted: true }));
        let recorded = after.durable.voted_for.map(|candidate| (term(after), candidate));
        let mut votes = granted.map(|vote| (vote.term, vote.to)).chain(recorded);
        votes.all(|(term, to)| *candidates.entry((*id, term)).or_insert(to) == to)
    })
}

fn term(node: &Node) -> u64 {
    node.durable.term
}

/// Returns the committed entries. With a seeded bug, the commit index may lie beyond the log.
fn committed(node: &Node) -> &[Entry] {
    node.durable.log.get(..node.commit_index).unwrap_or(&node.durable.log)
}

fn conflict(a: &[Entry], b: &[Entry]) -> bool {
    a.iter().zip(b).any(|(a, b)| a != b)
}

fn are_two_leaders(a: &Node, b: &Node) -> bool {
    a.id != b.id && leads(a) && leads(b)
}

/// Returns whether `node` leads without an entry that `other` has committed in an earlier term.
fn is_incomplete(node: &Node, other: &Node) -> bool {
    leads(node) && term(node) > term(other) && !node.durable.log.starts_with(committed(other))
}

fn commits_the_same(step: &Step<Raft>, other: &Node) -> bool {
    !conflict(committed(&step.after), committed(other))
}

/// Returns whether a step keeps the entries that `other` has committed. A server in an earlier term
/// than `other` is exempt, because it may rightly follow a leader from before the commit.
fn keeps_committed_entries(Step { before, after, .. }: &Step<Raft>, other: &Node) -> bool {
    let held = before.durable.log.iter().zip(committed(other)).take_while(|(a, b)| a == b).count();
    term(after) < term(other) || after.durable.log.starts_with(&before.durable.log[..held])
}
