//! The named situations that a check has reached, and those that it has not.

use bisim_models::scope::Scope;
use serde::Serialize;

use super::plan::Plan;
use crate::checker::PropertyVerdict;
use crate::checker::walk::{Finding, WalkReport};
use crate::evidence::CheckReport;
use crate::report::{Picture, Trace, counted, line};

#[derive(Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Reach {
    Reached,
    /// A complete search has not reached it.
    Unreachable,
    Undecided,
}

#[derive(Serialize)]
struct Situation {
    name: &'static str,
    source: &'static str,
    verdict: Reach,
    /// True if the scope must reach it.
    required: bool,
    /// The number of walks that have reached it; none in a search.
    walks: Option<u64>,
    trace: Option<Trace>,
}

/// All situations of a model; none if it has no scopes.
#[derive(Serialize)]
pub(super) struct Situations(Vec<Situation>);

impl Situations {
    /// Takes the situations out of the properties of a search.
    pub(super) fn of_search(plan: &Plan<'_>, report: &mut CheckReport) -> Self {
        let found = plan.scoped.map(|scoped| scoped.take_situations(report)).unwrap_or_default();
        let missed = if report.outcome.complete() { Reach::Unreachable } else { Reach::Undecided };
        let all = found.into_iter().map(|found| Situation {
            name: found.info.name,
            source: found.info.source,
            verdict: if found.verdict == PropertyVerdict::Reached {
                Reach::Reached
            } else {
                missed
            },
            required: plan.required.contains(&found.info.name),
            walks: None,
            trace: found.trace,
        });
        Self(all.collect())
    }

    /// Takes the situations out of the properties of walks.
    pub(super) fn of_walks(plan: &Plan<'_>, report: &mut WalkReport) -> Self {
        let names = plan.scoped.map(|scoped| scoped.situations()).unwrap_or_default();
        let found = report.properties.extract_if(.., |found| names.contains(&found.info.name));
        let all = found.map(|found| Situation {
            name: found.info.name,
            source: found.info.source,
            verdict: if found.verdict == Finding::Reached {
                Reach::Reached
            } else {
                Reach::Undecided
            },
            required: plan.required.contains(&found.info.name),
            walks: Some(found.walks),
            trace: found.trace,
        });
        Self(all.collect())
    }

    /// A required situation that was not reached.
    pub(super) fn missed(&self) -> Option<&'static str> {
        self.0.iter().find(|s| s.required && s.verdict != Reach::Reached).map(|s| s.name)
    }

    /// The number of those that were reached, in words.
    pub(super) fn summary(&self) -> String {
        let reached = self.0.iter().filter(|s| s.verdict == Reach::Reached).count();
        format!("{reached} of {} rare states reached", self.0.len())
    }

    /// Returns a clause for the last line: the number of unreached situations, and the command for
    /// the first of the scopes that must reach most of them. It is empty if all were reached.
    pub(super) fn advice(&self, plan: &Plan<'_>) -> String {
        let missed: Vec<_> = self.0.iter().filter(|s| s.verdict != Reach::Reached).collect();
        let gain =
            |scope: &&Scope| missed.iter().filter(|s| scope.reaches.contains(&s.name)).count();
        let scopes = plan.scoped.iter().flat_map(|model| model.scopes);
        let current = plan.subject.scope.map(|scope| scope.name);
        let scopes = scopes.filter(|scope| Some(scope.name) != current);
        let Some(best) = scopes.rev().max_by_key(gain).filter(|_| !missed.is_empty()) else {
            return String::new();
        };
        format!(
            "; {} of {} rare states not reached; to reach more, run bisim check {} --scope {}",
            missed.len(),
            self.0.len(),
            plan.subject.target.name(),
            best.name
        )
    }

    /// Prints a line for each situation. After a violation, the undecided ones are left out.
    pub(super) fn print(&self, is_violated: bool) {
        let listed = self.0.iter().filter(|s| !(is_violated && s.verdict == Reach::Undecided));
        for Situation { name, verdict, required, walks, trace, .. } in listed {
            let missed = if *required { "!" } else { "–" };
            let walks = walks.map(|walks| counted(walks as usize, "walk"));
            let extent = walks.or(trace.as_ref().map(Trace::extent)).unwrap_or_default();
            let (mark, result) = match verdict {
                Reach::Reached => ("✓", format!("reached in {extent}")),
                Reach::Unreachable => (missed, "unreachable within these bounds".to_owned()),
                Reach::Undecided => (missed, "not reached so far".to_owned()),
            };
            println!("{}", line(&format!("  {mark} rare state: {name} · {result}")));
        }
    }

    pub(super) fn pictures(&self, target: &str) -> Vec<Picture> {
        let draw = |s: &Situation| Some(picture(target, "Reached", s.name, s.trace.as_ref()?));
        self.0.iter().filter_map(draw).collect()
    }
}

/// The trace to a state that has reached or violated something.
pub(super) fn picture(target: &str, result: &str, name: &str, trace: &Trace) -> Picture {
    Picture::new(format!("{target}: {name}"), Vec::new(), trace, Some(format!("{result}: {name}")))
}
