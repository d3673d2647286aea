//! Samples, enumerates, shrinks and replays test cases. The code is type-erased to compile once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::choices::{Choice, Choices};
use crate::checker::Verdict;
use crate::evidence::{ConformReport, Evidence, stale};
use crate::report::{Replayed, Trace, TraceError, TraceFile, to_value};
use crate::testing::cause::origin_of;

/// The name of the system in trace files.
pub(super) const SYSTEM: &str = "one-step";
/// The name of the checked property in reports and trace files.
pub(super) const CHECK: &str = "one step";
/// The number of cases within which a sample must fire every transition, or show a bug.
pub(super) const PATIENCE: u64 = 100_000;
/// The number of consecutive rejected cases after which a random search gives up.
const REJECTIONS: u64 = 100_000;

/// The transitions that a case has fired, or its failure.
pub(super) type Tried = Result<Vec<&'static str>, String>;

pub(super) struct Labels {
    pub(super) name: &'static str,
    pub(super) sampled: &'static str,
    pub(super) enumerated: &'static str,
    pub(super) transitions: Vec<&'static str>,
}

/// The type-erased test cases of a protocol. `None` means that the choices build no valid case.
pub(super) trait Cases: Send + Sync {
    fn labels(&self) -> Labels;

    fn attempt(&self, choices: &mut Choices) -> Option<Tried>;

    fn trace(&self, choices: &mut Choices) -> Option<Trace>;
}

pub(super) struct Searched {
    pub(super) cases: u64,
    unfired: BTreeSet<&'static str>,
    /// Whether the search gave up because `REJECTIONS` generated cases in a row were invalid.
    is_starved: bool,
    /// The shrunk choices of the first case that fails, and its failure.
    pub(super) failed: Option<(Choices, String)>,
}

