//! The linearizability check of a file, from its bytes to the report.
//!
//! The check parses the history, pairs its events, infers its objects, searches for a linearization
//! and explains any violation. It rejects an operation that the object cannot apply before the
//! search, which would report it as a violation.
//!
//! For sets, counters with unfinished adds and queues of distinct elements, the check first tries a
//! faster method that may give up. A violation always comes from a search, although for a counter
//! that search may use a relaxed specification. A debug build replays each order found, except that
//! of a large set.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use crate::budget::Budget;
use crate::datum::Datum;
use crate::error::ReadError;
use crate::interpreting::plan::{Plan, Subhistory};
use crate::interpreting::wrappers::refuse_other_shapes;
use crate::options::Options;
use crate::reading::edn::Edn;
use crate::reading::parse::parse;
use crate::reading::source::Pipe;
use crate::reporting::evidence;
use crate::reporting::report::{Outcome, Report};
use crate::searching::decide::{Decision, decide, decide_briefly};
use crate::searching::search::Effort;

/// Reads a history in any supported format, checks whether it is linearizable, and returns a report
/// that explains any violation.
///
/// # Errors
/// Fails if an event is malformed or ambiguous, or does not fit its object. Reaching the time or
/// memory limit is not an error: the outcome is then [`Unknown`](Outcome::Unknown).
pub fn check(input: impl Read, options: &Options) -> Result<Report, ReadError> {
    check_until(input, options, &AtomicBool::new(false))
}

/// Checks whether the history in the file at `path` is linearizable, as [`check`] does. Stops with
/// the outcome [`Unknown`](Outcome::Unknown) soon after `interrupt` becomes `true`.
///
/// The file may be a pipe. If the check stops while the pipe has no data, a background thread
/// remains blocked on it.
///
/// # Errors
/// Fails if the file cannot be opened or is a directory. An invalid history gives an error of the
/// kind [`io::ErrorKind::InvalidData`] that wraps a [`ReadError`].
pub fn check_file(path: &Path, options: &Options, interrupt: &AtomicBool) -> io::Result<Report> {
    let report = match path.metadata()? {
        kind if kind.is_dir() => {
            let why = "this is a directory: pass a history file in it, such as history.edn";
            return Err(io::Error::new(io::ErrorKind::IsADirectory, why));
        }
        kind if kind.is_file() => check_until(File::open(path)?, options, interrupt),
        _ => check_until(Pipe::open(path)?, options, interrupt),
    };
    report.map_err(|why| io::Error::new(io::ErrorKind::InvalidData, why))
}

fn check_until(
    input: impl Read,
    options: &Options,
    interrupt: &AtomicBool,
) -> Result<Report, ReadError> {
    let start = Instant::now();
    let stop = || interrupt.load(Ordering::Relaxed) || start.elapsed() >= options.time;
    let budget = Budget::new(options.memory, &stop);
    let initial = options.parsed_initial()?;
    let plan = parse(input, initial.as_ref(), &budget)
        .and_then(|parsed| Plan::new(parsed, options, initial.as_ref(), &budget));
    let plan = if budget.is_exhausted() { Plan::default() } else { plan? };
    let effort =
        Effort { situations: usize::MAX, bytes: budget.left(), work: usize::MAX, stop: &stop };
    let decisions = decide(&plan.subhistories, effort);
    let limit = match () {
        () if interrupt.load(Ordering::Relaxed) => "the check was interrupted",
        () if stop() => "the check reached its time limit: raise --seconds",
        () => "the check reached its memory limit: raise --memory",
    };
    let mut report =
        Report { plan, decisions, limit, with_strict_nil: None, passing_initial: None };
    if options.strict_nil != Some(true) {
        refuse_omitted_answers(&report)?;
    }
    for key in report.keys() {
        if let Decision::Conflict(conflict) = key.decision {
            refuse_other_shapes(&report.plan, key.of, conflict)?;
        }
    }
    if options.strict_nil.is_none() && report.outcome() == Outcome::Linearizable {
        report.with_strict_nil = with_strict_nil(&report.plan, effort);
    }
    if initial.is_none() {
        report.passing_initial = passing_initial(&report, effort);
    }
    for (key, decision) in report.plan.subhistories.iter().zip(&mut report.decisions) {
        if let Decision::Conflict(conflict) = decision {
            evidence::complete(key, conflict);
        }
    }
    Ok(report)
}

