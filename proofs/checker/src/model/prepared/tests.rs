//! Tests that a search keeps its violations and examples if it is interrupted when it restarts.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI32, Ordering::Relaxed};

use stateright::{Model, Property};

use crate::{Classes, Cut, Options, Prepared, PropertyVerdict, UntypedOutcome};

#[expect(clippy::disallowed_types, reason = "other people's models use it")]
type Set = stateright::util::HashableHashSet<u8>;
type State = (u32, Set, Set);

fn at(count: u32) -> State {
    (count, Set::new(), Set::new())
}

/// A model that counts from 0 to 2,000, except that the step from 1,000 leads to the state `jump`.
struct Counter {
    jump: State,
    has_jumped: AtomicBool,
    /// The number of `init_states` calls after the step to `jump`, before one sets `interrupt`.
    starts_left: AtomicI32,
    interrupt: Arc<AtomicBool>,
}

impl Model for Counter {
    type State = State;
    type Action = ();

    fn init_states(&self) -> Vec<State> {
        if self.has_jumped.load(Relaxed) && self.starts_left.fetch_sub(1, Relaxed) == 0 {
            self.interrupt.store(true, Relaxed);
        }
        vec![at(0)]
    }

    fn actions(&self, state: &State, actions: &mut Vec<()>) {
        actions.extend((state.0 < 2000).then_some(()));
    }

    fn next_state(&self, &(count, ..): &State, (): ()) -> Option<State> {
        self.has_jumped.fetch_or(count == 1000, Relaxed);
        Some(if count == 1000 { self.jump.clone() } else { at(count + 1) })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("safe", |_, state| state.0 != 500),
            Property::<Self>::sometimes("goal", |_, state| state.0 == 600),
            Property::<Self>::eventually("live", |_, state| state.0 == 2000),
        ]
    }
}

/// Checks a `Counter` repeatedly, with the interrupt one `init_states` call later each time, until
/// a check is not interrupted. Asserts that each outcome has the counterexample to "safe" and the
/// path to "goal". Returns the first outcome.
fn assert_keeps_findings(jump: &State, until_decided: bool) -> UntypedOutcome {
    let outcomes = (0..).map(|starts| {
        let options = Options { keep_going: true, ..Options::default() };
        let model = Counter {
            jump: jump.clone(),
            has_jumped: AtomicBool::new(false),
            starts_left: AtomicI32::new(starts),
            interrupt: Arc::clone(&options.interrupt),
        };
        let mut prepared = Prepared::new(Arc::new(model), &Classes::one("up").stopping_anywhere());
        prepared.strategy.until_decided = until_decided;
        let outcome = prepared.check(&options);
        let steps = |index: usize| Some(outcome.properties[index].path.as_ref()?.steps.len());
        assert_eq!(
            (steps(0), steps(1), outcome.fault.clone()),
            (Some(500), Some(600), None),
            "start {starts}"
        );
        assert_eq!((outcome.violated(), outcome.distinct > 1000), (Some(0), true));
        outcome
    });
    let mut interrupted: Vec<_> =
        outcomes.take_while(|it| it.cut == Some(Cut::Interrupt)).collect();
    interrupted.remove(0)
}

#[test]
fn a_violation_and_an_example_survive_a_restart_to_record_the_graph() {
    let outcome = assert_keeps_findings(&at(999), false);
    assert_eq!(outcome.properties[2].verdict, PropertyVerdict::Violated);
}

#[test]
fn a_violation_and_an_example_survive_a_restart_for_adjacent_sets() {
    let outcome = assert_keeps_findings(&(1001, Set::from_iter([1]), Set::new()), false);
    assert_eq!(outcome.properties[2].verdict, PropertyVerdict::Undecided);
}

#[test]
fn a_violation_and_an_example_survive_a_restart_with_a_larger_state_limit() {
    let outcome = assert_keeps_findings(&at(1001), true);
    assert_eq!(outcome.properties[2].verdict, PropertyVerdict::Undecided);
}
