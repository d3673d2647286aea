//! Weakens each memory ordering of the implementation in turn, to test with loom that it is needed.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use bisim_loom::sync::probe::Weakening;
use bisim_models::common::Spec;

use super::{Algorithm, Group, Ordered, Survivor, Unobserved, explore, orderings};
use crate::checker::Verdict;
use crate::evidence::{ConformReport, Evidence};

/// Weakens each memory ordering of the algorithm in turn, and requires that loom then finds a
/// failure, unless the ordering is listed in `survivors`. Returns a report for each weakening, and
/// for each entry of `survivors` that matches no ordering.
///
/// A scenario that also fails with the original orderings is reported as a violation.
pub fn weaken<A: Algorithm>(
    survivors: &[Survivor],
    interrupt: &Arc<AtomicBool>,
) -> Vec<ConformReport> {
    let groups = A::weakened_in();
    if groups.is_empty() {
        return Vec::new();
    }
    let met = orderings(&groups, interrupt);
    if interrupt.load(Relaxed) {
        return vec![interrupted(A::Model::NAME, "interrupted while collecting the orderings")];
    }
    let (own, others) = met.into_iter().partition(|ordering| ordering.file().contains(A::SOURCE));
    let mut controls = Controls::new();
    let mut run = |weakening| run(&groups, weakening, &mut controls, interrupt);
    weaken_each(A::Model::NAME, (own, others), survivors, &mut run, interrupt)
}

/// Weakens each ordering in `own` in turn, and reports on each. Not generic, to compile only once.
fn weaken_each(
    target: &'static str,
    (own, others): (Vec<Ordered>, Vec<Ordered>),
    survivors: &[Survivor],
    run: &mut dyn FnMut(Weakening) -> Weakened,
    interrupt: &AtomicBool,
) -> Vec<ConformReport> {
    let mut reports = gone(target, survivors, &own);
    for ordering in &own {
        for (name, weakening) in ordering.weaker() {
            let made = format!("{ordering}, made {name}");
            let known =
                survivors.iter().find(|(site, _)| *site == made || *site == ordering.to_string());
            let seen = run(weakening);
            if interrupt.load(Relaxed) {
                reports.push(interrupted(target, &made));
                return reports;
            }
            let mut report = report(target, &made);
            judge(&mut report, seen, known);
            reports.push(report);
        }
    }
    if reports.is_empty() {
        let mut none = report(target, "nothing to weaken, every ordering is Relaxed");
        if !others.is_empty() {
            none = report(target, "the algorithm's own code has no ordering to weaken");
            none.figure("orderings of the locks and channels that it is built on", others.len());
        }
        reports.push(none);
    }
    reports
}

fn report(target: &'static str, what: &str) -> ConformReport {
    ConformReport::new(target, Evidence::Interleaved, format!("--weaken: {what}"))
}

/// Returns the `Truncated` report for a run that was interrupted.
fn interrupted(target: &'static str, what: &str) -> ConformReport {
    ConformReport { verdict: Verdict::Truncated, ..report(target, what) }
}

/// The result of weakening one ordering.
#[derive(Default)]
struct Weakened {
    executions: u64,
    /// The scenario that failed under the weaker ordering and its error, or `None` if all passed.
    killed: Option<(String, String)>,
    /// The error of the scenario in `killed` with the original orderings, if it fails then too.
    control_error: Option<String>,
}

/// The error, if any, of each scenario that has run with the original orderings. The key holds the
/// indices of the group and of the scenario.
type Controls = BTreeMap<(usize, usize), Option<String>>;

fn run<A: Algorithm>(
    groups: &[Group<A>],
    weakening: Weakening,
    controls: &mut Controls,
    interrupt: &Arc<AtomicBool>,
) -> Weakened {
    let mut weakened = Weakened::default();
    for (group_index, group) in groups.iter().enumerate() {
        let bounds = group.bounds(interrupt);
        for (index, scenario) in group.scenarios.iter().enumerate() {
            let run = |weakening| explore::<A, A::OnLoom>(scenario, &bounds, weakening, Unobserved);
            let seen = run(Some(weakening));
            weakened.executions += seen.executions;
            weakened.killed = seen.failure.map(|failure| (scenario.to_string(), failure.what));
            if weakened.killed.is_some() {
                let control = || run(None).failure.map(|failure| failure.what);
                weakened.control_error =
                    controls.entry((group_index, index)).or_insert_with(control).clone();
            }
            if weakened.killed.is_some() || interrupt.load(Relaxed) {
                return weakened;
            }
        }
    }
    weakened
}

/// Returns a `Violated` report for each entry of `survivors` that matches none of `orderings`.
fn gone(target: &'static str, survivors: &[Survivor], orderings: &[Ordered]) -> Vec<ConformReport> {
    let made = |ordering: &Ordered| {
        let site = ordering.to_string();
        let weaker = ordering.weaker().into_iter().map(|(name, _)| format!("{site}, made {name}"));
        weaker.chain([site.clone()]).collect::<Vec<_>>()
    };
    let sites: Vec<_> = orderings.iter().flat_map(made).collect();
    let gone = survivors.iter().filter(|(site, _)| !sites.iter().any(|known| known == site));
    let report = |(site, _): &Survivor| {
        let mut report = report(target, site);
        report.verdict = Verdict::Violated;
        report.divergence = Some("`SURVIVORS` lists an ordering that the code does not use".into());
        report
    };
    gone.map(report).collect()
}

fn judge(report: &mut ConformReport, seen: Weakened, known: Option<&Survivor>) {
    report.figure("executions", seen.executions);
    if let (Some((scenario, _)), Some(error)) = (&seen.killed, seen.control_error) {
        report.verdict = Verdict::Violated;
        report.divergence = Some(format!(
            "the code fails even with its own orderings, so fix that first: {error}, in {scenario}"
        ).into());
        return;
    }
    match (seen.killed, known) {
        (Some((scenario, what)), None) => {
            report.figure("killed by", what);
            report.figure("in", scenario);
            report
                .notes
                .push("the ordering is needed: a test fails when it is weakened".to_owned());
        }
        (None, Some((_, reason))) => {
            report.notes.push(format!("survives weakening, as expected: {reason}"))
        }
        (Some(_), Some(_)) => {
            report.verdict = Verdict::Violated;
            let why = "weakening this ordering fails a test: remove it from `SURVIVORS`";
            report.divergence = Some(why.into());
        }
        (None, None) => {
            report.verdict = Verdict::Violated;
            let why = "no test needs this ordering: add a scenario, or list it in `SURVIVORS`";
            report.divergence = Some(why.into());
        }
    }
}
