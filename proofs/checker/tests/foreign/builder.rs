//! No method of `Check` drops a property or a fairness, or is silently without effect.

use bisim_checker::walk::{Finding, WalkVerdict};
use bisim_checker::{
    Check, Classes, Fairness, Instance, PropertyVerdict, StepProperty, TemporalProperty, Verdict,
};
use stateright::actor::ActorModel;
use stateright::{Expectation, Property, Representative};

use super::{Small, classes, counter};

type Numbers = Small<u32>;

/// Action 0 idles, and action 1 advances through two stages. Each stage needs its own fairness.
fn two_steps() -> Small<(u32, bool)> {
    let model = Small::new((0, false), |&(stage, idles), action| match (stage, action) {
        (2, _) => None,
        (_, 0) => Some((stage, !idles)),
        _ => Some((stage + 1, idles)),
    });
    model.eventually(|_, state| state.0 == 2)
}

/// Weak fairness to the step out of one stage.
fn leaves(stage: u32) -> Fairness<Small<(u32, bool)>> {
    Fairness::weak("a stage", move |_, state: &(u32, bool), &action| {
        (state.0 == stage && action == 1).then_some(0)
    })
}

#[test]
fn each_fairness_applies() {
    let check = || Check::of(two_steps());
    for stage in [0, 1] {
        assert_eq!(check().fairness(&leaves(stage)).run().verdict, Verdict::Violated);
    }
    let both = || check().fairness(&leaves(0)).fairness(&leaves(1));
    both().run().assert_holds();
    both().depth_first().threads(3).run().assert_holds();
    both().walks(200, 0).assert_sampled();
    let add = |stage| move |it: Classes<_>| it.with_fairness(&two_steps(), &leaves(stage));
    check().classes(add(0)).classes(add(1)).run().assert_holds();
    check().fairness(&leaves(0)).classes(add(1)).run().assert_holds();
}

#[test]
fn a_later_call_of_classes_keeps_the_fairness() {
    let both = leaves(0).and(leaves(1));
    Check::of(two_steps()).fairness(&both).classes(|_| classes()).run().assert_holds();
    let at_once = || vec![TemporalProperty::eventually("at once", "", |_, _| true)];
    let fair = Check::of(two_steps()).classes(|it| it.with_fairness(&two_steps(), &both));
    let report = fair.classes(|it| it.with_temporal(at_once())).run();
    assert_eq!((report.verdict, report.properties.len()), (Verdict::Holds, 2), "{report}");
}

#[test]
fn a_later_call_of_classes_keeps_the_boundary_and_the_symmetry() {
    #[derive(Clone, Debug, Hash)]
    struct Pair([u8; 2]);

    impl Representative for Pair {
        fn representative(&self) -> Self {
            Self([self.0[0].min(self.0[1]), self.0[0].max(self.0[1])])
        }
    }

    let model = Small::new(Pair([0, 0]), |Pair([a, b]), side| Some(Pair([a + side, b + 1 - side])));
    let model = Small { within: |it: &Pair| !it.0.contains(&3), ..model };
    let check = Check::of(model.always(|_, it| !it.0.contains(&3)));
    let report = check.symmetry().within_boundary_only().classes(|_| classes()).run();
    assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Holds, 6), "{report}");
}

#[test]
fn later_properties_add_to_earlier_ones() {
    let step = |name, holds| vec![StepProperty::<Numbers>::always(name, "", holds)];
    let check =
        Check::of(counter(3)).classes(|it| it.with_steps(step("false", |_, _, _, _| false)));
    let report = check.classes(|it| it.with_steps(step("true", |_, _, _, _| true))).run();
    assert_eq!(report.violated().map(|it| it.info.name), Some("false"), "{report}");

    let live = |name, holds| vec![TemporalProperty::eventually(name, "", move |_, _| holds)];
    let check = Check::of(counter(3)).classes(|it| it.with_temporal(live("false", false)));
    let report = check.classes(|it| it.with_temporal(live("true", true))).run();
    assert_eq!(report.violated().map(|it| it.info.name), Some("false"), "{report}");
}

