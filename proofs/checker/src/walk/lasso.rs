//! Counterexamples to temporal properties within one walk.
//!
//! A walk that comes back to a state has a cycle, which a behaviour can repeat for ever. A
//! behaviour can also stay in a state for ever. [`breaks`] decides whether such a lasso is fair and
//! violates a property, so every counterexample is real. Each walk tries only a few of its lassos.

use std::collections::HashMap;
use std::ops::Range;

use bisim_models::common::TemporalProperty;

use super::rules::{Trail, state_at};
use crate::{ByFingerprint, Untyped, UntypedAction, UntypedModel, breaks, fingerprint};

/// The steps that repeat for ever after a path. If there are none, the behaviour stays in the
/// path's last state.
pub(super) type Cycle = Vec<(UntypedAction, Untyped)>;

/// The lassos of one walk that are tried as counterexamples to temporal properties.
pub(super) struct Lassos<'w> {
    model: &'w UntypedModel,
    walk: &'w Trail,
    /// The fingerprint of each state of the walk.
    keys: Vec<u64>,
    /// For each lasso, the indices of the walk's steps that form its cycle. An empty range means
    /// that the behaviour stays in one state.
    cycles: Vec<Range<usize>>,
}

impl<'w> Lassos<'w> {
    /// Chooses up to five lassos of `walk`. Three repeat a cycle: the first, the longest, and one
    /// that `turn` selects. Two stay in a state: the last, and one that `turn` selects.
    pub(super) fn of(model: &'w UntypedModel, walk: &'w Trail, turn: usize) -> Self {
        let last = walk.steps.len();
        let keys: Vec<_> = (0..=last).map(|at| fingerprint(state_at(walk, at))).collect();
        let mut visits = HashMap::<_, _, ByFingerprint>::default();
        let (mut short, mut longest) = (Vec::new(), None::<Range<usize>>);
        for (at, &key) in keys.iter().enumerate() {
            let (first, latest) = visits.entry(key).or_insert((at, at));
            if at > *latest + 1 {
                short.push(*latest..at);
                longest = longest.filter(|it| it.len() >= at - *first).or(Some(*first..at));
            }
            *latest = at;
        }
        let stay = |at| Some(at..at);
        let varying = short.get(turn % short.len().max(1)).cloned();
        let all = [stay(turn % (last + 1)), short.first().cloned(), varying, stay(last), longest];
        let mut cycles: Vec<_> = all.into_iter().flatten().collect();
        // Unequal states have equal fingerprints if `Hash` leaves out a field. Drop each cycle
        // whose first and last states differ.
        let closes = |it: &Range<_>| model.same(state_at(walk, it.start), state_at(walk, it.end));
        cycles.retain(|cycle| cycle.is_empty() || closes(cycle));
        Self { model, walk, keys, cycles }
    }

    /// Returns a path and a cycle that violate the property, if one of these lassos does.
    pub(super) fn violating(
        &self,
        property: &TemporalProperty<UntypedModel>,
    ) -> Option<(Trail, Cycle)> {
        self.cycles.iter().find_map(|range| {
            let cycle = &self.walk.steps[range.clone()];
            let violates = |path: &Trail| breaks(self.model, property, path, cycle).is_ok();
            let path = Some(self.path(0..range.start)).filter(violates)?;
            let shorter = Some(self.without_loops(range.start)).filter(violates);
            Some((shorter.unwrap_or(path), cycle.to_vec()))
        })
    }

    /// The path to the state at `end`, without the steps between two visits of one state.
    fn without_loops(&self, end: usize) -> Trail {
        let latest: HashMap<_, _, ByFingerprint> = self.keys.iter().copied().zip(0..=end).collect();
        let leaves = |at: usize| Some(latest[&self.keys[at]]).filter(|&step| step < end);
        self.path(std::iter::successors(leaves(0), |step| leaves(step + 1)))
    }

    /// The path that takes the steps of the walk with these indices.
    fn path(&self, steps: impl Iterator<Item = usize>) -> Trail {
        let steps = steps.map(|step| self.walk.steps[step].clone()).collect();
        Trail { initial: self.walk.initial.clone(), steps }
    }
}
