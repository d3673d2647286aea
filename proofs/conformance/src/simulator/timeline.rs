//! The outline of a whole run: roles, crashes, partitions, changes of members and commits.

use std::collections::{BTreeMap, VecDeque};

use bisim::consensus::{Log, Term};
use serde::Serialize;

use super::{FAULTY, Micros};

/// A summary of a node's state for the HTML timeline of a run: its role, term and last log entries.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Sketch {
    pub(super) role: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    term: Option<Term>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) decided: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    log: Option<Tail>,
    /// The number of the node's configuration, and its members as text.
    #[serde(skip)]
    pub(crate) members: Option<(u64, String)>,
}

/// The terms of a log's last entries.
#[derive(Clone, Debug, Serialize)]
struct Tail {
    discarded: u64,
    entries: Vec<Term>,
}

impl Sketch {
    /// The maximum number of log entries in a summary.
    const ENTRIES: usize = 16;

    /// Creates a summary that shows only the node's `role`, such as "learner".
    pub fn new(role: &'static str) -> Self {
        Self { role, ..Self::default() }
    }

    /// Summarizes a consensus voter: whether it leads, its term, its last decided index and its
    /// log.
    pub fn of_voter<C>(leads: bool, term: Term, decided: u64, log: &Log<C>) -> Self {
        let hidden = log.entries().len().saturating_sub(Self::ENTRIES);
        let entries = log.entries()[hidden..].iter().map(|entry| entry.term).collect();
        let log = Some(Tail { discarded: log.discarded().0 + hidden as u64, entries });
        let role = if leads { "leader" } else { "follower" };
        Self { role, term: Some(term), decided: Some(decided), log, members: None }
    }

    /// Adds `base` to the log's indices, for a log that begins after an earlier configuration.
    pub(crate) fn shift_log(&mut self, base: u64) {
        self.log.iter_mut().for_each(|log| log.discarded += base);
    }

    /// Describes the role, the term and the last decided index in one line.
    pub(super) fn describe(&self) -> String {
        let mut text = self.role.to_owned();
        text.extend(self.term.map(|term| format!(", term or ballot {}", term.0)));
        text.extend(self.decided.map(|index| format!(", decided up to index {index}")));
        text
    }
}

/// The timeline of one simulated run: the nodes' roles, partitions, membership changes and
/// progress. It serializes to the JSON that `report::timeline_page` draws.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Timeline {
    healed: Micros,
    pub(super) end: Micros,
    /// Each node's changes of role, with the term of a leader.
    roles: Vec<Vec<(Micros, &'static str, Option<Term>)>>,
    /// Each change of the network: for each node, the nodes that it cannot reach, one bit each.
    cuts: Vec<(Micros, Vec<u64>)>,
    /// The start time and the members of each configuration, by its number.
    members: BTreeMap<u64, (Micros, String)>,
    /// The greatest decided index and the number of answers at the end of each interval.
    progress: Vec<(Micros, u64, u64)>,
    interval: Micros,
    #[serde(skip)]
    nodes: Vec<Sketch>,
    #[serde(skip)]
    states: VecDeque<Vec<Sketch>>,
}

impl Timeline {
    /// The length of the time interval that one entry of `progress` covers.
    const INTERVAL: Micros = 100_000;
    /// The time within which consecutive network changes are merged into one entry of `cuts`.
    const BRIEF: Micros = 10_000;

    /// Returns the number of nodes, including spare nodes.
    pub fn nodes(&self) -> usize {
        self.roles.len()
    }

    /// Returns a summary of every node after each event of the run's transcript, oldest first.
    pub fn states(&self) -> impl Iterator<Item = &[Sketch]> {
        self.states.iter().map(Vec::as_slice)
    }

    pub(super) fn of(nodes: usize) -> Self {
        let (roles, nodes) = (vec![Vec::new(); nodes], vec![Sketch::new("down"); nodes]);
        Self { healed: FAULTY, interval: Self::INTERVAL, roles, nodes, ..Self::default() }
    }

    /// Saves the current summaries of all nodes. Keeps only the last `lines` such states.
    pub(super) fn keep_state(&mut self, lines: usize) {
        self.states.push_back(self.nodes.clone());
        self.states.drain(..self.states.len().saturating_sub(lines));
    }

    pub(super) fn note_node(&mut self, node: usize, mut sketch: Sketch) {
        let role = (sketch.role, sketch.term.filter(|_| sketch.role == "leader"));
        if self.roles[node].last().is_none_or(|last| (last.1, last.2) != role) {
            self.roles[node].push((self.end, role.0, role.1));
        }
        if let Some((number, members)) = sketch.members.take() {
            self.members.entry(number).or_insert((self.end, members));
        }
        self.nodes[node] = sketch;
    }

    pub(super) fn note_network(&mut self, cut: &[u64]) {
        let all = (1 << cut.len()) - 1;
        let cut: Vec<_> = cut.iter().map(|nodes| nodes & all).collect();
        if self.cuts.last().is_none_or(|(_, last)| *last != cut) {
            let brief = self.cuts.pop_if(|(since, _)| self.end < *since + Self::BRIEF);
            self.cuts.push((brief.map_or(self.end, |(since, _)| since), cut));
        }
    }

    pub(super) fn note_progress(&mut self, decided: u64, answers: u64) {
        let (_, known, answered) = self.progress.last().copied().unwrap_or_default();
        if decided > known || answers > answered {
            let interval = self.end - self.end % Self::INTERVAL;
            self.progress.pop_if(|last| last.0 == interval);
            self.progress.push((interval, decided.max(known), answers));
        }
    }
}
