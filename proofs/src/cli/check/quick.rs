//! The scopes that `bisim` checks without arguments.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bisim_models::common::Preset;
use bisim_models::scope::Scope;

use super::findings::Findings;
use super::plan::Plan;
use super::situations::Situations;
use super::walks::exit_of;
use crate::checker::Options;
use crate::cli::exit::Exit;
use crate::cli::overview::{Entry, Kind};
use crate::cli::select::Subject;
use crate::evidence::Target;
use crate::report::count;

/// `bisim` without arguments divides each scope's number of random walks by this.
const SHARE: u64 = 10;

/// Searches `scope`, or runs a fraction of its random walks, and returns the summary's entry.
pub(in crate::cli) fn quick_scope(
    target: &Target,
    scope: &'static Scope,
    interrupt: &Arc<AtomicBool>,
) -> Entry {
    let (kind, states, exit, result) = check(target, scope, interrupt)
        .unwrap_or_else(|why| (Kind::Walks(0), 0, Exit::Internal, why));
    let mark = if exit == Exit::Holds { "✓" } else { "✗" };
    let heading = format!("  {mark} {} --scope {} · {}", target.name(), scope.name, scope.title);
    Entry::new(target, kind, states, exit, vec![heading, format!("      {result}")])
}

/// Checks `scope`. Returns the kind of check, the state count, the exit code and a result line.
fn check(
    target: &Target,
    scope: &'static Scope,
    interrupt: &Arc<AtomicBool>,
) -> Result<(Kind, u64, Exit, String), String> {
    let plan = Plan::new(Subject::within(target, Some(scope), (None, Preset::Quick), &[], None)?);
    let interrupt = Arc::clone(interrupt);
    if let Some(mut walks) = plan.walks.clone() {
        (walks.count, walks.interrupt) = (walks.count / SHARE, interrupt);
        let mut report = plan.walk(None, &walks);
        let situations = Situations::of_walks(&plan, &mut report).summary();
        let result = format!("{} · {} random walks · {situations}", report.verdict, report.walks);
        return Ok((Kind::Walks(report.walks), 0, exit_of(&report), result));
    }
    let options = Options { symmetry: plan.reduced, interrupt, ..Options::default() };
    let (report, findings) = Findings::of_search(&plan, &options, false)?;
    let (states, situations) = (report.outcome.distinct, findings.situations.summary());
    let baseline = findings.baseline.map(|text| format!(" · {text}")).unwrap_or_default();
    let result = format!("{} · {} states · {situations}{baseline}", report.verdict, count(states));
    Ok((Kind::of_search(&report), states, findings.exit, result))
}
