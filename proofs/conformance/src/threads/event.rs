//! The events of a multithreaded execution, and their conversion into a trace.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::{Algorithm, EventOf, ScenarioOf, Step as _};
use crate::report::{Trace, to_value};

/// An event: a thread takes a step, or begins or ends a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Event<C, S, O> {
    /// The index of the thread.
    pub thread: usize,
    /// The kind of the event, with its call, step or result.
    pub what: What<C, S, O>,
}

/// The kind of a thread's [`Event`]: the start of a call `C`, a step `S`, or a result `O`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum What<C, S, O> {
    /// The thread starts this call.
    Begin(C),
    /// The thread takes a step.
    Step(S),
    /// The thread's current call returns this result.
    End(O),
}

/// Converts `events` into a trace with one column (lane) for each thread. Each state shows the
/// threads' current calls and the last observed values of the shared objects.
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
                json!({ "Begin": to_value(call) })
            }
            What::Step(step) => step.title(),
            What::End(outcome) => {
                state["calls"][event.thread] = Value::Null;
                json!({ "End": to_value(outcome) })
            }
        };
        state.extend(shown(event));
        (title, Some(event.thread), Value::Object(state.clone()))
    });
    let steps = steps.collect();
    Trace::new(lanes, initial, steps)
}
