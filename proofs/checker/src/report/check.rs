//! The result of checking a model, without the model's types.

use bisim_models::common::{Expectation, Params};
use serde::Serialize;

use super::{Trace, TraceFile};
use crate::{Cut, Engine, Fault, FaultKind, PropertyVerdict, UntypedOutcome, Verdict};

/// A property that is claimed of a model, in words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PropertyInfo {
    /// The property's name.
    pub name: &'static str,
    /// `always`, `sometimes`, or the kind of a temporal property.
    pub kind: &'static str,
    /// The place where it is stated.
    pub source: &'static str,
    /// The fairness under which a temporal property is claimed.
    pub fairness: Option<String>,
}

impl PropertyInfo {
    pub(crate) fn new(name: &'static str, expectation: &Expectation, source: &'static str) -> Self {
        let kind = if *expectation == Expectation::Always { "always" } else { "sometimes" };
        Self { name, kind, source, fairness: None }
    }

    /// A fault as a property, whose source is its message. The message is never freed: the field
    /// is `'static`, and a check has one fault at most.
    pub(crate) fn of_fault(fault: Fault) -> Self {
        Self::new(fault.kind.property(), &Expectation::Always, fault.message.leak())
    }
}

/// The result of a check for one property.
#[derive(Clone, Debug)]
pub struct PropertyReport {
    /// The property.
    pub info: PropertyInfo,
    /// The verdict.
    pub verdict: PropertyVerdict,
    /// The shortest path to the state or step that decides the property, or a lasso.
    pub trace: Option<Trace>,
    /// The same for `replay`.
    pub file: Option<TraceFile>,
}

impl PropertyReport {
    /// The name under which a report lists a note, after the properties.
    pub(super) const NOTE: &str = "the model's Hash leaves something out";

    /// A note as a situation that was reached, so that it changes no verdict. Like the message of a
    /// fault, it is never freed.
    pub(crate) fn note(message: String) -> Self {
        let info = PropertyInfo::new(Self::NOTE, &Expectation::Sometimes, message.leak());
        Self { info, verdict: PropertyVerdict::Reached, trace: None, file: None }
    }
}

/// The result of a check for one target.
#[derive(Clone, Debug)]
pub struct CheckReport {
    /// The target.
    pub target: &'static str,
    /// Its parameters.
    pub params: Params,
    /// The seeded bug.
    pub bug: Option<&'static str>,
    /// The verdict on the whole.
    pub verdict: Verdict,
    /// Each property.
    pub properties: Vec<PropertyReport>,
    /// The place of the violated property with the shortest trace.
    pub violated: Option<usize>,
    /// The outcome, whose paths are in the properties above.
    pub outcome: UntypedOutcome,
}

impl CheckReport {
    /// The report on a model that is past a limit, and was not explored.
    pub(crate) fn refused(target: &'static str, engine: Engine, fault: Fault) -> Self {
        let (info, verdict) = (PropertyInfo::of_fault(fault), PropertyVerdict::Unreached);
        Self {
            target,
            params: Params::default(),
            bug: None,
            verdict: Verdict::Truncated,
            properties: vec![PropertyReport { info, verdict, trace: None, file: None }],
            violated: None,
            outcome: UntypedOutcome { cut: Some(Cut::States), ..UntypedOutcome::empty(engine) },
        }
    }

    /// The fault of the model, if the search has met one. The last property has the trace to it.
    pub fn fault(&self) -> Option<Fault> {
        let PropertyInfo { name, source, .. } = self.properties.last()?.info;
        let kind = FaultKind::ALL.into_iter().find(|kind| kind.property() == name)?;
        let message = if source.is_empty() { &format!("it is false that {name}") } else { source };
        Some(Fault::new(kind, message))
    }

    /// Returns whether the search has neither confirmed nor refuted one of the properties.
    pub fn is_undecided(&self, property: &PropertyReport) -> bool {
        let partial = self.outcome.graph.is_none_or(|graph| graph.left_boundary);
        property.verdict == PropertyVerdict::Unreached
            && (self.outcome.cut.is_some() || property.info.fairness.is_some() && partial)
    }

    /// Returns whether everything holds but for the temporal properties of behaviours that leave
    /// the model's boundary. This is the best result for a model with infinitely many states.
    pub fn holds_within_boundary(&self) -> bool {
        let mut open = self.properties.iter().filter(|p| p.verdict == PropertyVerdict::Unreached);
        self.verdict == Verdict::Holds
            || self.verdict == Verdict::Truncated
                && self.outcome.complete()
                && self.outcome.graph.is_some()
                && open.all(|property| self.is_undecided(property))
                && self.outcome.actions.iter().all(|action| action.taken > 0)
    }

    /// Asserts that the verdict is [`Verdict::Holds`].
    ///
    /// # Panics
    /// If it is any other, with the whole report.
    #[track_caller]
    pub fn assert_holds(&self) {
        assert!(self.verdict == Verdict::Holds, "{self}");
    }
}
