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
use crate::cli::overview::Entry;
use crate::cli::select::Subject;
use crate::evidence::{Evidence, Target};
use crate::report::count;
use crate::targets::DefaultChecks;

/// The main job takes one in so many of the walks of a scope.
const SHARE: u64 = 10;

/// Searches the default scopes of a target, and takes a share of the walks of its other scopes.
pub(in crate::cli) fn quick_scopes(target: &Target, interrupt: &Arc<AtomicBool>) -> Vec<Entry> {
    let DefaultChecks { searched, walked, .. } = DefaultChecks::of(target);
    let entry = |scope: &'static Scope| {
        let (amount, exit, result) =
            check(target, scope, interrupt).unwrap_or_else(|why| (0, Exit::Internal, why));
        let mark = if exit == Exit::Holds { "✓" } else { "✗" };
        let heading =
            format!("  {mark} {} --scope {} · {}", target.name(), scope.name, scope.title);
        let lines = vec![heading, format!("      {result}")];
        Entry {
            model: target.name(),
            evidence: Evidence::Explored,
            amount,
            excused: 0,
            exit,
            lines,
        }
    };
    searched.into_iter().chain(walked).map(entry).collect()
}

/// The explored states, the exit, and the result in words.
fn check(
    target: &Target,
    scope: &'static Scope,
    interrupt: &Arc<AtomicBool>,
) -> Result<(u64, Exit, String), String> {
    let plan = Plan::new(Subject::within(target, Some(scope), (None, Preset::Quick), &[], None)?);
    let interrupt = Arc::clone(interrupt);
    if let Some(mut walks) = plan.walks.clone() {
        (walks.count, walks.interrupt) = (walks.count / SHARE, interrupt);
        let mut report = plan.walk(None, &walks);
        let situations = Situations::of_walks(&plan, &mut report).summary();
        let result = format!("{} · {} random walks · {situations}", report.verdict, report.walks);
        return Ok((0, exit_of(&report), result));
    }
    let options = Options { symmetry: plan.reduced, interrupt, ..Options::default() };
    let (report, findings) = Findings::of_search(&plan, &options, false)?;
    let (states, situations) = (report.outcome.distinct, findings.situations.summary());
    let baseline = findings.baseline.map(|text| format!(" · {text}")).unwrap_or_default();
    let result = format!("{} · {} states · {situations}{baseline}", report.verdict, count(states));
    Ok((states, findings.exit, result))
}
