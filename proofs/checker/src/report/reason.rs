//! The reason why a check of an implementation has failed. It stays a value until it is
//! printed, so that a report can mark the wrong step, or name the missing one.

use std::fmt;

use serde::{Serialize, Serializer};

use super::{Change, Trace, brief};

/// The most actions that a reason lists.
const MOST_ACTIONS: usize = 20;

/// The reason why a check of an implementation has failed. It serializes as its text.
///
/// `{}` formats the whole text. `{:#}` omits the [`alternatives`](Self::alternatives) and the
/// scenario, which are not at fault.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Reason {
    /// A message of the code under test or of its own checks, such as that of a panic.
    Text(String),
    /// A step maps to an action whose guard is false.
    Refused {
        /// The actions that the step maps to.
        actions: Vec<String>,
        /// The first of them that the model refuses.
        action: String,
        /// The model's reason.
        guard: &'static str,
        /// The actions that the model allows instead.
        allowed: Vec<String>,
    },
    /// A step ends in another state than the actions that it maps to.
    Differs {
        /// Those actions. There are none if the step is a stutter.
        actions: Vec<String>,
        /// The fields that differ, from the model's value to the system's.
        fields: Vec<Change>,
    },
    /// The system cannot take these steps of the model. Each is a trace of one step.
    Missing(Vec<Trace>),
    /// The last state violates the invariant that the check is named after.
    Violates,
    /// The check with this name has failed.
    Failed {
        /// The name of the check.
        check: &'static str,
        /// Its reason.
        why: Box<Reason>,
    },
    /// A step of a thread has left the model.
    Diverged {
        /// The name of the thread.
        thread: String,
        /// The step of the code.
        step: String,
        /// The way in which the step differs from the model.
        how: Box<Reason>,
    },
    /// A step of a thread maps to an action that is not enabled.
    NotEnabled {
        /// That action.
        action: String,
        /// The model's reason, if it has one for this action.
        guard: Option<&'static str>,
        /// The actions that are enabled.
        enabled: Vec<String>,
    },
    /// A value of the code differs from the model's.
    Values {
        /// The subject and the verb that name the value, as in `the word is`.
        what: String,
        /// The `Debug` form of the code's value.
        code: String,
        /// The `Debug` form of the model's value.
        model: String,
    },
    /// An execution of threads has failed.
    InScenario {
        /// The failure.
        why: Box<Reason>,
        /// Lines about other failures of the same execution.
        remarks: Vec<String>,
        /// The latest action that the model took in the failing call.
        action: Option<String>,
        /// The calls of each thread.
        scenario: String,
    },
}

impl Eq for Reason {}

impl Reason {
    /// Returns the failure itself, without the name of its check and without its scenario.
    pub fn cause(&self) -> &Self {
        match self {
            Self::Failed { why, .. } | Self::InScenario { why, .. } => why.cause(),
            cause => cause,
        }
    }

    /// Lists the actions that the model allows in place of one that it refuses.
    pub fn alternatives(&self) -> Option<String> {
        match self.cause() {
            Self::Refused { allowed, .. } => Some(list(allowed)),
            Self::NotEnabled { enabled, .. } => Some(format!("[{}]", enabled.join(", "))),
            Self::Diverged { how, .. } => how.alternatives(),
            _ => None,
        }
    }
}

/// Joins the first names of `actions` with commas.
fn list(actions: &[String]) -> String {
    match actions.split_at(actions.len().min(MOST_ACTIONS)) {
        ([], _) => "nothing".to_owned(),
        (named, []) => named.join(", "),
        (named, more) => format!("{}, and {} more", named.join(", "), more.len()),
    }
}

/// Describes a field that differs: `before` is its value in the model, and `after` in the system.
fn difference(Change { path, before, after }: &Change) -> String {
    let path = if path.is_empty() { "the state" } else { path };
    match (before.as_ref().map(brief), after.as_ref().map(brief)) {
        (Some(model), Some(system)) => {
            format!("{path} is {model} in the model and {system} in the system")
        }
        (Some(model), None) => format!("only the model has {model} in {path}"),
        (None, system) => format!("only the system has {} in {path}", system.unwrap_or_default()),
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let alternatives = self.alternatives().filter(|_| !f.alternate());
        match self {
            Self::Text(text) => f.write_str(text),
            Self::Refused { actions, action, guard, .. } => {
                write!(f, "the step maps to {}, but {action} is disabled: {guard}", list(actions))?;
                alternatives.map_or(Ok(()), |allowed| write!(f, "; the model allows {allowed}"))
            }
            Self::Differs { actions, fields } if actions.is_empty() => {
                let fields = Vec::from_iter(fields.iter().map(Change::to_string)).join("; ");
                write!(f, "the step maps to no model action (a stutter), but it changes {fields}")
            }
            Self::Differs { actions, fields } => {
                let (actions, fields) = (list(actions), fields.iter().map(difference));
                let fields = Vec::from_iter(fields).join("; ");
                write!(f, "the step maps to {actions}, but the next states differ: {fields}")
            }
            Self::Missing(steps) => {
                let actions = steps.iter().flat_map(|it| &it.stem).map(|step| step.title());
                let actions = list(&Vec::from_iter(actions));
                write!(f, "the model allows {actions}; the system has no such step")
            }
            Self::Violates => f.write_str("the system violates this invariant"),
            Self::Failed { check, why } => write!(f, "{check}: ").and_then(|()| why.fmt(f)),
            Self::Diverged { thread, step, how } => {
                write!(f, "divergence: {thread} did {step}: ").and_then(|()| how.fmt(f))
            }
            Self::NotEnabled { action, .. } => {
                write!(f, "{action} is not enabled")?;
                alternatives.map_or(Ok(()), |enabled| write!(f, "; these are: {enabled}"))
            }
            Self::Values { what, code, model } => write!(f, "{what} {code}, in the model {model}"),
            Self::InScenario { why, remarks, action, scenario } => {
                why.fmt(f)?;
                remarks.iter().try_for_each(|remark| write!(f, "\n{remark}"))?;
                if f.alternate() {
                    return Ok(());
                }
                if let Some(action) = action {
                    write!(f, "\nthe last model action of this call was {action}")?;
                }
                write!(f, "\nthe scenario is {scenario}")
            }
        }
    }
}

impl Serialize for Reason {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl From<String> for Reason {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<&str> for Reason {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}
