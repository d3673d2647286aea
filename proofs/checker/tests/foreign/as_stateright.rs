//! Compares `Check` with Stateright, for methods in the README's migration table.

use std::collections::BTreeSet;

use bisim_checker::report::CheckReport;
use bisim_checker::walk::WalkVerdict;
use bisim_checker::{
    Check, Classes, Fairness, PropertyVerdict, TemporalProperty, Verdict, fingerprint,
};
use stateright::{Checker, Expectation, Model, Property};

use super::{Small, counter};

/// A graph with a boundary, guards in `next_state` and one to four properties, drawn from a seed.
#[derive(Clone, Copy, Debug)]
struct Random {
    seed: u64,
    /// Whether to drop the initial states that are outside the boundary. Stateright may fail to
    /// rebuild its paths if there is such a state.
    starts_within: bool,
}

impl Random {
    fn draw(self, purpose: &str, state: u64, bound: u64) -> u64 {
        fingerprint(&(self.seed, purpose, state)) % bound
    }

    fn state(self, purpose: &str, state: u64) -> u64 {
        self.draw(purpose, state, 1 + self.draw("states", 0, 80))
    }

    /// Returns whether `state` is in the random set named `purpose`, such as the states outside the
    /// boundary. The seed decides whether that set has no, few or many states.
    fn marks(self, purpose: &str, state: u64) -> bool {
        self.draw(purpose, state, 40) < [0, 1, 2, 8][self.draw(purpose, u64::MAX, 4) as usize]
    }
}

impl Model for Random {
    type State = u64;
    type Action = u64;

    fn init_states(&self) -> Vec<u64> {
        // Stateright would explore an initial state twice if it is listed twice.
        let states = (0..=self.draw("starts", 0, 3)).map(|index| self.state("start", index));
        let states = states.filter(|state| !self.starts_within || self.within_boundary(state));
        states.collect::<BTreeSet<_>>().into_iter().collect()
    }

    fn actions(&self, &state: &u64, actions: &mut Vec<u64>) {
        actions.extend(0..self.draw("actions", state, 6));
    }

    fn next_state(&self, state: &u64, action: u64) -> Option<u64> {
        let step = 8 * state + action;
        (self.draw("guard", step, 4) > 0).then(|| self.state("step", step))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let all = [
            Property::always("a", |model: &Self, &state| !model.marks("a", state)),
            Property::sometimes("b", |model: &Self, &state| model.marks("b", state)),
            Property::always("c", |model: &Self, state| model.within_boundary(state)),
            Property::sometimes("d", |model: &Self, &state| model.marks("d", state)),
        ];
        all.into_iter().take(1 + self.draw("properties", 0, 4) as usize).collect()
    }

    fn within_boundary(&self, &state: &u64) -> bool {
        !self.marks("outside", state)
    }
}

/// The properties that are violated or reached.
fn discoveries(report: &CheckReport) -> Vec<&'static str> {
    let found = report.properties.iter().filter(|property| property.trace.is_some());
    found.map(|property| property.info.name).collect()
}

#[test]
fn random_models_get_the_verdicts_and_the_counts_of_stateright() {
    let (mut complete, mut surprising) = (0, 0);
    for model in (0..400).map(|seed| Random { seed, starts_within: false }) {
        let theirs = Random { starts_within: true, ..model }.checker().spawn_bfs().join();
        let mut expected: Vec<_> = theirs.discoveries().into_keys().collect();
        expected.sort_unstable();
        let is_complete = expected.len() < model.properties().len();
        let check = || Check::of(model).threads(1 + model.seed as usize % 3).keep_going();
        for check in [check(), check().until_decided(), check().depth_first()] {
            let ours = check.within_boundary_only().run();
            assert_eq!(discoveries(&ours), expected, "{model:?}: {ours}");
            assert_eq!(ours.fault(), None, "{model:?}");
            for (own, found) in model.properties().iter().zip(&ours.properties) {
                let is_found = expected.contains(&own.name);
                assert_eq!(found.verdict, PropertyVerdict::of(&own.expectation, is_found));
            }
            if is_complete {
                let counts = (theirs.unique_state_count() as u64, theirs.state_count() as u64);
                assert!(ours.outcome.complete(), "{model:?}: {ours}");
                assert_eq!((ours.outcome.distinct, ours.outcome.generated), counts, "{model:?}");
            }
        }
        complete += u32::from(is_complete);
        surprising += u32::from(discoveries(&check().run()) != expected);
    }
    assert!(
        complete > 100 && surprising > 40,
        "{complete} complete, {surprising} with the default"
    );
}

fn up_to_three() -> Small<u32> {
    let model = Small { within: |&n| n <= 3, ..counter(9) };
    model.always(|_, &n| n <= 3).sometimes(|_, &n| n == 4)
}

