//! The steps recorded under loom and shuttle: atomic operations, and a channel's critical sections.

use std::fmt::Debug;

pub use bisim::channel::{Note as Noted, Seen as ChannelSeen, Step as ChannelStep};
pub use bisim::sync::{AtomicStep as Atomic, Operation};
use serde_json::{Value, json};

use crate::report::{Reason, to_value};

/// Checks that the threads asleep on the step's atomic are those in `model`, which must be sorted.
///
/// # Errors
/// Returns both values if they differ.
pub fn same_sleepers(step: &Atomic, model: impl IntoIterator<Item = usize>) -> Result<(), Reason> {
    let (mut code, model) = (step.sleepers.clone(), model.into_iter().collect::<Vec<_>>());
    code.sort_unstable();
    same("the sleepers are", code, model)
}

/// Checks that the implementation's value `code` equals the model's value `model`. `what` starts
/// the error message, as in "the word is".
///
/// # Errors
/// Returns both values if they differ.
pub fn same<T: PartialEq + Debug>(what: &str, code: T, model: T) -> Result<(), Reason> {
    if code == model {
        return Ok(());
    }
    let (code, model) = (format!("{code:?}"), format!("{model:?}"));
    Err(Reason::Values { what: what.to_owned(), code, model })
}

/// A step of a thread, as recorded under loom or shuttle. The critical sections of timers are not
/// among these, because the explorers' virtual clock reports them.
#[derive(Clone, Debug)]
pub enum Observed {
    /// An atomic operation.
    Atomic(Atomic),
    /// One critical section of a channel, such as a send or a receive.
    Channel(Noted),
}

/// An observable step of a thread in the implementation, which a mapping turns into model actions.
pub trait Step: bisim_models::common::Value {
    /// Converts a step recorded under loom or shuttle. Returns `None` to ignore the step.
    fn of(observed: Observed) -> Option<Self>;

    /// Returns the step as an atomic operation, or `None` if it is not one.
    fn atomic(&self) -> Option<&Atomic> {
        None
    }

    /// Returns the label of this step in a counterexample.
    fn title(&self) -> Value;

    /// Returns the shared objects to display in a counterexample, each with its name and its value
    /// after this step.
    fn shown(&self) -> Vec<(String, Value)>;
}

impl Step for Atomic {
    fn of(observed: Observed) -> Option<Self> {
        match observed {
            Observed::Atomic(atomic) => Some(atomic),
            Observed::Channel(_) => None,
        }
    }

    fn atomic(&self) -> Option<&Atomic> {
        Some(self)
    }

    fn title(&self) -> Value {
        to_value(&self.operation)
    }

    fn shown(&self) -> Vec<(String, Value)> {
        let Self { object, word, sleepers, .. } = self;
        vec![
            (format!("word {object}"), json!(word)),
            (format!("asleep on word {object}"), json!(sleepers)),
        ]
    }
}

impl Step for Noted {
    fn of(observed: Observed) -> Option<Self> {
        match observed {
            Observed::Atomic(_) => None,
            Observed::Channel(noted) => Some(noted),
        }
    }

    fn title(&self) -> Value {
        to_value(&self.step)
    }

    fn shown(&self) -> Vec<(String, Value)> {
        let seen = self.seen.map(|seen| ("channel".to_owned(), to_value(&seen)));
        seen.into_iter().collect()
    }
}
