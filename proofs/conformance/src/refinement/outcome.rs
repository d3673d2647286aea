//! The outcome of checking a refinement.

use std::fmt;
use std::time::Duration;

use crate::checker::{ActionCount, Cut, Path, Verdict};
use crate::report::Reason;

/// A way in which a concrete system fails its refinement check against a model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Failure {
    /// An initial state of the concrete system does not map to an initial state of the model.
    Initial,
    /// A transition maps to no model action (a stutter), but changes the mapped model state.
    SilentChange,
    /// A transition maps to a model action that is disabled in the mapped model state.
    Disabled,
    /// The model actions of a transition lead to a state other than the mapped next state.
    WrongEnd,
    /// The concrete system can loop forever on transitions that map to no model action.
    StutterCycle,
    /// The invariant or output check with this name fails in the concrete system.
    Property(&'static str),
    /// The model enables an action that the concrete system cannot take, and the refinement does
    /// not declare that the system may omit it.
    Missing,
    /// The concrete system cannot take a model action, and that action is in more than one of the
    /// classes of actions that the system may omit.
    Ambiguous,
    /// The refinement declares a class of model actions that the system may omit, but the system
    /// omits none of them.
    IdleException,
}

impl Failure {
    /// The failure for a panic in a step. The trace shows that step with the state unchanged.
    pub const PANIC: Self = Self::Property(crate::panics::CHECK);

    /// The failures that a trace file can record, apart from `Property`, whose name varies.
    pub(super) const OF_A_TRACE: [Self; 7] = [
        Self::Initial,
        Self::SilentChange,
        Self::Disabled,
        Self::WrongEnd,
        Self::StutterCycle,
        Self::Missing,
        Self::Ambiguous,
    ];

    /// Returns the name of the failure in reports. Trace files store it, so it cannot change.
    pub fn name(self) -> &'static str {
        match self {
            Self::Initial => "initial state",
            Self::SilentChange => "silent change",
            Self::Disabled => "disabled step",
            Self::WrongEnd => "wrong end",
            Self::StutterCycle => "stutter cycle",
            Self::Property(name) => name,
            Self::Missing => "missing action",
            Self::Ambiguous => "ambiguous exception",
            Self::IdleException => "idle exception",
        }
    }

    /// Returns `why` with the name of this failure. A panic speaks for itself.
    pub(crate) fn with(self, why: Reason) -> Reason {
        match self {
            Self::PANIC => why,
            _ => Reason::Failed { check: self.name(), why: Box::new(why) },
        }
    }

    /// Returns whether this is a failure of coverage (a model action that the system lacks, or a
    /// faulty declaration of the actions that it may omit), as opposed to a step that the model
    /// forbids.
    pub fn is_gap(self) -> bool {
        matches!(self, Self::Missing | Self::Ambiguous | Self::IdleException)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A counterexample to a refinement: the failure and the steps that lead to it.
#[derive(Clone, Debug)]
pub struct Divergence<S, A> {
    /// The kind of failure.
    pub failure: Failure,
    /// A description of the failure, such as the offending step and the actions that were allowed.
    pub explanation: Reason,
    /// A shortest path to the failure. If a transition fails, it is the last step. `None` for
    /// [`Failure::IdleException`], which no single run shows.
    pub path: Option<Path<S, A>>,
    /// The steps that repeat forever after `path`. Empty unless the failure is a stutter cycle.
    pub cycle: Vec<(A, S)>,
}

/// A class of model actions that the concrete system may omit, and how often it omitted one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExceptionCount {
    /// The name of the class of model actions that the concrete system may omit.
    pub name: &'static str,
    /// The reason why the concrete system may omit this class of model actions.
    pub reason: &'static str,
    /// The number of (concrete state, omitted model action) pairs that fall in this class alone.
    pub pairs: u64,
}

