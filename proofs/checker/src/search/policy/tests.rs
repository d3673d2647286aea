//! A search that computes its levels again finds exactly what one that stores them does.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use fastrand::Rng;
use stateright::{Model, Property, Representative};

use crate::{Classes, Options, Prepared, StepProperty, UntypedOutcome, fingerprint};

/// Two tokens on a random graph.
struct Tokens {
    seed: u64,
    nodes: u64,
    /// True if every edge leads to a larger node, so that there is no cycle.
    is_acyclic: bool,
    is_shuffled: bool,
    calls: AtomicU64,
}

#[derive(Clone, Debug, Hash)]
struct Places([u64; 2]);

impl Representative for Places {
    fn representative(&self) -> Self {
        let Self([a, b]) = *self;
        Self([a.min(b), a.max(b)])
    }
}

impl Tokens {
    /// Returns `true` for about one in `odds` states. Swapping the tokens keeps the result.
    fn marks(&self, purpose: &str, Places([a, b]): &Places, odds: u64) -> bool {
        fingerprint(&(self.seed, purpose, a.min(b), a.max(b))).is_multiple_of(odds)
    }
}

impl Model for Tokens {
    type State = Places;
    type Action = (usize, u64);

    fn init_states(&self) -> Vec<Places> {
        vec![Places([0, 0]), Places([0, self.seed % 3])]
    }

    fn actions(&self, _: &Places, actions: &mut Vec<(usize, u64)>) {
        actions.extend((0..2).flat_map(|token| (0..3).map(move |edge| (token, edge))));
        if self.is_shuffled {
            Rng::with_seed(self.calls.fetch_add(1, Relaxed)).shuffle(actions);
        }
    }

    fn next_state(&self, state: &Places, (token, edge): (usize, u64)) -> Option<Places> {
        let (mut next, random) = (state.clone(), fingerprint(&(self.seed, state.0[token], edge)));
        next.0[token] = match self.is_acyclic {
            true => state.0[token] + 1 + random % 5,
            false => random % (self.nodes + self.nodes / 4),
        };
        (next.0[token] < self.nodes).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("safe", |model, state| !model.marks("bad", state, 900)),
            Property::<Self>::sometimes("goal", |model, state| model.marks("goal", state, 200)),
            Property::<Self>::eventually("live", |model, state| model.marks("live", state, 3)),
        ]
    }

    fn within_boundary(&self, state: &Places) -> bool {
        !self.marks("outside", state, 20)
    }
}

/// Returns all results as text. Without `has_paths`, it gives only the lengths of the paths.
fn results(outcome: &UntypedOutcome, has_paths: bool) -> String {
    let UntypedOutcome { distinct, generated, depth, cut, graph, properties, .. } = outcome;
    let lengths = properties.iter().map(|found| {
        let path = found.path.as_ref().filter(|_| found.cycle.is_none());
        (found.name, found.verdict, path.map(|path| path.steps.len()))
    });
    let (lengths, edges) = (lengths.collect::<Vec<_>>(), graph.map(|graph| graph.edges));
    let paths = has_paths.then_some(properties);
    format!("{distinct} {generated} {depth} {cut:?} {edges:?} {lengths:?} {paths:?}")
}

#[test]
fn stored_and_recomputed_levels_agree_on_random_graphs() {
    for seed in 0..150 {
        let mut rng = Rng::with_seed(seed);
        let (nodes, is_acyclic, is_shuffled) = (rng.u64(2..70), rng.bool(), rng.bool());
        let calls = AtomicU64::new(0);
        let model = Arc::new(Tokens { seed, nodes, is_acyclic, is_shuffled, calls });
        let (workers, symmetry) = (rng.usize(1..=2), rng.u8(..3) == 0);
        let is_ordered = workers == 1 && !is_shuffled;
        let options = Options {
            workers,
            symmetry,
            keep_going: rng.bool(),
            max_depth: (rng.u8(..4) == 0).then(|| rng.u32(1..12)),
            max_states: (is_ordered && rng.u8(..3) == 0).then(|| rng.u64(1..1000)),
            examples: false,
            ..Options::default()
        };
        let step = StepProperty::<Tokens>::always("step", "", |model, from, _, to| {
            !(model.marks("from", from, 60) && model.marks("to", to, 60))
        });
        let classes = Classes::one("move").with_representative().with_steps(vec![step]);
        let classes = classes.with_final(|model: &Tokens, state| !model.marks("dead", state, 4));
        let mut prepared = Prepared::new(model, &classes);
        prepared.strategy.until_decided = is_ordered && rng.u8(..4) == 0;
        let [stored, computed] = [u64::MAX / 4, rng.u64(..20)].map(|wide| {
            prepared.strategy.wide = Some(wide);
            let outcome = prepared.check(&options);
            assert_eq!(outcome.fault, None, "seed {seed}");
            results(&outcome, is_ordered)
        });
        assert_eq!(stored, computed, "seed {seed}");
    }
}
