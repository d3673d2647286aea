//! Uses of the small files whose cost must grow about linearly. Each returns a count of its steps.

use std::collections::VecDeque;

use bisim_small::hash_ring::{Ring, hash};
use bisim_small::raft::{Durable, Entry, Message, Node};

const SERVERS: usize = 5;

/// Starts servers whose logs have these lengths.
fn cluster(lengths: [usize; SERVERS]) -> Vec<Node<usize>> {
    let log = |length| (0..length).map(|command| Entry { term: 1, command }).collect();
    let start = |(id, length)| {
        Node::new(id, SERVERS, Durable { term: 1, voted_for: None, log: log(length) })
    };
    lengths.into_iter().enumerate().map(start).collect()
}

/// Delivers messages in order until none is left, or until `is_done`. Returns the number that each
/// server has received.
fn deliver(
    nodes: &mut [Node<usize>],
    messages: Vec<Message<usize>>,
    is_done: impl Fn(&[Node<usize>]) -> bool,
) -> [usize; SERVERS] {
    let (mut network, mut received) = (VecDeque::from(messages), [0; SERVERS]);
    while let Some(message) = network.pop_front().filter(|_| !is_done(nodes)) {
        received[message.to] += 1;
        network.extend(nodes[message.to].receive(message).messages);
    }
    received
}

/// Lets server 0 win an election. Returns the number of messages that each server has received.
fn elect(nodes: &mut [Node<usize>]) -> [usize; SERVERS] {
    let requests = nodes[0].timeout().messages;
    deliver(nodes, requests, |_| false)
}

/// Commits commands that are all proposed before any message arrives. Counts the messages.
fn commit(nodes: &mut [Node<usize>], commands: usize) -> usize {
    let propose = |command| nodes[0].propose(command).expect("server 0 leads").messages;
    let requests = (0..commands).flat_map(propose).collect();
    let messages = deliver(nodes, requests, |_| false).iter().sum();
    assert_eq!(nodes[0].committed().len(), nodes[0].durable.log.len());
    messages
}

/// Proposes `size` commands at once. Counts the messages.
pub(crate) fn burst(size: usize) -> usize {
    let mut nodes = cluster([0; SERVERS]);
    elect(&mut nodes);
    commit(&mut nodes, size)
}

/// Elects a restarted server with `size` entries, which the others lack. Counts the messages.
pub(crate) fn restarted_leader(size: usize) -> usize {
    let mut nodes = cluster([size, 0, 0, 0, 0]);
    elect(&mut nodes).iter().sum::<usize>() + commit(&mut nodes, 1)
}

/// Saves a log as the file's documentation says. Counts the entries that it compares or writes.
pub(crate) fn save(saved: &mut Vec<Entry<usize>>, log: &[Entry<usize>]) -> usize {
    let shorter = saved.len().min(log.len());
    let equal = (1..=shorter).rfind(|index| saved[index - 1].term == log[index - 1].term);
    let equal = equal.unwrap_or(0);
    saved.truncate(equal);
    saved.extend_from_slice(&log[equal..]);
    (shorter - equal + 1) + (log.len() - equal)
}

/// Commits `size` commands one by one, and saves the leader's log after each.
pub(crate) fn saving(size: usize) -> usize {
    let (mut nodes, mut saved) = (cluster([0; SERVERS]), Vec::new());
    elect(&mut nodes);
    let commit_and_save = |_| {
        commit(&mut nodes, 1);
        save(&mut saved, &nodes[0].durable.log)
    };
    let steps = (0..size).map(commit_and_save).sum();
    assert_eq!(saved, nodes[0].durable.log);
    steps
}

/// Elects a leader with `size` entries, of which one follower lacks the last `missing`. Counts the
/// requests to that follower until it has `wanted` of those.
pub(crate) fn catch_up(size: usize, missing: usize, wanted: usize) -> usize {
    let mut nodes = cluster([size, size, size, size, size - missing]);
    let is_done = |nodes: &[Node<usize>]| nodes[4].durable.log.len() >= size - missing + wanted;
    let requests = nodes[0].timeout().messages;
    let received = deliver(&mut nodes, requests, is_done);
    assert!(is_done(&nodes));
    received[4] - 1 // One request was for its vote.
}

/// Lets `size` nodes with 150 points each join a ring, and leave it. Counts the points.
pub(crate) fn ring(size: usize) -> usize {
    let (mut ring, names) = (Ring::new(hash), (0..size).map(|number| format!("cache-{number}")));
    names.clone().for_each(|name| ring.insert(&name, 150));
    let points = ring.points().count();
    names.for_each(|name| ring.remove(&name));
    assert_eq!(ring.owner(b"user:42"), None);
    points
}