/// Counts of how many of the model's enabled actions the concrete system can also take.
///
/// Each count is of pairs of a reachable concrete state and a model action that is enabled in the
/// corresponding model state and changes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Coverage {
    /// The total number of (concrete state, enabled model action) pairs.
    pub pairs: u64,
    /// The number of (state, model action) pairs in which the system's next step can be the action.
    pub at_once: u64,
    /// The number of (state, model action) pairs in which the system can take the action only after
    /// internal steps that map to no model action (stutters).
    pub after_stutters: u64,
    /// For each class of model actions that the system may omit, how often the system omitted one.
    pub excepted: Vec<ExceptionCount>,
    /// The number of (state, model action) pairs in which the system cannot take the action, and
    /// the refinement does not declare that it may omit the action.
    pub unexplained: u64,
    /// The number of (state, model action) pairs in which the system cannot take the action, and
    /// the action is in several of the classes that the system may omit.
    pub ambiguous: u64,
}

impl Coverage {
    /// Returns the number of (state, model action) pairs in which the system can take the action,
    /// either immediately or after stutters.
    pub fn covered(&self) -> u64 {
        self.at_once + self.after_stutters
    }
}

/// The outcome of checking a refinement.
#[derive(Clone, Debug)]
pub struct Refined<S, A> {
    /// The number of distinct states of the concrete system that the search reached.
    pub states: u64,
    /// The depth of the breadth-first search: the number of states on its longest shortest path.
    pub depth: u32,
    /// The number of transitions checked, not counting self-loops that map to no model action.
    pub edges: u64,
    /// The number of checked transitions that map to no model action.
    pub stutters: u64,
    /// The total number of model actions that the checked transitions map to.
    pub steps: u64,
    /// The number of mapped model actions of each kind.
    pub actions: Vec<ActionCount>,
    /// The number of distinct model states that the concrete states map to.
    pub image: u64,
    /// The number of failures: wrong initial states, transitions and outputs, and a stutter cycle.
    pub divergences: u64,
    /// The number of concrete states that violate an invariant of the concrete system.
    pub violations: u64,
    /// The counts of the model's enabled actions that the concrete system can and cannot take.
    pub coverage: Coverage,
    /// The first violated invariant of the concrete system, or else its first wrong output.
    pub violation: Option<Divergence<S, A>>,
    /// The first initial state, transition or stutter cycle that the model does not allow.
    pub divergence: Option<Divergence<S, A>>,
    /// The first coverage failure, such as a model action that the concrete system cannot take.
    pub gap: Option<Divergence<S, A>>,
    /// The reasons why the check is vacuous: one message for each unreached `sometimes` property,
    /// and for each kind of model action that was never taken or enabled.
    pub vacuous: Vec<String>,
    /// The reason why the search ended early, or `None` if it was complete.
    pub cut: Option<Cut>,
    /// The duration of the check.
    pub elapsed: Duration,
}

impl<S, A> Refined<S, A> {
    /// Creates an empty outcome, with a count of zero for each class of model actions in `classes`.
    pub(super) fn new(classes: impl Iterator<Item = &'static str>) -> Self {
        Self {
            states: 0,
            depth: 0,
            edges: 0,
            stutters: 0,
            steps: 0,
            actions: classes.map(|name| ActionCount { name, taken: 0 }).collect(),
            image: 0,
            divergences: 0,
            violations: 0,
            coverage: Coverage::default(),
            violation: None,
            divergence: None,
            gap: None,
            vacuous: Vec::new(),
            cut: None,
            elapsed: Duration::ZERO,
        }
    }

    /// Returns the verdict on refinement: whether the model allows every transition of the concrete
    /// system, and that system's own invariants hold.
    pub fn refined(&self) -> Verdict {
        self.verdict_with(self.divergence.is_some() || self.violation.is_some())
    }

    /// Returns the verdict on coverage: whether the concrete system can take every action that the
    /// model enables, apart from those that it may omit. It is `Truncated` if the search ended
    /// early.
    pub fn covered(&self) -> Verdict {
        self.verdict_with(self.gap.is_some())
    }

    fn verdict_with(&self, failed: bool) -> Verdict {
        if failed {
            Verdict::Violated
        } else if self.cut.is_some() {
            Verdict::Truncated
        } else if !self.vacuous.is_empty() {
            Verdict::Vacuous
        } else {
            Verdict::Holds
        }
    }
}
