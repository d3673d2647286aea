//! A violation in the explored part is reported, however the search ends.

use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use bisim_checker::report::CheckReport;
use bisim_checker::walk::WalkVerdict;
use bisim_checker::{Check, Classes, Cut, FaultKind, Options, PropertyVerdict, Verdict};

use super::{Small, counter, searches};

/// An infinite binary tree with a dead end, state 0, one step from its root. `visit` sees each
/// explored state.
fn dead_end(visit: impl Fn(u32) + Send + Sync + 'static) -> Small<u32> {
    let model = Small::new(1u32, move |&n, action| {
        visit(n);
        match (n, action) {
            (0, _) => None,
            (1, 0) => Some(0),
            _ => Some(n.wrapping_mul(2) + u32::from(action)),
        }
    });
    model.eventually(|_, &n| n > 1)
}

#[track_caller]
fn assert_dead_end(report: &CheckReport, cut: Cut) {
    let live = report
        .properties
        .iter()
        .find(|property| property.info.name == "live")
        .expect("it is listed");
    assert_eq!(
        (live.verdict, report.outcome.cut),
        (PropertyVerdict::Violated, Some(cut)),
        "{report}"
    );
    assert_eq!(
        (report.verdict, live.trace.as_ref().map(|it| it.len())),
        (Verdict::Violated, Some(1))
    );
}

#[test]
fn a_lasso_is_reported_after_an_interrupt() {
    for options in searches() {
        let interrupt = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&interrupt);
        let model = dead_end(move |n| _ = flag.fetch_or(n > 3_000, Relaxed));
        let options = Options { interrupt, ..options };
        assert_dead_end(&model.report(&options), Cut::Interrupt);
        options.interrupt.store(false, Relaxed);
        let open = Small { initial: 3, properties: Vec::new(), ..model }.eventually(|_, &n| n == 0);
        assert_eq!(open.report(&options).verdict, Verdict::Truncated, "its last states go on");
    }
}

#[test]
fn a_lasso_is_reported_after_another_violation_or_a_panic() {
    for options in searches() {
        let report = dead_end(|_| ()).always(|_, &n| n != 100).report(&options);
        assert_dead_end(&report, Cut::Violation);
        assert_eq!(report.violated().unwrap().info.name, "safe");
    }
    let report = dead_end(|n| assert_ne!(n, 100)).report(&Options::default());
    assert_dead_end(&report, Cut::Fault);
    assert_eq!(report.fault().unwrap().kind, FaultKind::Panic);
}

#[test]
fn a_state_that_panics_is_no_dead_end() {
    let model = Small::new(0u32, |&n, _| Some(n + 1).inspect(|&next| assert_ne!(next, 4)));
    let report = model.eventually(|_, _| false).report(&Options::default());
    assert_eq!(report.properties[0].verdict, PropertyVerdict::Undecided, "{report}");
}

#[test]
fn until_decided_finds_a_lasso_in_its_first_small_search() {
    let report = Check::of(dead_end(|_| ())).until_decided().max_states(99_999).run();
    assert_dead_end(&report, Cut::Violation);
    assert_eq!(report.outcome.distinct, 1 << 10);
}

#[test]
fn the_time_limit_ends_a_check_and_keeps_its_findings() {
    // On a busy machine, a short time limit may expire before the search has begun. Double the
    // limit until the search gets beyond depth 3.
    let mut reports = (0..).map(|doubled| {
        Check::of(dead_end(|_| ())).timeout(Duration::from_millis(20 << doubled)).run()
    });
    let report = reports.find(|report| report.outcome.depth > 3).unwrap();
    assert_dead_end(&report, Cut::TimeLimit);
    assert!(report.timed_out() && report.properties.len() == 1, "{report}");

    let safe = || Check::of(counter(u32::MAX).always(|_, _| true));
    let report = safe().timeout(Duration::from_millis(1)).run();
    assert!(report.conclusion().contains("truncated at the time limit"), "{report}");
    let walks = safe().timeout(Duration::from_millis(20)).walks(u64::MAX, 0);
    assert_eq!(walks.verdict == WalkVerdict::Sampled, walks.steps > 0, "{walks}");
    let small = Check::of(counter(3).always(|_, _| true)).timeout(Duration::MAX).run();
    assert!(small.verdict == Verdict::Holds && !small.timed_out());
}

#[test]
fn a_depth_first_search_handles_long_paths_and_reports_traces() {
    let long = Check::of(counter(100_000).always(|_, _| true)).depth_first().run();
    assert_eq!((long.verdict, long.outcome.distinct), (Verdict::Holds, 100_001));
    for workers in [1, 3] {
        let tree = Small::new(1u32, |&n, action| (n < 4096).then(|| 2 * n + u32::from(action)));
        let check = |model| Check::of(model).depth_first().threads(workers);
        let report = check(tree.clone().always(|_, &n| n != 5_000)).run();
        assert_eq!(report.violated().unwrap().trace.as_ref().unwrap().len(), 12);
        assert!(!report.to_string().contains("shortest trace:"), "{report}");
        let report = check(tree.clone().always(|_, &n| 1 / n.abs_diff(5_000) < 2)).run();
        assert_eq!(report.fault().unwrap().kind, FaultKind::Panic);
        assert_eq!(report.fault_trace.as_ref().unwrap().len(), 12);
        check(tree.clone().eventually(|_, &n| n >= 4096)).run().assert_holds();
        assert_eq!(check(tree.eventually(|_, &n| n > 4096)).run().verdict, Verdict::Violated);
    }
}

/// Reruns `test` in a child process with 600 MB of address space. Returns `true` in the child.
fn has_little_memory(test: &str) -> bool {
    const MARK: &str = "BISIM_TEST_HAS_LITTLE_MEMORY";
    if std::env::var_os(MARK).is_some() {
        return true;
    }
    let line = format!("ulimit -v 600000; exec \"$0\" --exact foreign::early_ends::{test}");
    let mut shell = Command::new("sh");
    shell
        .args(["-c", &line])
        .arg(std::env::current_exe().expect("the test has a file"))
        .env(MARK, "1");
    let output = bisim_test_support::output(&mut shell);
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
    false
}

#[test]
#[cfg(target_os = "linux")]
fn when_large_states_fill_the_memory() {
    if !has_little_memory("when_large_states_fill_the_memory") {
        return;
    }
    for bytes in [8 << 10, 1 << 20] {
        let model = Small::new((1u32, "x".repeat(bytes)), |(n, load), action| match (n, action) {
            (0, _) => None,
            (1, 0) => Some((0, load.clone())),
            _ => Some((2 * n + u32::from(action), load.clone())),
        });
        // For the smaller states, use `comparing_states` to keep them all in memory. Otherwise the
        // search would recompute wide levels, and need little memory.
        let check = |model| match bytes {
            ..=8192 => Check::of(model).classes(Classes::comparing_states),
            _ => Check::of(model),
        };
        let report = check(model.clone().always(|_, _| true)).run();
        assert_eq!((report.verdict, report.outcome.cut), (Verdict::Truncated, Some(Cut::Memory)));
        assert_dead_end(&check(model.eventually(|_, state| state.0 > 1)).run(), Cut::Memory);
    }
}