#[test]
fn a_state_outside_the_boundary_is_marked() {
    let report = Check::of(up_to_three()).run();
    assert!(report.properties.iter().all(|property| property.ends_outside_boundary), "{report}");
    let text = report.to_string();
    assert!(text.contains("reached in 4 steps · the last state is outside the boundary"), "{text}");
    assert!(text.contains("3→4  ✗ outside the boundary"), "{text}");
    assert!(text.ends_with("violated: safe (outside the boundary)"), "{text}");

    let at_once = Check::of(Small { initial: 7, ..up_to_three() }).run().to_string();
    assert!(at_once.contains("   0  7  ✗ outside the boundary"), "{at_once}");
    let reached = Small { properties: Vec::new(), ..up_to_three() }.sometimes(|_, &n| n == 4);
    let reached = Check::of(reached).run().conclusion();
    assert!(reached.ends_with("reached outside the boundary: goal"), "{reached}");
    let walked = Check::of(up_to_three()).walks(5, 0);
    assert!(walked.conclusion().ends_with("safe (outside the boundary)"), "{walked}");
    let within = Check::of(counter(9).always(|_, &n| n <= 3)).run().to_string();
    assert!(!within.contains("boundary"), "{within}");
}

#[test]
fn within_boundary_only_ignores_states_outside_the_boundary() {
    let check = |model| Check::of(model).within_boundary_only();
    let report = check(up_to_three()).run();
    let verdicts: Vec<_> = report.properties.iter().map(|property| property.verdict).collect();
    assert_eq!(verdicts, [PropertyVerdict::Holds, PropertyVerdict::Unreached]);
    assert_eq!(check(up_to_three()).walks(5, 0).verdict, WalkVerdict::Sampled);

    let stuck = up_to_three().eventually(|_, &n| n == 4);
    assert!(stuck.clone().checker().spawn_bfs().join().discovery("live").is_some());
    assert_eq!(check(stuck).run().violated().unwrap().info.name, "live");
}

/// An infinite binary tree.
fn endless() -> Small<u32> {
    Small::new(1, |&n, action| Some(2 * n + u32::from(action)))
}

#[test]
fn a_search_can_stop_when_every_property_is_decided() {
    for workers in [1, 3] {
        let check = |model| Check::of(model).threads(workers).until_decided().max_states(99_999);
        let report = check(endless().sometimes(|_, &n| n == 20)).run();
        assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Holds, 31), "{report}");
        let both = endless().sometimes(|_, &n| n == 20).always(|_, &n| n != 2);
        let report = check(both).keep_going().run();
        assert_eq!((discoveries(&report), report.outcome.distinct), (vec!["goal", "safe"], 31));
        let open = endless().sometimes(|_, &n| n == 20).always(|_, _| true);
        assert_eq!(check(open).run().verdict, Verdict::Truncated);
    }
}

#[test]
fn the_same_bound_on_the_depth_gives_the_same_count() {
    let model = endless().always(|_, _| true);
    let theirs = model.clone().checker().target_max_depth(7).spawn_bfs().join();
    let ours = Check::of(model).max_depth(7).run().outcome.distinct;
    assert_eq!((ours, theirs.unique_state_count()), (127, 127));
}

/// Action 0 goes back and forth between 0 and 1, and action 1 ends in 2.
fn hesitant() -> Small<u32> {
    let model = Small::new(0, |&n, action| (n < 2).then(|| if action == 0 { 1 - n } else { 2 }));
    model.eventually(|_, &n| n == 2)
}

#[test]
fn a_fairness_gives_the_models_own_eventually_one_verdict() {
    assert_eq!(Check::of(hesitant()).run().verdict, Verdict::Violated);
    let each = Fairness::weak("each action", |_, _, &action: &u8| Some(action.into()));
    let fair = Check::of(hesitant()).fairness(&each).run();
    assert_eq!((fair.verdict, fair.properties.len()), (Verdict::Holds, 1), "{fair}");

    let mut model = hesitant();
    let other = Property { expectation: Expectation::Eventually, name: "1", ..model.properties[0] };
    model.properties.push(Property { condition: |_, &n| n == 1, ..other });
    let same_name = TemporalProperty::eventually("live", "", |_, &n| n == 2).under(&each);
    let report = Check::of(model).classes(|it| Classes::with_temporal(it, vec![same_name])).run();
    let verdicts: Vec<_> = report.properties.iter().map(|it| (it.info.name, it.verdict)).collect();
    assert_eq!(verdicts, [("live", PropertyVerdict::Holds), ("1", PropertyVerdict::Violated)]);
    assert_eq!(report.violated().unwrap().trace.as_ref().unwrap().len(), 1, "{report}");
}

#[test]
fn check_runs_walks_up_to_max_depth() {
    let model = counter(600).always(|_, &n| n < 500);
    Check::of(model.clone()).walks(3, 0).assert_sampled();
    assert_eq!(Check::of(model).max_depth(550).walks(3, 0).verdict, WalkVerdict::Violated);
}

#[test]
#[should_panic = "goal · undecided: no walk reaches it"]
fn walks_that_miss_a_goal_fail_a_test() {
    Check::of(counter(9).sometimes(|_, &n| n == 10)).walks(3, 0).assert_sampled();
}

#[test]
fn the_guide_names_the_version_of_stateright() {
    let page = include_str!("../../guide/stateright.md");
    let manifest = include_str!("../../../../Cargo.toml");
    let line = manifest.lines().find(|line| line.starts_with("stateright = ")).unwrap();
    let version = line.split_once(" #").map_or(line, |(dependency, _reason)| dependency);
    assert!(page.contains(&format!("`{version}`")));
}