#[test]
fn an_option_that_applies_to_no_property_gets_a_note() {
    let safe = || Check::of(counter(3).always(|_, _| true)).fairness(&Fairness::progress());
    for findings in [safe().run().findings(), safe().walks(1, 0).findings()] {
        assert!(findings.contains("has no effect · `fairness`"), "{findings}");
    }
    let live = Check::of(two_steps()).fairness(&leaves(0)).run();
    assert!(!live.findings().contains("no effect"), "{live}");

    let actors = ActorModel::new((), ()).actors([vec![(0.into(), 'a')]]);
    let actors = actors.property(Expectation::Always, "linearizable", |_, _| true);
    let report = Check::of_actors(actors).history_only("linearisable").run();
    assert!(report.findings().contains("[\"linearizable\"]"), "{report}");
}

#[test]
fn walks_report_options_that_apply_only_to_a_search() {
    let check = || Check::of(counter(3).always(|_, _| true));
    for (check, option, verdict) in [
        (check().max_states(2), "`max_states`", WalkVerdict::Sampled),
        (check().keep_going(), "`keep_going`", WalkVerdict::Sampled),
        (check().depth_first(), "`depth_first`", WalkVerdict::Sampled),
        (check().until_decided(), "`until_decided`", WalkVerdict::Sampled),
        (check().until_reached("goal"), "`until_reached`", WalkVerdict::Truncated),
    ] {
        let report = check.walks(1, 0);
        assert_eq!(report.verdict, verdict, "{report}");
        assert!(report.to_string().contains(option), "{report}");
    }
}

#[test]
fn a_report_says_that_the_cause_of_a_leads_to_never_occurred() {
    for (first_cause, says_so) in [(4, true), (3, false)] {
        let cause = move |_: &Numbers, &n: &u32, instance| n == first_cause + instance as u32;
        let property = TemporalProperty::each_leads_to(2, "ends", "", cause, |_, &n, _| n == 3);
        let model = counter(3).always(|_, _| true).eventually(|_, &n| n == 3);
        let report = Check::of(model).classes(|it| it.with_temporal(vec![property])).run();
        report.assert_holds();
        let remark = "the cause never occurred";
        assert_eq!(report.findings().matches(remark).count(), usize::from(says_so), "{report}");
        let ends = &report.properties[1];
        assert_eq!((ends.cause_never_occurred, ends.info.source), (says_so, ""));
    }
}

/// An infinite binary tree, with an invariant that holds.
fn tree() -> Numbers {
    let tree = Small::new(1, |&n, action| Some(2 * n + u32::from(action)));
    let mut tree = tree.always(|_, _| true).sometimes(|_, &n| n == 20);
    tree.properties.push(Property::sometimes("far", |_, &n| n == 100));
    tree
}

#[test]
fn a_search_stops_at_its_goals() {
    for workers in [1, 3] {
        let check = |model| Check::of(model).threads(workers).max_states(99_999);
        let report = check(tree()).until_reached("goal").run();
        report.assert_reached("goal");
        assert_eq!((report.verdict, report.outcome.distinct), (Verdict::Truncated, 31), "{report}");
        assert!(report.conclusion().contains("truncated at the goal"), "{report}");
        let both = check(tree()).until_reached("far").until_reached("goal").until_decided().run();
        assert_eq!(both.outcome.distinct, 127, "{both}");

        let alone = Small { properties: Vec::new(), ..tree() }.sometimes(|_, &n| n == 20);
        check(alone).until_reached("goal").run().assert_holds();
        let open = check(tree().eventually(|_, &n| n == 0)).until_reached("goal").run();
        assert_eq!((open.verdict, open.outcome.distinct), (Verdict::Truncated, 31), "{open}");
        let wrong = check(tree().always(|_, &n| n != 3)).until_reached("goal").run();
        assert_eq!(wrong.verdict, Verdict::Violated);
    }
    let chain = counter(u32::MAX).always(|_, _| true).sometimes(|_, &n| n == 20);
    let report = Check::of(chain).depth_first().until_reached("goal").run();
    assert_eq!(report.outcome.distinct, 21, "{report}");
}

