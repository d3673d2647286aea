//! The events of an execution, as values.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::{Algorithm, EventOf, ScenarioOf, Step as _};
use crate::report::{Trace, to_value};

/// An event: a thread takes a step, or begins or ends a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Event<C, S, O> {
    /// The thread.
    pub thread: usize,
    /// The event.
    pub what: What<C, S, O>,
}

/// The kinds of events.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum What<C, S, O> {
    /// A call begins.
    Begin(C),
    /// The thread takes a step.
    Step(S),
    /// A call ends and returns this.
    End(O),
}

/// The events as a trace with one lane for each thread. Its states are the calls that the threads
/// are in, and the shared objects as far as the steps show them.
pub fn trace_of<A: Algorithm>(scenario: &ScenarioOf<A>, events: &[EventOf<A>]) -> Trace {
    let shown = |event: &EventOf<A>| match &event.what {
        What::Step(step) => step.shown(),
        _ => Vec::new(),
    };
    let lanes = A::lanes(scenario);
    let mut state = Map::new();
    state.insert("calls".to_owned(), json!(vec![Value::Null; lanes.len()]));
    for event in events {
        state.extend(shown(event).into_iter().map(|(object, _)| (object, Value::Null)));
    }
    let initial = Value::Object(state.clone());
    let steps = events.iter().map(|event| {
        let title = match &event.what {
            What::Begin(call) => {
                state["calls"][event.thread] = to_value(call);
                json!({ "Begin": call })
            }
            What::Step(step) => step.title(),
            What::End(outcome) => {
                state["calls"][event.thread] = Value::Null;
                json!({ "End": outcome })
            }
        };
        state.extend(shown(event));
        (title, Some(event.thread), Value::Object(state.clone()))
    });
    let steps = steps.collect();
    Trace::new(lanes, initial, steps)
}
