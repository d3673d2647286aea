//! Tests of how steps are chosen: under strict guards, by strategies, and by the implementation.

use std::cell::Cell;
use std::collections::BTreeSet;

use bisim_conformance::Verdict::{Holds, Vacuous, Violated};
use bisim_conformance::proptest::prelude::*;
use bisim_conformance::{Operations, Step, Test};
use stateright::Model;

use super::ends;

/// A model of a counter up to `limit`. It lists 64 actions, of which only `Some(count % 64)` is
/// enabled. With `waits`, it also lists `None`, which changes nothing.
pub(crate) struct Turns {
    pub(crate) limit: u32,
    pub(crate) waits: bool,
}

pub(crate) const TURNS: Turns = Turns { limit: u32::MAX, waits: false };

impl Model for Turns {
    type State = u32;
    type Action = Option<u32>;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, _: &u32, actions: &mut Vec<Option<u32>>) {
        actions.extend((0..64).map(Some).chain(self.waits.then_some(None)));
    }

    fn next_state(&self, count: &u32, action: Option<u32>) -> Option<u32> {
        action.map_or(Some(*count), |turn| (turn == count % 64).then_some(count + 1))
    }

    fn within_boundary(&self, count: &u32) -> bool {
        *count <= self.limit
    }
}

/// Returns the test of a counter that panics when it reaches `fails`.
fn counting(model: &Turns, fails: u32) -> Operations<'_, Turns, u32> {
    let apply = move |count: &mut u32, step: Step<'_, Turns>| {
        *count = *step.after;
        assert_ne!(*count, fails);
    };
    Operations::new(model, |_| 0, apply)
}

#[test]
fn only_steps_that_were_taken_count() {
    let test = Test::new().cases(16);
    assert_eq!(ends(&test.run(&counting(&TURNS, 12)), Violated, "choices.rs").len(), 12);
    ends(&test.run(&counting(&TURNS, 201)), Holds, "3,200 model steps");
    let drawn = |fails| counting(&TURNS, fails).strategy(|_| (0..64_u32).prop_map(Some));
    assert_eq!(ends(&test.run(&drawn(12)), Violated, "choices.rs").len(), 12);
    ends(&test.run(&drawn(201)), Holds, "3,200 model steps");
}

#[test]
fn a_kind_that_is_mostly_refused_keeps_its_weight() {
    let model = Turns { waits: true, ..TURNS };
    assert_eq!(ends(&Test::new().run(&counting(&model, 190)), Violated, "190").len(), 190);
}

#[test]
fn a_strategy_that_the_model_refuses_is_vacuous_unless_the_model_has_ended() {
    let (test, ending) = (Test::new().cases(2), Turns { limit: 5, ..TURNS });
    let narrow = |model| counting(model, 99).strategy(|_| (0..9_u32).prop_map(Some));
    ends(&test.run(&narrow(&TURNS)), Vacuous, "refused 10000 actions");
    ends(&test.run(&narrow(&ending)), Holds, "10 model steps");
    let empty = counting(&TURNS, 99).strategy(|_| Just(None).prop_filter("no", |_| false));
    ends(&test.cases(1).run(&empty), Vacuous, "loosen its filter");
}

#[test]
fn the_last_check_sees_short_and_long_runs() {
    for wrong in [0, 3, 200] {
        let operations = counting(&TURNS, 999).check_last(|count, _| assert_ne!(count, wrong));
        let steps = ends(&Test::new().run(&operations), Violated, "after the last step: panicked");
        assert_eq!(steps.len(), wrong as usize);
    }
}

/// A model of an LRU cache of three keys, newest last. It needs a strategy: its `actions` panics.
struct Lru;

#[derive(Clone, Debug, PartialEq)]
enum Use {
    Put(u16),
    Get(u16),
    /// Removes the key at this index. The model panics if the index is out of range.
    Evict(usize),
}

impl Model for Lru {
    type State = Vec<u16>;
    type Action = Use;

    fn init_states(&self) -> Vec<Vec<u16>> {
        vec![Vec::new()]
    }

    fn actions(&self, _: &Vec<u16>, _: &mut Vec<Use>) {
        panic!("the strategy replaces this list");
    }

