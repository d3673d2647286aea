//! A model that has only what Stateright asks for: a `Representative`, and actions without `Hash`.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use bisim_checker::{Check, Classes, FaultKind, Options, Verdict, check};
use stateright::{Checker, Model, Property, Representative};

use super::identity::Forgetful;
use super::random_actors::assert_replays;

/// Five interchangeable counters that go up to 3, and whose sum must not exceed `limit`.
struct Counters {
    limit: u8,
    forgets: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Hash)]
struct State([Forgetful; 5]);

#[derive(Clone, Debug, PartialEq)]
struct Increment(usize);

impl Representative for State {
    fn representative(&self) -> Self {
        let mut sorted = self.clone();
        sorted.0.sort();
        sorted
    }
}

impl Model for Counters {
    type State = State;
    type Action = Increment;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Increment>) {
        actions.extend((0..5).map(Increment));
    }

    fn next_state(&self, state: &State, Increment(index): Increment) -> Option<State> {
        let mut next = state.clone();
        let Forgetful { hashed, forgotten } = &mut next.0[index];
        let counter = if self.forgets { forgotten } else { hashed };
        *counter += 1;
        (*counter <= 3).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("small", |model: &Self, state: &State| {
            state.0.iter().map(|counter| counter.hashed).sum::<u8>() <= model.limit
        })]
    }
}

const SAFE: Counters = Counters { limit: 15, forgets: false };

#[test]
fn symmetry_gives_the_same_state_count_as_stateright() {
    let theirs = SAFE.checker().symmetry().spawn_dfs().join().unique_state_count();
    assert_eq!((Check::of(SAFE).run().outcome.distinct, theirs), (1024, 56));
    for workers in [1, 3] {
        let report = Check::of(SAFE).symmetry().threads(workers).run();
        assert_eq!(
            (report.target, report.verdict, report.outcome.distinct),
            ("Counters", Verdict::Holds, 56)
        );
    }
}

#[test]
fn a_counterexample_under_symmetry_is_a_path_of_the_model() {
    let model = Arc::new(Counters { limit: 7, ..SAFE });
    let options = Options { symmetry: true, workers: 3, ..Options::default() };
    let outcome = check(Arc::clone(&model), &Classes::one("step").with_representative(), &options);
    let path = outcome.properties[0].path.as_ref().unwrap();
    assert_eq!(path.steps.len(), 8);
    assert_replays(&*model, path);
}

#[test]
fn unequal_representatives_with_one_hash_are_a_fault() {
    let report = Check::of(Counters { forgets: true, ..SAFE }).symmetry().run();
    assert_eq!(report.fault().unwrap().kind, FaultKind::Collision);
}

#[test]
fn a_state_that_is_computed_again_is_not_replaced_by_a_symmetric_one() {
    /// Two numbers. A pair of different numbers shares a representative with its mirror image only
    /// if their bit lengths differ by one.
    #[derive(Clone, Debug, Hash)]
    struct Pair(Vec<u32>);

    impl Representative for Pair {
        fn representative(&self) -> Self {
            let is_swapped = self.0[0].ilog2() == self.0[1].ilog2() + 1;
            Self(if is_swapped { vec![self.0[1], self.0[0]] } else { self.0.clone() })
        }
    }

    /// A model whose four actions each append a bit to one of two numbers. It shuffles the actions
    /// each time that it lists them.
    struct Bits(AtomicU64);

    impl Model for Bits {
        type State = Pair;
        type Action = (usize, u32);

        fn init_states(&self) -> Vec<Pair> {
            vec![Pair(vec![1, 1])]
        }

        fn actions(&self, _: &Pair, actions: &mut Vec<(usize, u32)>) {
            actions.extend([(0, 0), (0, 1), (1, 0), (1, 1)]);
            fastrand::Rng::with_seed(self.0.fetch_add(1, Relaxed)).shuffle(actions);
        }

        fn next_state(&self, state: &Pair, (index, bit): (usize, u32)) -> Option<Pair> {
            let mut next = state.clone();
            next.0[index] = 2 * next.0[index] + bit;
            (next.0[index] < 256).then_some(next)
        }

        fn properties(&self) -> Vec<Property<Self>> {
            vec![Property::always("positive", |_, state: &Pair| !state.0.contains(&0))]
        }
    }

    Check::of(Bits(AtomicU64::new(0))).symmetry().run().assert_holds();
}
