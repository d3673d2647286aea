//! A property that was not decided never holds.

use std::sync::Arc;

use bisim_checker::{Check, Cut, Options, PropertyVerdict, Verdict, check, stateright_search};

use super::{Small, classes, counter, searches};

/// Returns the verdict and the names of the undecided properties. Asserts that the outcome, the
/// report and the report's text agree on which properties are undecided.
fn undecided(model: &Small<u32>, options: &Options) -> (Verdict, Vec<&'static str>) {
    let outcome = check(Arc::new(model.clone()), &classes(), options);
    let names: Vec<_> = outcome.undecided().map(|property| property.name).collect();
    let report = model.report(options);
    assert_eq!(report.verdict, outcome.verdict());
    for property in &report.properties {
        let (name, is_open) = (property.info.name, property.verdict == PropertyVerdict::Undecided);
        assert_eq!(is_open, names.contains(&name));
        assert_eq!(is_open, report.to_string().contains(&format!("{name} · undecided")));
    }
    (report.verdict, names)
}

fn bounded() -> Small<u32> {
    Small { within: |&n| n < 5, ..counter(9) }.always(|_, _| true)
}

#[test]
fn an_eventually_is_undecided_unless_its_goal_comes_before_the_boundary() {
    for options in searches() {
        let never = bounded().eventually(|_, _| false);
        assert_eq!(undecided(&never, &options), (Verdict::Truncated, vec!["live"]));
        assert!(never.report(&options).holds_within_boundary());
        let outside = Small { initial: 7, ..never };
        assert_eq!(undecided(&outside, &options), (Verdict::Truncated, vec!["live"]));
        let soon = bounded().eventually(|_, &n| n == 2);
        assert_eq!(undecided(&soon, &options), (Verdict::Holds, vec![]));
    }
}

#[test]
fn a_violation_leaves_the_other_properties_undecided() {
    let mut model = counter(9).always(|_, &n| n < 8).eventually(|_, _| false);
    model.properties.push(stateright::Property::always("small", |_, &n| n < 2));
    assert_eq!(undecided(&model, &Options::default()), (Verdict::Violated, vec!["safe", "live"]));
}

#[test]
fn a_temporal_property_that_the_search_cannot_examine_is_undecided() {
    let model = counter(9).always(|_, _| true).eventually(|_, _| false);
    let symmetry = Options { symmetry: true, ..Options::default() };
    assert_eq!(undecided(&model, &symmetry), (Verdict::Truncated, vec!["live"]));
    assert!(!model.report(&symmetry).holds_within_boundary());
    let shallow = Options { max_depth: Some(3), ..Options::default() };
    assert_eq!(undecided(&model, &shallow), (Verdict::Truncated, vec!["safe", "live"]));
    let theirs = stateright_search(Arc::new(model), &classes(), &Options::default());
    assert_eq!(theirs.verdict(), Verdict::Truncated);
}

#[test]
fn an_early_end_names_its_cause_and_leaves_no_goal_unreached() {
    use PropertyVerdict::{Reached, Undecided, Unreached};

    let check = |goal| Check::of(counter(9).sometimes(goal));
    let (soon, never): (fn(&_, &_) -> _, fn(&_, &_) -> _) = (|_, &n| n == 2, |_, _| false);
    for (check, cut, verdict) in [
        (check(never), None, Unreached),
        (check(never).max_depth(3), Some(Cut::Depth), Undecided),
        (check(never).max_states(3), Some(Cut::States), Undecided),
        (check(soon).until_decided(), Some(Cut::Decided), Reached),
        (check(soon).until_reached("goal").depth_first(), Some(Cut::Goal), Reached),
    ] {
        let report = check.run();
        let verdicts: Vec<_> = report.properties.iter().map(|it| it.verdict).collect();
        assert_eq!((report.outcome.cut, verdicts), (cut, vec![verdict]), "{report}");
        assert_eq!(report.outcome.properties.len(), 1, "{report}");
    }
    let refused = check(soon).until_reached("unknown").run();
    assert_eq!((refused.outcome.cut, refused.properties.len()), (Some(Cut::Fault), 0));
}

#[test]
#[should_panic = "small: undecided: live"]
fn an_undecided_report_fails_a_test() {
    bounded().eventually(|_, _| false).report(&Options::default()).assert_holds();
}

#[test]
#[should_panic = "violated: safe\n   0  0\n   1  0 → 1"]
fn a_violated_outcome_fails_a_test_with_its_trace() {
    let model = Arc::new(counter(9).always(|_, &n| n < 1));
    check(model, &classes(), &Options::default()).assert_holds();
}
