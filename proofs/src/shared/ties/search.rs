//! Runs a specification in lockstep with its model: breadth-first, and on random walks.

use std::collections::{HashMap, VecDeque};
use std::sync::atomic::{AtomicBool, Ordering};

use bisim_prover::{Shadow, Specification};
use stateright::Model as _;

use super::tie::Edge;
use super::{Checked, Divergence, Theorem, TieReport};
use crate::checker::{Instance, Untyped, UntypedAction, UntypedModel, Verdict, fingerprint};
use crate::simulation::Rng;

/// The maximum number of steps in one random walk.
const LONGEST: usize = 400;
/// The number of steps between evaluations of the specification's invariants. The proof and the
/// simulation check already imply them, so this is only a cross-check.
const INVARIANTS_EVERY: u64 = 500;

/// The limits of a breadth-first search, and its way to detect visited states.
struct Extent {
    /// Returns the hash by which the search recognizes a visited state.
    key: fn(&UntypedModel, &Untyped) -> u64,
    /// The maximum number of faults on a path, or `None` for no limit.
    faults: Option<u8>,
    /// The number of edges after which the search ends.
    limit: u64,
}

pub(super) struct Search<'a> {
    theorem: &'a Theorem,
    spec: &'a Specification,
    interrupt: &'a AtomicBool,
    rng: Rng,
    /// The number of model steps checked so far, in searches and on random walks.
    edges: u64,
    pub(super) report: TieReport,
}

impl<'a> Search<'a> {
    pub(super) fn new(theorem: &'a Theorem, spec: &'a Specification, stop: &'a AtomicBool) -> Self {
        let report = TieReport {
            verdict: Verdict::Holds,
            explored: 0,
            exhaustive: false,
            refined: 0,
            walked: 0,
            sampled: 0,
            fired: spec.transitions().map(|name| (name.to_owned(), 0)).collect(),
            divergence: None,
        };
        Self { theorem, spec, interrupt: stop, rng: Rng::new(0), edges: 0, report }
    }

    pub(super) fn finish(self, result: Result<(), Divergence>) -> TieReport {
        let verdict = match result {
            Err(_) => Verdict::Violated,
            Ok(()) if self.is_interrupted() => Verdict::Truncated,
            Ok(()) if self.report.unfired().is_empty() && self.report.sampled > 0 => Verdict::Holds,
            Ok(()) => Verdict::Vacuous,
        };
        TieReport { verdict, divergence: result.err(), ..self.report }
    }

    fn is_interrupted(&self) -> bool {
        self.interrupt.load(Ordering::Relaxed)
    }

