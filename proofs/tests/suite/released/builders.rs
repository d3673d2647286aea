//! A user of the methods of `Check` and of `Operations`, which a4f660c added.

use std::time::Duration;

use bisim_checker::walk::WalkVerdict;
use bisim_checker::{Check, Fairness, Verdict};
use bisim_conformance::proptest::prelude::{Just, prop_oneof};
use bisim_conformance::{Operations, Step, Test};
use stateright::actor::ActorModel;
use stateright::{Expectation, Model, Property};

/// A tank that holds up to three units.
#[derive(Clone)]
struct Tank;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Valve {
    Fill,
    Drain,
}

impl Model for Tank {
    type State = u8;
    type Action = Valve;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<Valve>) {
        actions.extend([Valve::Fill, Valve::Drain]);
    }

    fn next_state(&self, level: &u8, valve: Valve) -> Option<u8> {
        match valve {
            Valve::Fill => (*level < 3).then_some(level + 1),
            Valve::Drain => level.checked_sub(1),
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("never overflows", |_, level| *level <= 3),
            Property::sometimes("is full", |_, level| *level == 3),
        ]
    }
}

fn turn(level: &mut u8, valve: Valve) {
    *level = if valve == Valve::Fill { *level + 1 } else { *level - 1 };
}

#[test]
fn a_check_takes_its_options() {
    let check = || Check::of(Tank).threads(1).timeout(Duration::from_secs(86_400));
    for check in [check().depth_first(), check().within_boundary_only(), check().classes(|it| it)] {
        let report = check.run();
        assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Holds, 4));
        assert!(!report.timed_out());
    }
    assert_eq!(check().until_decided().run().verdict, Verdict::Holds);
    check().walks(100, 1).assert_sampled();
}

#[test]
fn an_option_without_effect_leaves_the_verdict_and_the_properties() {
    for (most, verdict, walked) in
        [(2, Verdict::Holds, WalkVerdict::Sampled), (1, Verdict::Violated, WalkVerdict::Violated)]
    {
        let check = || {
            let model = ActorModel::new(most, ()).actors([vec![(0.into(), 'a'), (0.into(), 'b')]]);
            Check::of_actors(model.property(Expectation::Always, "few", |model, state| {
                state.actor_states[0].as_ref() <= &model.cfg
            }))
        };
        let fair = || check().fairness(&Fairness::progress());
        for report in [fair().run(), check().history_only("absent").run()] {
            assert_eq!((report.verdict, report.properties.len()), (verdict, 1), "{report}");
        }
        let searches = check().max_states(9).keep_going().depth_first().until_decided();
        for check in [fair(), check().history_only("absent"), searches] {
            assert_eq!(check.walks(10, 1).verdict, walked);
        }
    }
}

#[test]
fn operations_follow_a_model() {
    let apply = |level: &mut u8, step: Step<'_, Tank>| {
        assert_eq!(level, step.before);
        turn(level, *step.action);
        assert_eq!(level, step.after);
    };
    let operations = Operations::new(&Tank, |level| *level, apply)
        .strategy(|_| prop_oneof![Just(Valve::Fill), Just(Valve::Drain)])
        .check_each(|level: &mut u8, state| assert_eq!(level, state))
        .check_last(|level: u8, state| assert_eq!(level, *state))
        .deny_caught_panics();
    assert_eq!(Test::new().run(&operations).verdict(), Verdict::Holds);

    let stuck = Operations::choosing(&Tank, |level| *level, |_, _, _| Valve::Fill);
    assert_eq!(Test::new().run(&stuck).verdict(), Verdict::Violated);
}
