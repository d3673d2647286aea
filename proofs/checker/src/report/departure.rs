//! Finds the step at which the trace of a mutant leaves the correct model.

use bisim_models::common::Disabled;
use serde_json::Value;

use super::memory_of_bug::MEMORY_OF_BUG;
use super::{Trace, to_value};
use crate::Instance;

impl Instance {
    /// Returns the index of the first step of `trace` that the model would not take without its
    /// seeded bug, with the correct next state or the guard that forbids the step. Returns `None`
    /// if the correct model takes every step. The extra state of the bug is ignored.
    #[doc(hidden)]
    pub fn first_wrong_step(&self, trace: &Trace) -> Option<(usize, Result<Value, Disabled>)> {
        let correct = self.steps.as_ref()?;
        let mut state = self.prepared().model.initial().find(|it| to_value(it) == trace.initial)?;
        for (index, step) in trace.stem.iter().chain(&trace.cycle).enumerate() {
            state = match correct.step(&state, &correct.action(&step.action).ok()?) {
                Ok(next) => next,
                Err(guard) => return Some((index, Err(guard))),
            };
            let mut expected = to_value(&state);
            if let Some(memory) = step.state.get(MEMORY_OF_BUG) {
                expected[MEMORY_OF_BUG] = memory.clone();
            }
            if expected != step.state {
                return Some((index, Ok(expected)));
            }
        }
        None
    }
}