    fn begin(&self, model: &UntypedModel, state: &Untyped) -> Result<Shadow<'a>, Divergence> {
        (self.theorem.tie.begin)(model, self.spec, state).map_err(Divergence::of)
    }

    fn follow(&mut self, model: &UntypedModel, edge: Edge<'_>, shadow: &mut Shadow<'_>) -> Checked {
        self.edges += 1;
        (self.theorem.tie.follow)(model, edge, shadow)?;
        for name in shadow.take_fired() {
            *self.report.fired.get_mut(name).expect("all transitions are listed") += 1;
        }
        if self.edges.is_multiple_of(INVARIANTS_EVERY) { shadow.check_invariants() } else { Ok(()) }
    }

    /// Checks the steps of `instance` breadth-first, and stops after about `limit` steps.
    pub(super) fn explore(&mut self, instance: &Instance, limit: u64) -> Result<(), Divergence> {
        let extent = Extent { key: |_, state| fingerprint(state), faults: None, limit };
        let before = self.edges;
        let result = self.breadth_first(&instance.prepared().model, &extent);
        self.report.explored += self.edges - before;
        result.map(|is_complete| self.report.exhaustive = is_complete)
    }

    /// Checks every step on the paths with at most `faults` faults, and merges bisimilar states.
    pub(super) fn exhaust(&mut self, instance: &Instance, faults: u8) -> Result<(), Divergence> {
        let extent = Extent { key: self.theorem.tie.key, faults: Some(faults), limit: u64::MAX };
        let before = self.edges;
        if self.breadth_first(&instance.prepared().model, &extent)? {
            self.report.refined += self.edges - before;
        }
        Ok(())
    }

    /// Checks steps breadth-first, and returns whether it checked all. A model state is paired only
    /// with the first specification state that reaches it, as there are far more pairs than states.
    fn breadth_first(&mut self, model: &UntypedModel, extent: &Extent) -> Result<bool, Divergence> {
        // For each state, the fewest faults with which it was reached.
        let (mut seen, mut queue) = (HashMap::new(), VecDeque::new());
        // The tree of the search: each action with the index of the one before it.
        let mut tree: Vec<(Option<usize>, UntypedAction)> = Vec::new();
        for state in model.init_states() {
            seen.insert((extent.key)(model, &state), 0);
            queue.push_back((None, self.begin(model, &state)?, state, 0));
        }
        let end = self.edges.saturating_add(extent.limit);
        while let Some((parent, shadow, state, faults)) = queue.pop_front() {
            if self.edges >= end || self.is_interrupted() {
                return Ok(false);
            }
            for action in candidates(model, &state) {
                let counts =
                    extent.faults.is_some() && (self.theorem.tie.is_fault)(&state, &action);
                if counts && Some(faults) == extent.faults {
                    continue;
                }
                let Some(next) = successor(model, &state, &action) else { continue };
                let (mut shadow, faults) = (shadow.clone(), faults + u8::from(counts));
                if let Err(reason) = self.follow(model, (&state, &action, &next), &mut shadow) {
                    let earlier = std::iter::successors(parent, |index: &usize| tree[*index].0);
                    let mut path = vec![action];
                    path.extend(earlier.map(|index| tree[index].1.clone()));
                    path.reverse();
                    return Err(Divergence::new(&path, reason));
                }
                let fewest = seen.entry((extent.key)(model, &next)).or_insert(u8::MAX);
                if faults < *fewest {
                    *fewest = faults;
                    queue.push_back((Some(tree.len()), shadow, next, faults));
                    tree.push((parent, action));
                }
            }
        }
        Ok(true)
    }

    /// Checks random walks of `instance`, with at least `edges` steps in total.
    pub(super) fn walk(&mut self, instance: &Instance, edges: u64) -> Result<(), Divergence> {
        let model = &instance.prepared().model;
        let (initial, end) = (model.init_states(), self.report.walked + edges);
        while self.report.walked < end && !self.is_interrupted() {
            let mut state = self.rng.pick(&initial).expect("a model has an initial state").clone();
            let (mut shadow, mut path) = (self.begin(model, &state)?, Vec::new());
            while path.len() < LONGEST
                && let Some((action, next)) = self.random_step(model, &state)
            {
                self.report.walked += 1;
                let followed = self.follow(model, (&state, &action, &next), &mut shadow);
                path.push(action);
                followed.map_err(|reason| Divergence::new(&path, reason))?;
                state = next;
            }
            if path.is_empty() {
                break;
            }
        }
        Ok(())
    }

    fn random_step(
        &mut self,
        model: &UntypedModel,
        state: &Untyped,
    ) -> Option<(UntypedAction, Untyped)> {
        let mut actions = candidates(model, state);
        let mut weights: Vec<_> =
            actions.iter().map(|a| (self.theorem.tie.weight)(state, a)).collect();
        loop {
            let index = weighted(&mut self.rng, &weights)?;
            match successor(model, state, &actions[index]) {
                Some(next) => return Some((actions.swap_remove(index), next)),
                None => weights[index] = 0,
            }
        }
    }

    /// Checks `runs` random runs of the implementation against the specification.
    pub(super) fn sample(&mut self, runs: u64) -> Result<(), Divergence> {
        for seed in 0..runs {
            if !self.is_interrupted() {
                self.report.sampled += (self.theorem.run)(self.spec, seed)?;
            }
        }
        Ok(())
    }
}

fn candidates(model: &UntypedModel, state: &Untyped) -> Vec<UntypedAction> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions
}

fn successor(model: &UntypedModel, state: &Untyped, action: &UntypedAction) -> Option<Untyped> {
    model.next_state(state, action.clone()).filter(|next| model.within_boundary(next))
}

/// Picks an index in proportion to its weight; `None` if all weights are 0.
pub(super) fn weighted(rng: &mut Rng, weights: &[u64]) -> Option<usize> {
    let (point, mut sum) = (rng.below(weights.iter().sum::<u64>().max(1)), 0);
    weights.iter().position(|weight| {
        sum += weight;
        point < sum
    })
}
