//! The fault without the black-box tests: four nodes, the default settings, and only lost messages.
//!
//! **Cause.** A leader accepts a change of members before it has committed an entry of its own
//! term. Two leaders can then each remove another node, and their configurations have disjoint
//! majorities. This is the bug that Ongaro found in his dissertation in 2015. The chapter on Raft's
//! changes of members explains it.
//!
//! **A possible fix.** Refuse a change until the leader has committed in its term. `become_leader`
//! in `src/node.rs` appends an entry only if the log has an uncommitted tail, so it would then have
//! to append one always.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use raft_io::{Action, Event, RaftConfig, RaftNode};

/// More ticks than the longest election timeout of the default settings.
const TICKS: usize = 100;

struct Cluster {
    nodes: Vec<RaftNode>,
    /// The commands that any node has applied, by their index.
    applied: BTreeMap<u64, BTreeSet<String>>,
}

impl Cluster {
    /// Gives an event to the first node of `group`, and delivers the messages within that group.
    fn give(&mut self, group: &[u64], event: Event) {
        let mut events = VecDeque::from([(group[0], event)]);
        while let Some((id, event)) = events.pop_front() {
            for action in self.nodes[id as usize].step(event).unwrap() {
                match action {
                    Action::Send { to, message } if group.contains(&to) => {
                        events.push_back((to, Event::Message(message)));
                    }
                    Action::Apply { index, command, .. } => {
                        let command = String::from_utf8(command).unwrap();
                        self.applied.entry(index).or_default().insert(command);
                    }
                    _ => {}
                }
            }
        }
    }

    /// Lets time pass for the first node of `group`.
    fn wait(&mut self, group: &[u64]) {
        (0..TICKS).for_each(|_| self.give(group, Event::Tick));
    }

    /// Proposes a command at the first node of `group`, if that node leads.
    fn propose(&mut self, group: &[u64], command: &str) {
        if self.nodes[group[0] as usize].is_leader() {
            self.give(group, Event::Propose(command.into()));
            self.wait(group);
        }
    }
}

/// Returns the applied commands in the order of their indexes. Those of one index are joined.
fn run(commits_before_change: bool) -> Vec<String> {
    let nodes = (0..4).map(|id| RaftNode::new(RaftConfig::new(id, 0..4))).collect();
    let mut cluster = Cluster { nodes, applied: BTreeMap::new() };
    cluster.wait(&[0, 1, 2, 3]);
    cluster.propose(&[0, 1, 2, 3], "first");

    // Node 0 is cut off when it removes node 3. The others stop hearing from it.
    cluster.give(&[0], Event::RemoveServer(3));
    cluster.wait(&[2]);
    cluster.wait(&[3]);

    // Node 1 wins term 2, loses its link to node 2, removes that node, and commits with node 3.
    cluster.wait(&[1, 2, 3]);
    if commits_before_change {
        cluster.propose(&[1, 2, 3], "own term");
    }
    cluster.give(&[1, 3], Event::RemoveServer(2));
    cluster.propose(&[1, 3], "x");

    // The nodes 0 and 2 are a majority of the voters in the log of node 0.
    cluster.wait(&[2]);
    cluster.wait(&[0, 2]);
    cluster.propose(&[0, 2], "y");
    cluster.propose(&[1, 3], "z");
    cluster.applied.into_values().map(|it| Vec::from_iter(it).join(" and ")).collect()
}

#[test]
fn two_leaders_apply_different_commands_at_one_index() {
    assert_eq!(run(false), ["first", "x", "y and z"]);
}

#[test]
fn a_commit_in_the_new_term_prevents_it() {
    assert_eq!(run(true), ["first", "own term", "x", "z"]);
}
