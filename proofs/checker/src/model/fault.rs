//! Faults of a model that keep a search from deciding its properties.

use std::any::Any;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};

use serde::{Deserialize, Serialize};

use crate::{Cut, Outcome, Path, Untyped, UntypedAction};

/// The kind of a [`Fault`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum FaultKind {
    /// A function of the model panicked. The verdict is `Violated`.
    Panic,
    /// The model gave two different results for the same state. The verdict is `Violated`.
    Nondeterminism,
    /// Unequal states share a hash. The verdict is `Truncated`, unless a property is violated.
    Collision,
    /// The model exceeds a limit of the checker, such as the number of properties. The verdict is
    /// `Truncated`, unless a property is violated.
    Limit,
    /// An option of the check is invalid, so nothing was explored. The verdict is `Truncated`.
    Usage,
}

impl FaultKind {
    /// Returns the assumption of the checker that a fault of this kind refutes, such as "the model
    /// does not panic".
    pub fn assumption(self) -> &'static str {
        match self {
            Self::Panic => "the model does not panic",
            Self::Nondeterminism => "the model is deterministic",
            Self::Collision => "the model's Hash tells its states apart",
            Self::Limit => "the model is within the checker's limits",
            Self::Usage => "the options fit the model and each other",
        }
    }
}

/// A problem that prevents a check from deciding the properties, such as a panic or nondeterminism
/// in the model. It is not a violation of one of the model's own properties.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Fault {
    /// The kind of problem.
    pub kind: FaultKind,
    /// A one-line description of the problem.
    pub message: String,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// The payload of a panic.
pub(crate) type Payload = Box<dyn Any + Send>;

impl Fault {
    pub(crate) fn new(kind: FaultKind, message: &str) -> Self {
        Self { kind, message: message.split_whitespace().collect::<Vec<_>>().join(" ") }
    }

    /// Creates the fault for a panic. `action` is the step in which it occurred, if known.
    pub(crate) fn panic(payload: &Payload, action: Option<&dyn fmt::Debug>) -> Self {
        let text = payload.downcast_ref::<String>().map(String::as_str);
        let text = text.or(payload.downcast_ref::<&str>().copied()).unwrap_or("no message");
        let step = action.map(|action| format!(" in the step {action:?}")).unwrap_or_default();
        Self::new(FaultKind::Panic, &format!("the model panics{step}: {text}"))
    }

    pub(crate) fn nondeterminism(what: &str) -> Self {
        let cure = "make the model's functions depend only on their arguments";
        let message = format!("the model is not deterministic: {what}; {cure}");
        Self::new(FaultKind::Nondeterminism, &message)
    }

    /// Returns whether the fault is a bug of the model, which makes the verdict `Violated`.
    pub(crate) fn is_violation(&self) -> bool {
        matches!(self.kind, FaultKind::Panic | FaultKind::Nondeterminism)
    }

    pub(crate) fn at(self, path: Option<Path<Untyped, UntypedAction>>) -> Failure {
        Failure { fault: self, path, payload: None }
    }
}

/// A fault, with the path to the state in which it occurred, if that path is known.
pub(crate) struct Failure {
    pub(crate) fault: Fault,
    pub(crate) path: Option<Path<Untyped, UntypedAction>>,
    /// The payload of a panic in this process.
    pub(crate) payload: Option<Payload>,
}

impl Failure {
    /// Records the fault in `outcome`, and marks the outcome as incomplete.
    pub(crate) fn enter(&self, outcome: &mut Outcome<Untyped, UntypedAction>) {
        outcome.fault = Some(self.fault.clone());
        outcome.fault_path.clone_from(&self.path);
        outcome.cut_by(Some(Cut::Fault));
    }
}

/// Calls `run`, and converts a panic of the model into a `Failure`.
pub(crate) fn guarded<T>(run: impl FnOnce() -> T) -> Result<T, Failure> {
    catch_unwind(AssertUnwindSafe(run)).map_err(|payload| Failure {
        fault: Fault::panic(&payload, None),
        path: None,
        payload: Some(payload),
    })
}
