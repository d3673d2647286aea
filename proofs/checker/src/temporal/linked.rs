//! Merges the workers' logs, and resolves the target of each step from a fingerprint to a position.

use std::collections::HashMap;

use super::recording::{BLOCK, Block, Label, Log};
use super::shortcut::OUTSIDE;
use crate::ByFingerprint;
use crate::liveness::Conditions;
use crate::search::memory;

/// The index of a state's block times [`BLOCK`], plus its index in the block.
pub(super) type Position = u32;

/// The target of a step: the position of a state, `OUTSIDE` or `CUT`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Target(Position);

impl Target {
    /// A state outside the boundary.
    pub(super) const OUTSIDE: Self = Self(Position::MAX);
    /// A state that the search has not explored or not recorded.
    const CUT: Self = Self(Position::MAX - 1);

    pub(super) fn position(self) -> Option<Position> {
        (self.0 < Self::CUT.0).then_some(self.0)
    }
}

pub(super) struct Linked {
    pub(super) initial: Vec<Target>,
    /// The labels of all logs. A label holds a step's key for each fairness assumption. Label 0 is
    /// empty, for steps that were recorded without one.
    pub(super) labels: Vec<Label>,
    /// True if the memory was too small for all states that the search has explored.
    pub(super) is_partial: bool,
    facts: Vec<Conditions>,
    blocks: Vec<Block<Target>>,
}

impl Linked {
    /// Merges the workers' logs, using one thread for each log. If the graph would not fit into
    /// memory, keeps only a prefix of each log.
    pub(super) fn new(mut logs: Vec<Log>, is_complete: bool) -> Self {
        while !fit(&logs) {
            for log in &mut logs {
                log.blocks.truncate(log.blocks.len().div_ceil(2));
                log.is_partial = true;
            }
        }
        let (positions, is_partial) = (positions(&logs), logs.iter().any(|log| log.is_partial));
        let unexplored = if is_complete && !is_partial { Target::OUTSIDE } else { Target::CUT };
        let target = |fingerprint: &u64| match positions.get(fingerprint) {
            Some(&position) => Target(position),
            None if *fingerprint == OUTSIDE => Target::OUTSIDE,
            None => unexplored,
        };
        let initial = logs.iter().flat_map(|log| &log.initial).map(target).collect();
        let (mut labels, mut facts) = (vec![Label::new()], Vec::new());
        let blocks = std::thread::scope(|scope| {
            let start = |log: Log| {
                let (first_label, first_fact) = (labels.len() as u32, facts.len() as u32);
                labels.extend(log.labels.values);
                facts.extend(log.facts.values);
                let link = move |Block { mut nodes, targets, mut labels }: Block<u64>| {
                    nodes.iter_mut().for_each(|node| node.facts += first_fact);
                    labels.iter_mut().for_each(|label| *label += first_label);
                    Block { nodes, targets: targets.iter().map(target).collect(), labels }
                };
                scope.spawn(move || log.blocks.into_iter().map(link).collect::<Vec<_>>())
            };
            let threads: Vec<_> = logs.into_iter().map(start).collect();
            threads.into_iter().flat_map(|it| it.join().expect("it calls no model")).collect()
        });
        Self { initial, labels, is_partial, facts, blocks }
    }

    /// Returns an exclusive upper bound on all positions.
    pub(super) fn positions(&self) -> usize {
        self.blocks.len() * BLOCK
    }

    /// Returns the fingerprint of a state, and the bit set of the predicates that are true in it.
    pub(super) fn state(&self, position: Position) -> (u64, Conditions) {
        let node = &self.blocks[position as usize / BLOCK].nodes[position as usize % BLOCK];
        (node.fingerprint, self.facts[node.facts as usize])
    }

    /// The steps of a state in the model's order, each with the index of its label.
    pub(super) fn steps(&self, position: Position) -> impl Iterator<Item = (usize, Target)> {
        let Block { nodes, targets, labels } = &self.blocks[position as usize / BLOCK];
        let first = |index: usize| nodes.get(index).map_or(targets.len(), |it| it.first as usize);
        let index = position as usize % BLOCK;
        let steps = first(index)..first(index + 1);
        steps.map(|step| (labels.get(step).map_or(0, |&label| label as usize), targets[step]))
    }
}

/// Returns whether the graph of these logs fits into memory and into 32-bit positions. Logs of up
/// to four blocks each are assumed to fit, without a check.
fn fit(logs: &[Log]) -> bool {
    let blocks = || logs.iter().flat_map(|log| &log.blocks);
    let bytes = blocks().map(|block| 64 * block.nodes.len() + 4 * block.targets.len());
    logs.iter().all(|log| log.blocks.len() <= 4)
        || Position::try_from(blocks().count() * BLOCK).is_ok()
            && memory::has_room(bytes.sum::<usize>() as u64)
}

/// The position of each state by its fingerprint.
fn positions(logs: &[Log]) -> HashMap<u64, Position, ByFingerprint> {
    let blocks = || logs.iter().flat_map(|log| &log.blocks);
    let states: usize = blocks().map(|block| block.nodes.len()).sum();
    let mut positions = HashMap::with_capacity_and_hasher(states, ByFingerprint::default());
    for (block, first) in blocks().zip((0..Position::MAX).step_by(BLOCK)) {
        positions.extend(block.nodes.iter().map(|node| node.fingerprint).zip(first..));
    }
    positions
}
