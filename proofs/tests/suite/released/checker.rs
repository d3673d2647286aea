//! A user of `bisim-checker`.

use std::process::ExitCode;
use std::sync::Arc;

use bisim_checker::{
    ActionCount, Classes, Cut, Engine, GraphFigures, Options, Outcome, Path, PropertyOutcome,
    PropertyVerdict, Verdict, check, report,
};
use stateright::{Model, Property};

/// A state with the released bounds alone: it has neither `Eq` nor a serde form.
#[derive(Clone, Debug, Hash)]
struct Height(u8);

struct Ladder;

impl Model for Ladder {
    type State = Height;
    type Action = Height;

    fn init_states(&self) -> Vec<Height> {
        vec![Height(0)]
    }

    fn actions(&self, _: &Height, actions: &mut Vec<Height>) {
        actions.push(Height(1));
    }

    fn next_state(&self, state: &Height, step: Height) -> Option<Height> {
        (state.0 < 3).then_some(Height(state.0 + step.0))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("low", |_, state: &Height| state.0 < 3)]
    }
}

fn options(max_depth: Option<u32>) -> Options {
    Options {
        engine: Engine::Bisim,
        workers: 1,
        max_states: None,
        max_depth,
        keep_going: true,
        interrupt: Arc::default(),
        progress: false,
        expected: None,
        hosts: None,
        symmetry: false,
        examples: true,
        temporal: true,
    }
}

#[test]
fn an_outcome_has_its_fields_and_variants() {
    let classes = Classes::one("climb").stopping_anywhere();
    let Outcome {
        distinct,
        generated: _,
        depth,
        cut,
        properties,
        graph,
        actions,
        engine,
        workers,
        elapsed: _,
        peak_bytes: _,
        omission_probability: _,
    } = check(Arc::new(Ladder), &classes, &options(None));
    assert_eq!((distinct, depth, workers), (4, 4, 1));
    assert_eq!(actions, [ActionCount { name: "climb", taken: 3 }]);
    let (Engine::Bisim | Engine::StaterightBfs | Engine::StaterightDfs) = engine;
    let (None | Some(Cut::Depth | Cut::Violation | Cut::States | Cut::Memory | Cut::Interrupt)) =
        cut;
    let (None | Some(GraphFigures { edges: _, elapsed: _, left_boundary: _ })) = graph;
    let PropertyOutcome { name, expectation: _, verdict, path, cycle: _ } = &properties[0];
    let found = match verdict {
        PropertyVerdict::Violated | PropertyVerdict::Reached => true,
        PropertyVerdict::Holds | PropertyVerdict::Unreached => false,
    };
    let Path { initial, steps } = path.as_ref().unwrap();
    assert_eq!((*name, found, initial.0, steps.len()), ("low", true, 0, 3));
    super::is_send_and_sync::<(Options, Outcome<Height, Height>, Classes<Ladder>)>();
}

#[test]
fn a_verdict_is_an_exit_code() {
    for (max_depth, expected) in [(None, 2), (Some(1), 4)] {
        let verdict = report("ladder", Ladder, Classes::one("climb"), &options(max_depth)).verdict;
        let code = match verdict {
            Verdict::Holds => 0,
            Verdict::Violated => 2,
            Verdict::Vacuous => 3,
            Verdict::Truncated => 4,
        };
        assert_eq!((code, ExitCode::from(verdict)), (expected, ExitCode::from(expected)));
    }
}