/// Runs `least` cases, and continues up to [`PATIENCE`] until all `wanted` transitions have fired.
pub(super) fn search(
    cases: &dyn Cases,
    mut choices: Choices,
    least: u64,
    wanted: &[&'static str],
    interrupt: &AtomicBool,
) -> Searched {
    let unfired = wanted.iter().copied().collect();
    let mut searched = Searched { cases: 0, unfired, is_starved: false, failed: None };
    let mut rejected = 0;
    while searched.cases < least || (searched.cases < PATIENCE && !searched.unfired.is_empty()) {
        let tried = cases.attempt(&mut choices);
        searched.cases += u64::from(tried.is_some());
        rejected = if tried.is_some() { 0 } else { rejected + 1 };
        match tried {
            Some(Ok(fired)) => fired.iter().for_each(|name| _ = searched.unfired.remove(name)),
            Some(Err(why)) => {
                searched.failed = Some(shrink(cases, choices, why));
                break;
            }
            None => {}
        }
        searched.is_starved = rejected == REJECTIONS && !choices.is_enumerated();
        if searched.is_starved || interrupt.load(Relaxed) || !choices.advance() {
            break;
        }
    }
    searched
}

/// Shrinks a failing case by lowering or removing choices while it still fails for the same cause.
fn shrink(cases: &dyn Cases, mut best: Choices, mut why: String) -> (Choices, String) {
    // Small numbers come first, because a case with them may need more choices.
    let size = |choices: &Choices| {
        let sum: u128 = choices.made.iter().map(|choice| u128::from(choice.value)).sum();
        (choices.made.iter().map(|choice| choice.value).max(), choices.made.len(), sum)
    };
    let (origin, mut has_shrunk) = (origin_of(&why), true);
    while std::mem::take(&mut has_shrunk) {
        let mut place = 0;
        while place < best.made.len() {
            let smaller = edits(&best.made, place).find_map(|made| {
                let mut choices = best.edited(made);
                let why = cases.attempt(&mut choices)?.err()?;
                (size(&choices) < size(&best) && origin_of(&why) == origin)
                    .then_some((choices, why))
            });
            match smaller {
                Some(smaller) => ((best, why), has_shrunk) = (smaller, true),
                None => place += 1,
            }
        }
    }
    (best, why)
}

/// Returns shrinking candidates that lower or remove the choice at index `place`. Invariants often
/// need equal numbers, so some also lower the next choice with the same value, or all of them.
fn edits(made: &[Choice], place: usize) -> impl Iterator<Item = Vec<Choice>> {
    let value = made[place].value;
    let lower = [0, value / 2, value.saturating_sub(2), value.saturating_sub(1)];
    let lowered = move |lower: u64| {
        [1, 2, usize::MAX].map(|count| {
            let mut made = made.to_vec();
            let equal = made[place..].iter_mut().filter(|choice| choice.value == value);
            equal.take(count).for_each(|choice| choice.value = lower);
            made
        })
    };
    let removed = [&made[..place], &made[place + 1..]].concat();
    lower.into_iter().filter(move |lower| *lower < value).flat_map(lowered).chain([removed])
}

pub(super) fn sample(
    cases: &dyn Cases,
    seed: u64,
    least: u64,
    interrupt: &AtomicBool,
) -> ConformReport {
    let labels = cases.labels();
    let searched = search(cases, Choices::random(seed), least, &labels.transitions, interrupt);
    let scope = format!("one step from any state, {}, seed {seed}", labels.sampled);
    report(cases, scope, searched, interrupt)
}

pub(super) fn enumerate(cases: &dyn Cases, interrupt: &AtomicBool) -> ConformReport {
    let (labels, first) = (cases.labels(), Choices::listed(Vec::new(), true));
    let searched = search(cases, first, u64::MAX, &labels.transitions, interrupt);
    let scope = format!("one step from every enumerated state, {}", labels.enumerated);
    let report = report(cases, scope, searched, interrupt);
    ConformReport { exhaustive: report.verdict == Verdict::Holds, ..report }
}

fn report(
    cases: &dyn Cases,
    scope: String,
    searched: Searched,
    interrupt: &AtomicBool,
) -> ConformReport {
    let Labels { name, transitions, .. } = cases.labels();
    let mut report = ConformReport::new(name, Evidence::Sampled, scope);
    let fired = transitions.len() - searched.unfired.len();
    report.figure("cases", searched.cases);
    report.figure("transitions fired", format!("{fired} of {}", transitions.len()));
    report.figure("divergences", u32::from(searched.failed.is_some()));
    if let Some((choices, why)) = searched.failed {
        (report.trace, report.file) = counterexample(cases, &choices, None).unzip();
        (report.verdict, report.divergence) = (Verdict::Violated, Some(why.into()));
    } else if interrupt.load(Relaxed) {
        report.verdict = Verdict::Truncated;
    } else if searched.is_starved || searched.cases == 0 {
        report.verdict = Verdict::Vacuous;
        let why = "too many generated cases are rejected; make `draw` satisfy the invariant";
        report.notes.push(why.into());
    } else if !searched.unfired.is_empty() {
        report.verdict = Verdict::Vacuous;
        report.notes.extend(searched.unfired.iter().map(|name| format!("{name} never fires")));
    }
    report
}

/// The initial state of a trace file. A replay draws the case again from its choices.
#[derive(Serialize, Deserialize)]
struct Initial {
    state: Value,
    choices: Vec<u64>,
    enumerated: bool,
}

/// Returns the trace of a case that fails, and its file.
pub(super) fn counterexample(
    cases: &dyn Cases,
    choices: &Choices,
    bug: Option<&str>,
) -> Option<(Trace, TraceFile)> {
    let (choices, enumerated) = (choices.values(), choices.is_enumerated());
    let trace = cases.trace(&mut Choices::listed(choices.clone(), enumerated))?;
    let file = TraceFile {
        schema: TraceFile::SCHEMA,
        target: cases.labels().name.to_owned(),
        system: SYSTEM.to_owned(),
        params: BTreeMap::new(),
        bug: bug.map(str::to_owned),
        property: CHECK.to_owned(),
        verdict: Verdict::Violated,
        initial: to_value(&Initial { state: trace.initial.clone(), choices, enumerated }),
        steps: actions(&trace),
        last: trace.stem.last()?.state.clone(),
        cycle: None,
    };
    Some((trace, file))
}

fn actions(trace: &Trace) -> Vec<Value> {
    trace.stem.iter().map(|step| step.action.clone()).collect()
}

pub(super) fn replay(cases: &dyn Cases, file: &TraceFile) -> Result<Replayed, TraceError> {
    let initial = Initial::deserialize(&file.initial)
        .map_err(|why| stale(format!("the trace does not start with a one-step case: {why}")))?;
    let choices = || Choices::listed(initial.choices.clone(), initial.enumerated);
    let is_same = |trace: &Trace| trace.initial == initial.state && actions(trace) == file.steps;
    let trace = cases.trace(&mut choices()).filter(is_same);
    let trace =
        trace.ok_or_else(|| stale("the generator no longer builds the trace file's test case"))?;
    let why = cases.attempt(&mut choices()).and_then(Result::err).map(Into::into);
    let verdict = if why.is_some() { Verdict::Violated } else { Verdict::Holds };
    Ok(Replayed { why, ..Replayed::new(verdict, trace) })
}
