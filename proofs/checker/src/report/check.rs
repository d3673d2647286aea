//! The result of checking a model, without the model's types.

use bisim_models::common::{Expectation, Params};
use serde::Serialize;

use super::{PartialAudit, Trace, TraceFile};
use crate::{Cut, Engine, Fault, PropertyVerdict, UntypedOutcome, Verdict};

/// The description of a model's property in a report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PropertyInfo {
    /// The property's name.
    pub name: &'static str,
    /// `always`, `sometimes`, or the kind of a temporal property.
    pub kind: &'static str,
    /// The origin of the property, such as a section of a paper; it may be empty.
    pub source: &'static str,
    /// The name of the fairness that a temporal property assumes; `None` for other properties.
    pub fairness: Option<String>,
}

impl PropertyInfo {
    pub(crate) fn new(name: &'static str, expectation: &Expectation, source: &'static str) -> Self {
        let kind = if *expectation == Expectation::Always { "always" } else { "sometimes" };
        Self { name, kind, source, fairness: None }
    }
}

/// The result of a check for one property.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct PropertyReport {
    /// The name, kind and origin of the property.
    pub info: PropertyInfo,
    /// The verdict on the property.
    pub verdict: PropertyVerdict,
    /// The counterexample, or the path that reaches a `sometimes` property, if the search found
    /// one. For a temporal property it is an infinite trace.
    pub trace: Option<Trace>,
    /// The value of [`trace`](Self::trace) as a trace file.
    pub file: Option<TraceFile>,
    /// Whether the state that violates or reaches the property is outside the model's
    /// `within_boundary`. Stateright ignores such states, and so does a check with
    /// [`within_boundary_only`](crate::Check::within_boundary_only).
    pub ends_outside_boundary: bool,
    /// Whether the property is a `leads_to` that holds only because its cause is true in no state.
    pub cause_never_occurred: bool,
}

/// The result of checking one model. Its `Display` form is the whole report.
#[derive(Clone, Debug)]
pub struct CheckReport {
    /// The name of the checked model.
    pub target: &'static str,
    /// The values of the model's parameters.
    pub params: Params,
    /// The slug of the seeded bug that was applied to the model, if any.
    pub bug: Option<&'static str>,
    /// The overall verdict.
    pub verdict: Verdict,
    /// The result for each property.
    pub properties: Vec<PropertyReport>,
    /// The index in `properties` of the violated property with the shortest counterexample, if any.
    pub violated: Option<usize>,
    /// The trace to the state in which the [fault](Self::fault) occurred, if it is known.
    pub fault_trace: Option<Trace>,
    /// The remarks that change no verdict, such as one on an option that has no effect.
    pub notes: Vec<String>,
    /// The raw result of the search, with its statistics.
    pub outcome: UntypedOutcome,
    pub(crate) audit: Option<PartialAudit>,
    /// The classes of actions whose every step leaves the boundary.
    pub(crate) leaving: Vec<&'static str>,
    /// True if the search formatted its states to tell Stateright's sets apart, which is slow.
    pub(crate) has_formatted: bool,
    pub(crate) is_depth_first: bool,
}

impl CheckReport {
    /// Creates a report with the verdict of `outcome`. The caller adds the properties.
    pub(crate) fn new(target: &'static str, outcome: UntypedOutcome) -> Self {
        Self {
            target,
            params: Params::default(),
            bug: None,
            verdict: outcome.verdict(),
            properties: Vec::new(),
            violated: outcome.violated(),
            fault_trace: None,
            notes: Vec::new(),
            outcome,
            audit: None,
            leaving: Vec::new(),
            has_formatted: false,
            is_depth_first: false,
        }
    }

    /// Creates the report for a check that `fault` has prevented from starting.
    pub(crate) fn refused(target: &'static str, engine: Engine, fault: Fault) -> Self {
        let mut outcome = UntypedOutcome::empty(engine);
        fault.at(None).enter(&mut outcome);
        Self::new(target, outcome)
    }

    /// Returns the [`Fault`], such as a panic of the model, if one occurred.
    pub fn fault(&self) -> Option<Fault> {
        self.outcome.fault.clone()
    }

    /// Returns whether the [time limit](crate::Check::timeout) has ended the search.
    pub fn timed_out(&self) -> bool {
        self.outcome.cut == Some(Cut::TimeLimit)
    }

    /// Returns the properties that the search has neither confirmed nor refuted.
    pub fn undecided(&self) -> impl Iterator<Item = &PropertyReport> {
        self.properties.iter().filter(|property| property.verdict == PropertyVerdict::Undecided)
    }

    /// Returns the classes of actions whose every step leaves the boundary, so that the search has
    /// explored nothing after them. Only a complete search by [`Engine::Bisim`] finds them, and not
    /// one of [`Check::of_actors`](crate::Check::of_actors).
    pub fn actions_leaving_boundary(&self) -> &[&'static str] {
        &self.leaving
    }

    /// Returns `Some` if the search did not check every state for hash collisions, so that a `Hash`
    /// that omits a field could have hidden states. Returns `None` if that audit was complete, or
    /// if the [`Classes`](crate::Classes) need none.
    pub fn partial_audit(&self) -> Option<PartialAudit> {
        self.audit
    }

    /// Returns the depth of the explored graph. Returns `None` if the search may not have reached
    /// each state by a shortest path: a depth-first search, or Stateright's with several threads.
    pub fn depth(&self) -> Option<u32> {
        let is_by_levels = match self.outcome.engine {
            Engine::Bisim => !self.is_depth_first,
            Engine::StaterightBfs => self.outcome.workers <= 1,
            Engine::StaterightDfs => false,
        };
        is_by_levels.then_some(self.outcome.depth)
    }

    /// Returns whether every property holds, except temporal properties that are undecided because
    /// behaviours leave the model's boundary. This is the best possible result for a model with
    /// infinitely many states.
    pub fn holds_within_boundary(&self) -> bool {
        self.verdict == Verdict::Holds
            || self.verdict == Verdict::Truncated
                && self.outcome.complete()
                && self.outcome.graph.is_some()
                && self.properties.iter().all(|it| it.verdict != PropertyVerdict::Unreached)
                && self.outcome.actions.iter().all(|action| action.taken > 0)
    }

    /// Asserts that the verdict is [`Verdict::Holds`].
    ///
    /// # Panics
    /// If the verdict is any other. The message is the whole report.
    #[track_caller]
    pub fn assert_holds(&self) {
        assert!(self.verdict == Verdict::Holds, "{self}");
    }

    /// Asserts that the search reached the `sometimes` property named `goal`, and found no
    /// violation and no fault. Other properties may be undecided, as they are after
    /// [`until_reached`](crate::Check::until_reached).
    ///
    /// # Panics
    /// If the assertion fails. The message is the whole report.
    #[track_caller]
    pub fn assert_reached(&self, goal: &str) {
        let is_clean = self.verdict != Verdict::Violated && self.fault().is_none();
        assert!(
            self.has_reached(goal) && is_clean,
            "expected the search to reach {goal:?} without a violation or a fault:\n{self}"
        );
    }

    pub(crate) fn has_reached(&self, goal: &str) -> bool {
        let mut named = self.properties.iter().filter(|property| property.info.name == goal);
        named.any(|property| property.verdict == PropertyVerdict::Reached)
    }
}