#[test]
fn until_reached_accepts_only_a_sometimes_property() {
    for name in ["gaol", "safe"] {
        let report = Check::of(tree()).until_reached(name).run();
        assert_eq!(report.verdict, Verdict::Truncated);
        assert!(report.conclusion().contains(r#"one of ["goal", "far"]"#), "{report}");
    }
}

#[test]
#[should_panic = "far · undecided"]
fn a_goal_that_is_not_reached_fails_a_test() {
    Check::of(tree()).until_reached("goal").run().assert_reached("far");
}

#[test]
#[should_panic = "violated: safe"]
fn a_violation_beside_the_goal_fails_a_test() {
    let wrong = Check::of(tree().always(|_, &n| n != 3)).keep_going();
    wrong.until_reached("goal").run().assert_reached("goal");
}

/// Returns the lengths of the stem and the cycle of the counterexample that random walks find, if
/// any. Asserts that the counterexample replays.
fn lasso(model: Numbers, classes: Classes<Numbers>) -> Option<(usize, usize)> {
    let model = model.always(|_, _| true);
    let report = Check::of(model.clone()).classes(|_| classes.clone()).walks(100, 0);
    let violated = report.violated()?;
    assert_eq!((report.verdict, violated.verdict), (WalkVerdict::Violated, Finding::Violated));
    let file = violated.file.as_ref().expect("a counterexample has a file");
    let replayed = Instance::of_model("Small", model, classes).replay(file).expect("it replays");
    assert_eq!(replayed.verdict, Verdict::Violated);
    Some((replayed.trace.stem.len(), replayed.trace.cycle.len()))
}

#[test]
fn walks_refute_an_eventually_at_a_dead_end_or_on_a_cycle() {
    let five = |model: Numbers| lasso(model.eventually(|_, &n| n == 5), classes());
    assert_eq!(five(counter(3)), Some((3, 0)));
    assert_eq!(five(Small::new(0, |&n, _| Some(3.min(n + 1)))), Some((3, 0)));
    assert_eq!(five(Small::new(0, |&n, _| Some(1 + n % 3))), Some((1, 3)));
    // A long walk almost surely leaves the cycle between 0 and 1 and reaches the goal 5. The walks
    // must still report that cycle.
    let hesitant = Small::new(0, |&n, action| (n < 2).then(|| if action == 0 { 1 - n } else { 5 }));
    assert_eq!(five(hesitant), Some((0, 2)));

    assert_eq!(five(counter(5)), None);
    assert_eq!(five(Small { within: |&n| n < 3, ..counter(9) }), None, "it goes on outside");
    let far = counter(1000).eventually(|_, &n| n == 1000);
    assert_eq!(lasso(far, classes()), None, "the end of a walk is no dead end");
}

#[test]
fn walks_refute_the_other_temporal_properties() {
    let walked = |property: TemporalProperty<Numbers>| {
        let classes = classes().with_temporal(vec![property.under(&Fairness::progress())]);
        lasso(Small::new(0, |&n, _| Some(1 + n % 3)), classes).is_some()
    };
    let is = |value| move |_: &Numbers, n: &u32| *n == value;
    for (value, is_violated) in [(0, true), (2, false)] {
        assert_eq!(walked(TemporalProperty::always_eventually("", "", is(value))), is_violated);
        assert_eq!(walked(TemporalProperty::leads_to("", "", is(3), is(value))), is_violated);
        let avoids = move |_: &Numbers, n: &u32| *n != value;
        assert_eq!(walked(TemporalProperty::eventually_always("", "", avoids)), !is_violated);
    }
}

#[test]
#[should_panic = "violated: live"]
fn a_refuted_eventually_fails_a_test_of_walks() {
    let model = counter(3).always(|_, _| true).eventually(|_, &n| n == 5);
    Check::of(model).walks(10, 0).assert_sampled();
}

#[test]
fn a_depth_first_search_reports_no_depth() {
    let dials = Small::new((0u8, 0u8), |&(a, b), dial| Some(((a + dial) % 8, (b + 1 - dial) % 8)));
    let check = || Check::of(dials.clone().always(|_, _| true)).threads(1);
    assert!(check().run().findings().contains("· depth 15 ·"));
    let report = check().depth_first().run();
    assert_eq!(report.properties[0].verdict, PropertyVerdict::Holds);
    assert_eq!(report.depth(), None);
    let text = report.findings();
    assert!(!text.contains("depth") && text.contains("longest path"), "{text}");
}

#[test]
fn the_guide_lists_the_changes_for_an_actor_of_an_older_stateright() {
    let page = include_str!("../../guide/stateright.md");
    let recipe = page.split("\n\n").find(|it| it.contains("Stateright 0.30")).unwrap();
    for word in ["Random", "Storage", "on_start", "`Ord`"] {
        assert!(recipe.contains(word), "{word}");
    }
}
