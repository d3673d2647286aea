//! Models that panic, are not deterministic, or are past a limit.

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

use bisim_checker::report::CheckReport;
use bisim_checker::{
    Cut, Engine, Fairness, FaultKind, MOST_PROPERTIES, Options, PropertyVerdict, TemporalProperty,
    Verdict,
};

use super::{Small, classes, counter, searches};

/// The kind of the fault, and the number of steps to it.
fn fault(report: &CheckReport) -> (FaultKind, usize) {
    assert_eq!(report.verdict, Verdict::Violated, "{report}");
    let trace = report.fault_trace.as_ref();
    (report.fault().expect("there is a fault").kind, trace.expect("it has a trace").len())
}

/// Counts up, and panics in action 1 of state 5.
fn panicking() -> Small<u32> {
    Small::new(0, |&n, action| {
        assert!((n, action) != (5, 1), "five is too much");
        (action == 0 && n < 9).then_some(n + 1)
    })
}

#[test]
fn a_step_that_panics_has_its_trace() {
    for options in searches() {
        let report = panicking().always(|_, _| true).report(&options);
        assert_eq!(fault(&report), (FaultKind::Panic, 5));
        let verdicts: Vec<_> = report.properties.iter().map(|it| it.verdict).collect();
        assert_eq!(verdicts, [PropertyVerdict::Undecided]);
        assert_eq!((report.outcome.cut, report.violated), (Some(Cut::Fault), None));
        let text = report.to_string();
        assert!(text.contains("trace to the fault: 5 steps"), "{text}");
        assert!(text.ends_with("the model panics in the step 1: five is too much"), "{text}");
    }
}

#[test]
fn a_property_or_a_boundary_that_panics_has_its_trace() {
    for options in searches() {
        let invariant = counter(9).always(|_, &n| 1 / (3 - n) < 2);
        assert_eq!(fault(&invariant.report(&options)), (FaultKind::Panic, 3));
        // The `eventually` condition panics in state 3. With Stateright's engine, the trace ends
        // one step before that state.
        let steps = if options.engine == Engine::Bisim { 3 } else { 2 };
        let temporal = counter(9).eventually(|_, &n| 1 / (3 - n) > 2);
        assert_eq!(fault(&temporal.report(&options)), (FaultKind::Panic, steps));
        let boundary = Small { within: |&n| 1 / (3 - n) < 2, ..counter(9) };
        assert_eq!(fault(&boundary.report(&options)), (FaultKind::Panic, 2));
    }
}

#[test]
fn violations_before_a_panic_are_kept() {
    for options in searches() {
        let model = panicking().always(|_, &n| n != 2).always(|_, &n| n != 6);
        let report = model.report(&Options { keep_going: true, ..options });
        let lengths = report.properties.iter().map(|p| p.trace.as_ref().unwrap().len());
        assert_eq!(lengths.collect::<Vec<_>>(), [2, 6], "{report}");
        assert_eq!(fault(&report), (FaultKind::Panic, 5));
    }
}

/// Counts up to 9, but the step from 3 depends on the number of times that it was taken.
fn unsteady(next: fn(u32) -> u32) -> Small<u32> {
    let calls = AtomicU32::new(0);
    Small::new(0, move |&n, action| match (n, action) {
        (3, 0) => Some(next(calls.fetch_add(1, Relaxed))),
        (..9, 0) => Some(n + 1),
        _ => None,
    })
}

#[test]
fn a_step_that_depends_on_more_than_its_state_is_found() {
    for options in &searches()[..2] {
        // The successor of state 3 changes on every call, after the first call, or after the third.
        for next in [|n| 100 + n, |n| 100 + u32::from(n > 0), |n| 100 + u32::from(n > 2)] {
            let report = unsteady(next).always(|_, _| true).report(options);
            assert_eq!(fault(&report), (FaultKind::Nondeterminism, 3));
            let report = unsteady(next).always(|_, &n| n != 100).report(options);
            assert_eq!(fault(&report), (FaultKind::Nondeterminism, 3));
            assert!(report.conclusion().contains("safe; and the model is not deterministic"));
        }
    }
}

#[test]
fn a_state_that_is_computed_again_must_come_out_the_same() {
    let calls = AtomicU32::new(0);
    let tree = Small::new(vec![1u32], move |state, side| {
        let next = 2 * state[0] + u32::from(side);
        let differs = next == 30_000 && calls.fetch_add(1, Relaxed) > 0;
        (next < 1 << 15).then(|| vec![next + u32::from(differs)])
    });
    let report = tree.always(|_, _| true).report(&Options::default());
    assert_eq!(fault(&report), (FaultKind::Nondeterminism, 13));
}

#[test]
fn a_panic_in_a_wide_level_has_its_trace() {
    for options in &searches()[..2] {
        let tree = Small::new(vec![1u32], |state, side| Some(vec![2 * state[0] + u32::from(side)]));
        let report = tree.always(|_, state| 1 / state[0].abs_diff(30_000) < 2).report(options);
        assert_eq!(fault(&report), (FaultKind::Panic, 14));
    }
}

#[test]
fn a_property_that_depends_on_more_than_its_state_is_found() {
    static CALLS: AtomicU32 = AtomicU32::new(0);
    let model = counter(9).always(|_, _| CALLS.fetch_add(1, Relaxed) != 4);
    assert_eq!(fault(&model.report(&Options::default())), (FaultKind::Nondeterminism, 4));
}

#[test]
fn properties_are_checked_up_to_the_limit_and_refused_beyond() {
    for claim in [Small::always, Small::eventually] {
        let model = (1..MOST_PROPERTIES).fold(counter(3), |model, _| claim(model, |_, &n| n < 4));
        let model = claim(model, |_, &n| n == 4);
        let report = model.report(&Options { keep_going: true, ..Options::default() });
        assert_eq!(report.violated, Some(MOST_PROPERTIES - 1));
        let hold = report.properties.iter().filter(|p| p.verdict == PropertyVerdict::Holds);
        assert_eq!(hold.count(), MOST_PROPERTIES - 1);

        let refused = claim(model, |_, _| true).report(&Options::default());
        let text = refused.to_string();
        assert_eq!((refused.verdict, text.lines().count()), (Verdict::Truncated, 1));
        assert!(text.contains("257 properties"), "{text}");
    }
}

#[test]
fn the_limit_on_fairness_applies_to_each_property_separately() {
    let ends = || {
        let fairness = Fairness::weak("each state", |_, &n: &u32, _| Some(n as usize));
        TemporalProperty::eventually("ends", "", |_, &n| n == 100).under(&fairness)
    };
    counter(100).report_by(classes().with_temporal(vec![ends(), ends()])).assert_holds();
    let report = counter(200).report_by(classes().with_temporal(vec![ends()]));
    assert_eq!(
        (report.verdict, report.fault().unwrap().kind),
        (Verdict::Truncated, FaultKind::Limit)
    );
}
