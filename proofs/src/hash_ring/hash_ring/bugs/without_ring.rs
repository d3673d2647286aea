//! The known bugs of jump hash and rendezvous hashing. Each mutant wraps the shipped code.

use bisim::hash_ring::{Member, jump_hash};

use crate::evidence::{Bug, known};
use crate::hash_ring::hash_ring::mapping::{ALLOWED, Jump, Nodes, Owner, Scores};
use crate::sequences::Sequences;

pub(super) fn bugs() -> [Bug; 4] {
    [jump_past_the_end(), jump_in_signed_buckets(), unweighted_scores(), scores_by_position()]
}

fn jump_past_the_end() -> Bug {
    let code = |key, buckets: u32| {
        let last = buckets.checked_sub(1)?;
        Some(jump_hash(key, buckets.saturating_add(1))?.min(last))
    };
    known("hash_ring/jump-past-the-end", "own")
        .title("jump hash computes with one bucket too many, and clamps the result")
        .source("textbook off-by-one error")
        .killed_by([Sequences::<Jump>::mutant(code, ALLOWED)])
}

fn jump_in_signed_buckets() -> Bug {
    let code = |key, buckets: u32| jump_hash(key, buckets.min(i32::MAX.cast_unsigned()));
    known("hash_ring/jump-in-signed-buckets", "own")
        .title("jump hash limits the number of buckets to the largest signed 32-bit integer")
        .source("textbook integer overflow")
        .killed_by([Sequences::<Jump>::mutant(code, ALLOWED)])
}

/// Returns the member that owns `key` after `other` has replaced each member's name and weight.
fn among(
    nodes: &Nodes,
    key: &[u8],
    other: fn(usize, &Member<String>) -> (String, u32),
) -> Option<String> {
    let mut others = nodes.clone();
    nodes.members().for_each(|member| _ = others.remove(&member.name));
    let changed: Vec<_> = nodes.members().enumerate().map(|(at, own)| other(at, own)).collect();
    changed.iter().for_each(|(name, weight)| _ = others.insert(name.clone(), *weight));
    let owner = others.node(key)?;
    let position = changed.iter().position(|(name, _)| name == owner)?;
    nodes.members().nth(position).map(|member| member.name.clone())
}

fn unweighted_scores() -> Bug {
    let code: Owner =
        |nodes, key| among(nodes, key, |_, member| (member.name.clone(), member.weight.min(1)));
    known("hash_ring/unweighted-scores", "own")
        .title("rendezvous hashing picks the highest score without applying the nodes' weights")
        .source("Schindelhauer and Schomaker 2005")
        .killed_by([Sequences::<Scores>::mutant(code, ALLOWED)])
}

fn scores_by_position() -> Bug {
    let code: Owner =
        |nodes, key| among(nodes, key, |at, member| (format!("node {at}"), member.weight));
    known("hash_ring/scores-by-position", "own")
        .title("rendezvous hashing scores a node by its index in the list, and not by its name")
        .source("textbook")
        .killed_by([Sequences::<Scores>::mutant(code, ALLOWED)])
}
