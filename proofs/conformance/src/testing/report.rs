//! The result of a conformance test.

use std::fmt;

use super::{SEED, Test};
use crate::checker::Verdict;
use crate::report::{Trace, count, fold, render};
use crate::simulation::Moment;

/// The result of one check. It displays as its verdict, with the counterexample and the seed.
#[derive(Clone, Debug)]
#[must_use = "call `assert_holds`, or the test passes whatever the check has found"]
pub struct Report {
    evidence: &'static str,
    verdict: Verdict,
    why: String,
    seed: Option<u64>,
    pub(super) steps: u64,
    /// The unit of `steps` in the report's text, such as "model steps".
    pub(super) unit: &'static str,
    pub(super) trace: Option<Trace>,
    /// Whether `trace` is printed as numbered descriptions of calls, followed by the failure.
    pub(super) is_described: bool,
    pub(super) transcript: Vec<Moment>,
    /// The lines that follow the verdict, such as the counts of the actions.
    pub(super) notes: Vec<String>,
}

impl Report {
    /// Fails the test unless the verdict is [`Verdict::Holds`].
    ///
    /// # Panics
    /// With the report, if the check was violated, vacuous or truncated.
    #[track_caller]
    pub fn assert_holds(&self) {
        assert!(self.verdict == Verdict::Holds, "{self}");
    }

    /// Returns whether the check held, was violated, was vacuous or was truncated.
    pub fn verdict(&self) -> Verdict {
        self.verdict
    }

    /// Returns the seed of the failed random case, if any. [`Test::seed`] replays it.
    pub fn seed(&self) -> Option<u64> {
        self.seed
    }

    /// Returns the steps that lead to the failure, if any. A simulation always returns `None`.
    pub fn counterexample(&self) -> Option<&Trace> {
        self.trace.as_ref()
    }

    pub(super) fn new(evidence: &'static str, unit: &'static str) -> Self {
        Self {
            evidence,
            verdict: Verdict::Holds,
            why: String::new(),
            seed: None,
            steps: 0,
            unit,
            trace: None,
            is_described: false,
            transcript: Vec::new(),
            notes: Vec::new(),
        }
    }

    pub(super) fn ended(self, verdict: Verdict, why: String) -> Self {
        Self { verdict, why, ..self }
    }

    pub(super) fn with_seed(self, seed: u64) -> Self {
        Self { seed: Some(seed), ..self }
    }

    /// Marks the report as vacuous if the check took no step, or if `missed` lists unreached goals.
    pub(super) fn unless_vacuous(self, missed: Vec<String>) -> Self {
        let missed = if self.steps == 0 { format!("0 {}", self.unit) } else { missed.join(", ") };
        if missed.is_empty() {
            return self;
        }
        self.vacuous(&format!("{missed}: widen the bounds, or add cases or steps"))
    }

    /// Marks the report as vacuous, and appends `reason` to its explanation.
    pub(super) fn vacuous(self, reason: &str) -> Self {
        let why = format!("{}\n{reason}", self.why).trim_start().to_owned();
        self.ended(Verdict::Vacuous, why)
    }

    /// If the check holds, adds a note on something that it has left out, and prints that note.
    /// [`assert_holds`](Self::assert_holds) would not show it.
    #[cfg(feature = "stand-ins")]
    pub(super) fn remarking(mut self, omission: impl Into<String>) -> Self {
        if self.verdict == Verdict::Holds {
            let omission = omission.into();
            crate::progress::say(format_args!("{omission}"));
            self.notes.push(omission);
        }
        self
    }

    /// Adds a note if the user has changed a setting in `unread`, which this check ignores.
    pub(super) fn noting_unread(mut self, test: &Test, unread: &[&str]) -> Self {
        let unread = test.changed_settings().filter(|name| unread.contains(name));
        let unread: Vec<_> = unread.map(|name| format!("`{name}`")).collect();
        if !unread.is_empty() {
            self.notes.push(format!("this check does not read {}", unread.join(", ")));
        }
        self
    }

    fn write_replay(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.seed.map_or(Ok(()), |seed| write!(f, "\nreplay: {SEED}={seed} cargo test"))
    }

    /// Writes the notes, a counterexample as numbered sentences, and then the failure.
    fn write_described(&self, f: &mut fmt::Formatter<'_>, trace: &Trace) -> fmt::Result {
        self.write_replay(f)?;
        self.notes.iter().try_for_each(|note| write!(f, "\n{}", fold(note, 4)))?;
        write!(f, "\ncounterexample, {}:", trace.extent())?;
        for (number, step) in (1..).zip(&trace.stem) {
            let sentence = step.action.as_str().unwrap_or_default();
            write!(f, "\n{}", fold(&format!("{number:>4}  {sentence}"), 8))?;
        }
        self.why.lines().try_for_each(|line| write!(f, "\n{}", fold(line, 4)))
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { evidence, verdict, why, unit, .. } = self;
        if *verdict == Verdict::Holds {
            let steps = count(self.steps);
            write!(f, "{evidence}: no violation within these bounds, {steps} {unit}")?;
        } else {
            write!(f, "{evidence}: {verdict}")?;
        }
        if let Some(trace) = self.trace.as_ref().filter(|_| self.is_described) {
            return self.write_described(f, trace);
        }
        let mut lines = why.lines().chain(self.notes.iter().flat_map(|note| note.lines()));
        lines.try_for_each(|line| write!(f, "\n{}", fold(&format!("  {line}"), 4)))?;
        if let Some(trace) = &self.trace {
            write!(f, "\ncounterexample, {}:\n{}", trace.extent(), render(trace, "✗").trim_end())?;
        }
        if !self.transcript.is_empty() {
            write!(f, "\nthe last events:")?;
        }
        self.transcript.iter().try_for_each(|event| write!(f, "\n{event}"))?;
        self.write_replay(f)
    }
}
