//! Random walks through a user's model.

use std::sync::atomic::Ordering;

use bisim_checker::walk::{Finding, WalkOptions, WalkReport, WalkVerdict, walk, walk_weighted};
use bisim_checker::{Classes, Instance, NO_DEADLOCK, StepProperty, Verdict};
use stateright::{Model, Property};

/// A model whose state is a height and an unrelated counter. Each field is the height, if any, at
/// which the invariant fails, no action is enabled, `Climb` panics, or the boundary is crossed.
#[derive(Clone, Copy, Default)]
struct Ladder {
    forbidden: Option<u32>,
    stuck: Option<u32>,
    panics: Option<u32>,
    outside: Option<u32>,
}

#[derive(Clone, Debug, Hash, PartialEq)]
enum Step {
    Climb,
    Fall,
    Fidget,
}

impl Model for Ladder {
    type State = (u32, u32);
    type Action = Step;

    fn init_states(&self) -> Vec<(u32, u32)> {
        vec![(0, 0)]
    }

    fn actions(&self, &(height, _): &(u32, u32), actions: &mut Vec<Step>) {
        if self.stuck != Some(height) {
            actions.extend([Step::Climb, Step::Fall, Step::Fidget]);
        }
    }

    fn next_state(&self, &(height, other): &(u32, u32), step: Step) -> Option<(u32, u32)> {
        Some(match step {
            Step::Climb if self.panics == Some(height) => panic!("rung {height} breaks"),
            Step::Climb => (height + 1, other),
            Step::Fall => (0, other),
            Step::Fidget => (height, other + 1),
        })
    }

    fn within_boundary(&self, &(height, _): &(u32, u32)) -> bool {
        self.outside != Some(height)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::eventually("moves", |_, &state| state != (0, 0)),
            Property::<Self>::always("low", |ladder, state| ladder.forbidden != Some(state.0)),
            Property::<Self>::sometimes("up", |_, state| state.0 == 2),
            Property::<Self>::sometimes("the top", |_, state| state.0 == u32::MAX),
        ]
    }
}

fn classes() -> Classes<Ladder> {
    Classes::one("step")
}

fn walked(ladder: Ladder) -> WalkReport {
    walk("ladder", ladder, classes(), &WalkOptions::new(100))
}

fn forbidden(height: u32) -> Ladder {
    Ladder { forbidden: Some(height), ..Ladder::default() }
}

/// Returns the name of the property that walks violate and the length of its trace. Asserts that
/// the trace replays.
fn violation(ladder: Ladder, classes: Classes<Ladder>) -> (&'static str, usize) {
    let report = walk("ladder", ladder, classes.clone(), &WalkOptions::new(100));
    assert_eq!(report.verdict, WalkVerdict::Violated, "{report}");
    let violated = report.violated().expect("it is violated");
    let model = Instance::of_model("ladder", ladder, classes);
    let replayed = model.replay(violated.file.as_ref().expect("a trace")).expect("it replays");
    assert_eq!(replayed.verdict, Verdict::Violated);
    (violated.info.name, replayed.trace.len())
}

/// With equal weights for its actions, a walk would almost never climb 60 rungs without a fall.
/// Each walk draws its own weights, so some walks rarely fall.
#[test]
fn a_deep_violation_is_found_and_shortened() {
    assert_eq!(violation(forbidden(60), classes()), ("low", 60));
}

#[test]
fn initial_states_deadlocks_and_steps_are_checked() {
    assert_eq!(violation(forbidden(0), classes()), ("low", 0));
    let stuck = Ladder { stuck: Some(7), ..Ladder::default() };
    assert_eq!(violation(stuck, classes()), (NO_DEADLOCK, 7));
    let soft = StepProperty::<Ladder>::always("soft", "", |_, from, _, to| from.0 < to.0 + 5);
    assert_eq!(violation(Ladder::default(), classes().with_steps(vec![soft])), ("soft", 6));
}

#[test]
fn a_walk_checks_a_state_outside_the_boundary_but_does_not_explore_it() {
    assert_eq!(violation(Ladder { outside: Some(4), ..forbidden(4) }, classes()), ("low", 4));
    assert_eq!(walked(Ladder { outside: Some(4), ..forbidden(5) }).verdict, WalkVerdict::Sampled);
    assert_eq!(walked(Ladder { outside: Some(0), ..forbidden(1) }).verdict, WalkVerdict::Vacuous);
}

#[test]
fn no_property_is_said_to_hold() {
    let report = walked(Ladder::default());
    assert_eq!((report.verdict, report.walks), (WalkVerdict::Sampled, 100));
    assert_eq!(report.properties.len(), 5);
    for property in &report.properties {
        let name = property.info.name;
        let expected = if name == "up" { Finding::Reached } else { Finding::Undecided };
        assert_eq!((property.verdict, property.examined), (expected, true), "{name}");
    }
    let text = report.to_string();
    assert!(text.contains("ladder: sampled") && !text.contains("holds"), "{text}");
}

#[test]
fn temporal_properties_can_be_left_out() {
    let stuck = Ladder { stuck: Some(0), ..Ladder::default() };
    assert_eq!(violation(stuck, classes().stopping_anywhere()), ("moves", 0));
    let mut options = WalkOptions::new(1);
    options.temporal = false;
    let report = walk("ladder", stuck, classes().stopping_anywhere(), &options);
    let moves = report.properties.iter().find(|it| it.info.name == "moves").unwrap();
    assert_eq!((moves.verdict, moves.examined), (Finding::Undecided, false));
}

#[test]
fn a_panic_gets_its_trace() {
    let report = walked(Ladder { panics: Some(9), ..Ladder::default() });
    assert_eq!(report.verdict, WalkVerdict::Violated);
    assert!(report.conclusion().ends_with("Climb: rung 9 breaks"), "{report}");
    let trace = report.fault_trace.unwrap();
    let climbs = trace.stem.iter().rev().take_while(|step| step.action != "Fall");
    assert_eq!(climbs.filter(|step| step.action == "Climb").count(), 9);
}

#[test]
fn the_seed_decides_the_result_whatever_the_workers() {
    for ladder in [Ladder::default(), forbidden(48)] {
        let run = |seed, workers| {
            let mut options = WalkOptions::new(900);
            (options.seed, options.workers, options.depth) = (seed, workers, 50);
            let report = walk("ladder", ladder, classes(), &options);
            (report.walks, report.steps, serde_json::to_value(report.properties).unwrap())
        };
        assert_eq!(run(1, 1), run(1, 3));
        assert_ne!(run(1, 1), run(2, 1));
    }
}

#[test]
fn weights_and_depth_are_obeyed() {
    let climbs = |height| {
        let weight = |_: &_, _: &_, step: &Step| u32::from(*step == Step::Climb);
        walk_weighted("ladder", forbidden(height), classes(), weight, &WalkOptions::new(1)).verdict
    };
    assert_eq!((climbs(399), climbs(400)), (WalkVerdict::Violated, WalkVerdict::Sampled));
}

#[test]
fn an_interrupt_ends_the_walks() {
    let options = WalkOptions::new(u64::MAX);
    let interrupts = |_: &_, _: &_, _: &_| options.interrupt.swap(true, Ordering::Relaxed).into();
    let report = walk_weighted("ladder", Ladder::default(), classes(), interrupts, &options);
    assert_eq!((report.verdict, report.walks), (WalkVerdict::Truncated, 1));
}