impl Options {
    /// Checks the options alone, without a history.
    ///
    /// # Errors
    /// Fails if the initial value is neither JSON nor EDN.
    pub fn validate(&self) -> Result<(), ReadError> {
        self.parsed_initial().map(drop)
    }

    fn parsed_initial(&self) -> Result<Option<Datum>, ReadError> {
        let initial = self.initial.as_deref().map(Edn::argument).transpose();
        initial.map_err(|why| ReadError::of_initial(&why))
    }
}

/// Looks for an initial value with which a violated history is linearizable. Tries 0 and a few
/// numbers that the conflicting operations read. Each key gets only a short search.
fn passing_initial(report: &Report, effort: Effort<'_>) -> Option<i64> {
    let (violated, conflict) = report.keys().find_map(|key| match key.decision {
        Decision::Conflict(conflict) => Some((key.of, conflict)),
        _ => None,
    })?;
    let mut numbers = BTreeSet::from([0]);
    if !evidence::blames_failed_write(violated, conflict) {
        numbers.extend(evidence::numbers_read(violated, conflict));
    }
    numbers.into_iter().find(|number| {
        let initial = Datum::Int(*number);
        let passes = |key: &Subhistory| {
            let budget = Budget::new(effort.bytes, effort.stop);
            key.with_initial(&initial, &budget).is_ok_and(|key| {
                let effort = Effort { bytes: budget.left(), ..effort };
                matches!(decide_briefly(&key, effort), Decision::Order(_))
            })
        };
        let mut others = report.plan.subhistories.iter().filter(|key| key.key != violated.key);
        initial != violated.initial.0 && passes(violated) && others.all(passes)
    })
}

/// Returns the verdict that a linearizable history would get with `--strict-nil true`, or `None` if
/// it stays linearizable. Each key gets only a short search, because this is only a warning.
fn with_strict_nil(plan: &Plan, effort: Effort<'_>) -> Option<Outcome> {
    let mut outcome = None;
    for key in plan.subhistories.iter().filter(|key| key.ignores_nil()) {
        let budget = Budget::new(effort.bytes, effort.stop);
        let strict = budget.poll().ok().and_then(|()| key.with_strict_nil(&budget).ok());
        match strict.map(|key| decide_briefly(&key, Effort { bytes: budget.left(), ..effort })) {
            Some(Decision::Order(_)) => {}
            Some(Decision::Conflict(_)) => return Some(Outcome::NotLinearizable),
            Some(Decision::Unknown(_)) | None => outcome = Some(Outcome::Unknown),
        }
    }
    outcome
}

/// Refuses a violation that may depend on reading an omitted answer as `nil`. Many programs omit
/// null fields, but the answer may also just be missing. A history that is linearizable with `nil`
/// is linearizable with an unknown answer too, so only a violation is in doubt.
fn refuse_omitted_answers(report: &Report) -> Result<(), ReadError> {
    for key in report.keys().filter(|key| key.outcome() == Outcome::NotLinearizable) {
        // Also check the dequeues that are not in the conflict. A dequeue with a different result
        // changes the queue, and so affects later operations.
        let dequeues = key.operations().filter(|span| !span.0.function().reads());
        if let Some(span) = key.witness().into_iter().chain(dequeues).find(|it| it.0.omits_answer) {
            let why = format!(
                "{} succeeded but has no field `value`, and the verdict may depend on its result: \
                 record the result, use the type info if it is unknown, or pass --strict-nil true \
                 to treat it as nil",
                span.0.verb
            );
            return Err(ReadError { line: span.0.end.unwrap_or(span.0.begin).line, why });
        }
    }
    Ok(())
}
