//! The steps that the explorers see: atomic operations, and the critical sections of a channel.

use std::fmt::Debug;

pub use bisim::channel::{Note as Noted, Seen as ChannelSeen, Step as ChannelStep};
pub use bisim::sync::{AtomicStep as Atomic, Operation};
use serde_json::{Value, json};

use crate::report::to_value;

/// Compares the threads that sleep on a word with those that sleep in the model.
///
/// # Errors
/// The difference.
pub fn same_sleepers(step: &Atomic, model: impl IntoIterator<Item = usize>) -> Result<(), String> {
    let (mut code, model) = (step.sleepers.clone(), model.into_iter().collect::<Vec<_>>());
    code.sort_unstable();
    same("the sleepers are", code, model)
}

/// Compares a value of the code with that of the model. `what` is the beginning of a sentence: "the
/// word is".
///
/// # Errors
/// The difference.
pub fn same<T: PartialEq + Debug>(what: &str, code: T, model: T) -> Result<(), String> {
    if code == model {
        return Ok(());
    }
    Err(format!("{what} {code:?}, in the model {model:?}"))
}

/// A step that an explorer sees.
#[derive(Clone, Debug)]
pub enum Observed {
    /// An atomic operation.
    Atomic(Atomic),
    /// The critical section of a channel.
    Channel(Noted),
}

/// A step of the code, as an observer sees it.
pub trait Step: bisim_models::common::Value {
    /// The step that an explorer sees; none where it is none of the algorithm's.
    fn of(observed: Observed) -> Option<Self>;

    /// The atomic operation that the step is, if it is one.
    fn atomic(&self) -> Option<&Atomic> {
        None
    }

    /// The step as a trace shows it.
    fn title(&self) -> Value;

    /// The shared objects that the step shows, each with its value after the step.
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