    fn next_state(&self, keys: &Vec<u16>, action: Use) -> Option<Vec<u16>> {
        let mut keys = keys.clone();
        match action {
            Use::Get(key) if !keys.contains(&key) => {}
            Use::Put(key) | Use::Get(key) => {
                keys.retain(|other| *other != key);
                keys.push(key);
            }
            Use::Evict(place) => _ = keys.remove(place),
        }
        Some(keys.split_off(keys.len().saturating_sub(3)))
    }
}

fn cache(right: fn(&Step<'_, Lru>) -> bool) -> Operations<'static, Lru, ()> {
    Operations::new(&Lru, |_| (), move |(), step| assert!(right(&step), "wrong")).strategy(|keys| {
        let used =
            prop_oneof![(0..4_096_u16).prop_map(Use::Put), (0..4_096_u16).prop_map(Use::Get)];
        match keys.len() {
            0 => used.boxed(),
            length => prop_oneof![4 => used, 1 => (0..length).prop_map(Use::Evict)].boxed(),
        }
    })
}

#[test]
fn arguments_are_drawn_and_shrunk() {
    ends(&Test::new().run(&cache(|_| true)), Holds, "51,200 model steps");
    for seed in 0..10 {
        let large = cache(|step| step.after.get(1) < Some(&3_000));
        let steps = ends(&Test::new().seed(seed).run(&large), Violated, "wrong");
        assert_eq!(steps, ["Put(0)", "Put(3000)"]);
    }
}

#[test]
fn shrinking_does_not_end_at_a_panic_of_the_model() {
    let report = Test::new().run(&cache(|step| *step.action != Use::Evict(1)));
    assert_eq!(ends(&report, Violated, "wrong").len(), 3, "{report}");
}

#[test]
fn a_seed_repeats_the_draws() {
    super::with_own_seeds(|| {
        let rare = cache(|step| *step.action != Use::Put(1_234));
        let found = Test::new().seed(5).run(&rare);
        let again = Test::new().seed(found.seed().unwrap()).cases(1).run(&rare);
        assert_eq!(again.to_string(), found.to_string());
    });
}

/// A pool that may hand out any of its four slots that is free.
struct Pool;

#[derive(Clone, Debug, PartialEq)]
enum Slot {
    Take(u8),
    Free(u8),
}

impl Model for Pool {
    type State = BTreeSet<u8>;
    type Action = Slot;

    fn init_states(&self) -> Vec<BTreeSet<u8>> {
        vec![BTreeSet::new()]
    }

    fn actions(&self, taken: &BTreeSet<u8>, actions: &mut Vec<Slot>) {
        actions
            .extend((0..4).map(|n| if taken.contains(&n) { Slot::Free(n) } else { Slot::Take(n) }));
    }

    fn next_state(&self, taken: &BTreeSet<u8>, action: Slot) -> Option<BTreeSet<u8>> {
        let (Slot::Take(slot) | Slot::Free(slot)) = action;
        Some(taken ^ &BTreeSet::from([slot]))
    }
}

fn pool(choose: fn(&BTreeSet<u8>) -> u8) -> Operations<'static, Pool, BTreeSet<u8>> {
    Operations::choosing(&Pool, BTreeSet::clone, move |taken, _, action| match *action {
        Slot::Take(_) => {
            let slot = choose(taken);
            taken.insert(slot);
            Slot::Take(slot)
        }
        Slot::Free(slot) => Slot::Free(taken.take(&slot).expect("the model has followed")),
    })
}

#[test]
fn the_model_follows_the_choice_of_the_code() {
    let checks = Cell::new(0);
    let lowest = pool(|taken| (0..).find(|slot| !taken.contains(slot)).unwrap());
    let lowest = lowest.check_each(|code, model| {
        checks.set(checks.get() + 1);
        assert_eq!(code, model);
    });
    ends(&Test::new().cases(10).run(&lowest), Holds, "2,000 model steps");
    assert_eq!(checks.get(), 2_010);
}

#[test]
fn a_choice_that_the_model_forbids_is_shown_as_it_happened() {
    super::with_own_seeds(|| {
        let report = Test::new().run(&pool(|taken| taken.len() as u8));
        let steps = ends(&report, Violated, "but `actions` does not offer it");
        assert_eq!(steps, ["Take(0)", "Take(1)", "Free(0)", "Take(1)"], "{report}");
    });
}
