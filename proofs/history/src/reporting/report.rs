//! The result of a check.

use std::fmt;

use crate::interpreting::plan::{Plan, Subhistory};
use crate::interpreting::request::Request;
use crate::object::Object;
use crate::searching::decide::Decision;

/// The verdict on a history, or on one of its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Outcome {
    /// Some order of the operations explains every answer.
    Linearizable,
    /// No order does.
    NotLinearizable,
    /// No operation of the history succeeded, so it shows nothing.
    Vacuous,
    /// A limit, an interrupt or the violation of another key ended the check.
    Unknown,
}

/// The result of [`check`](crate::check()). It prints as the verdict, the assumptions and the
/// explanation, with control characters escaped.
#[derive(Debug)]
pub struct Report {
    pub(crate) plan: Plan,
    pub(crate) decisions: Vec<Decision>,
    /// The reason, should the outcome be unknown.
    pub(crate) limit: &'static str,
    /// The outcome with `--strict-nil true`, if it differs and the option was left to its default.
    pub(crate) with_strict_nil: Option<Outcome>,
}

impl Report {
    /// Returns the verdict on the whole history.
    pub fn outcome(&self) -> Outcome {
        let has = |outcome| self.keys().any(|key| key.outcome() == outcome);
        match () {
            () if has(Outcome::NotLinearizable) => Outcome::NotLinearizable,
            () if has(Outcome::Unknown) || self.plan.format.is_none() => Outcome::Unknown,
            () if self.plan.successes > 0 => Outcome::Linearizable,
            () => Outcome::Vacuous,
        }
    }

    /// Returns the number of operations whose outcome was taken as unknown. Each may have taken
    /// effect at any time after its call, or never. A history with many of them shows little.
    pub fn unknown_outcomes(&self) -> usize {
        self.plan.unknown_outcomes
    }

    /// Returns the result for each key. There is none if a limit ended the reading.
    pub fn keys(&self) -> impl Iterator<Item = KeyReport<'_>> {
        let has_success = self.plan.successes > 0;
        let keys = self.plan.subhistories.iter().zip(&self.decisions);
        keys.map(move |(of, decision)| KeyReport { of, decision, has_success })
    }
}

/// The result for one key.
#[derive(Clone, Copy, Debug)]
pub struct KeyReport<'r> {
    pub(crate) of: &'r Subhistory,
    pub(crate) decision: &'r Decision,
    has_success: bool,
}

impl<'r> KeyReport<'r> {
    /// Returns the key as printable text; `None` if the operations have none.
    pub fn key(self) -> Option<String> {
        (!self.of.key.is_nil()).then(|| self.of.key.name())
    }

    /// Returns the object against which the key was checked.
    pub fn object(self) -> Object {
        self.of.object
    }

    /// Returns the verdict.
    pub fn outcome(self) -> Outcome {
        match self.decision {
            Decision::Order(_) if self.has_success => Outcome::Linearizable,
            Decision::Order(_) => Outcome::Vacuous,
            Decision::Conflict(_) => Outcome::NotLinearizable,
            Decision::Unknown(_) => Outcome::Unknown,
        }
    }

    /// Returns the operations that may have changed or observed the object.
    pub fn operations(self) -> impl Iterator<Item = Span<'r>> {
        self.of.requests.iter().map(Span)
    }

    /// Returns the evidence: a linearization, or operations that have none, whether or not the
    /// other operations took effect as recorded. A drain stands where it finds the queue empty.
    pub fn witness(self) -> Vec<Span<'r>> {
        let (Decision::Order(ids) | Decision::Conflict(ids)) = self.decision else {
            return Vec::new();
        };
        ids.iter().map(|id| Span(&self.of.requests[*id])).collect()
    }

    /// Returns at most `most` operations of the witness: the first of a linearization, or those of
    /// a violation that complete last.
    pub fn excerpt(self, most: usize) -> Vec<Span<'r>> {
        let mut spans = self.witness();
        if self.outcome() == Outcome::NotLinearizable {
            spans.sort_by_key(|span| span.end());
            spans.drain(..spans.len().saturating_sub(most));
            spans.sort_by_key(|span| span.begin());
        }
        spans.truncate(most);
        spans
    }
}

/// An operation in a report. It prints as its call and its answer.
#[derive(Clone, Copy, Debug)]
pub struct Span<'r>(pub(crate) &'r Request);

impl Span<'_> {
    /// Returns the process as printable text; `nil` if the file names none.
    pub fn process(self) -> String {
        self.0.process.name()
    }

    /// Returns the place of the invocation among the events of the clients, from 0.
    pub fn begin(self) -> usize {
        self.0.begin.event
    }

    /// Returns the place of the completion; `None` if the outcome is unknown.
    pub fn end(self) -> Option<usize> {
        self.0.end.map(|end| end.event)
    }

    /// Returns the lines of the invocation and the completion, from 1.
    pub fn lines(self) -> (usize, Option<usize>) {
        (self.0.begin.line, self.0.end.map(|end| end.line))
    }
}

impl fmt::Display for Span<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
