//! Adds the source lines and the model's steps to the counterexample of an implementation.
//!
//! A seeded bug's wrong step comes from a comparison: the correct model replays the run, or the
//! correct node repeats each event from the same state. Threads and data structures cannot be
//! copied in mid-run, so their mutants call [`deviates`].

use std::cell::{Cell, RefCell};

use serde::Serialize;
use serde_json::{Value, json};

use crate::panics::guarded;
use crate::report::{Annotation, Annotations, NodeEvent, NodeInput, RunKind, Trace, to_value};

/// A wrong step: the first from the index `from` on, of `thread` if that is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Deviation {
    pub(crate) from: usize,
    pub(crate) thread: Option<usize>,
    /// A clause that says what the correct code does.
    pub(crate) instead: &'static str,
}

thread_local! {
    /// The number of steps that the current run has begun.
    static STEPS: Cell<usize> = const { Cell::new(0) };
    static DEVIATIONS: RefCell<Vec<Deviation>> = const { RefCell::new(Vec::new()) };
}

/// Records the number of steps that the current run has begun. Zero starts a new run.
pub(crate) fn note_steps(steps: usize) {
    STEPS.set(steps);
    if steps == 0 {
        DEVIATIONS.take();
    }
}

/// Returns the number of steps that the current run has begun.
#[cfg(feature = "threads")]
pub(crate) fn steps() -> usize {
    STEPS.get()
}

/// Declares that the correct code would not have taken the latest step of the run. A seeded bug
/// calls it with a clause that says what the correct code does.
pub fn deviates(instead: &'static str) {
    let latest = STEPS.get().checked_sub(1);
    DEVIATIONS.with_borrow_mut(|all| {
        all.extend(latest.map(|from| Deviation { from, thread: None, instead }))
    });
}

/// Like [`deviates`], for the next step of `thread`, or of any thread if that is `None`.
pub fn deviates_next(thread: Option<usize>, instead: &'static str) {
    DEVIATIONS.with_borrow_mut(|all| all.push(Deviation { from: STEPS.get(), thread, instead }));
}

/// Removes and returns the wrong steps that the current run has declared.
pub(crate) fn deviations() -> Vec<Deviation> {
    DEVIATIONS.take()
}

/// Annotates `trace` with the result of `annotate`. If a mapping panics on the broken code, the
/// trace gets no annotations.
pub(crate) fn attach(trace: &mut Trace, annotate: &dyn Fn() -> (RunKind, Vec<Annotation>)) {
    let annotated = guarded(annotate).ok();
    trace.annotations = annotated.map(|(kind, steps)| Box::new(Annotations { kind, steps }));
}

/// Returns one action of a model as a trace.
pub(crate) fn model_step<S: Serialize>(before: &S, action: &impl Serialize, after: &S) -> Trace {
    Trace::new(Vec::new(), to_value(before), vec![(to_value(action), None, to_value(after))])
}

/// Appends `events`, each with the index of its node, to an annotated trace. The state after each
/// is that node's alone.
pub(crate) fn append(trace: &mut Trace, events: Vec<(usize, NodeEvent)>) {
    let Some(annotations) = &mut trace.annotations else { return };
    for (node, event) in events {
        let action = match &event.input {
            NodeInput::Message(from, it) => json!({ "Message": { "from": from, "message": it } }),
            NodeInput::Fired(timer) => json!({ "Fired": timer }),
            NodeInput::Request(request) => json!({ "Request": request }),
            NodeInput::Durable(record) => json!({ "Durable": record }),
            NodeInput::Disconnected(peer) => json!({ "Disconnected": peer }),
            NodeInput::Crash => Value::from("Crash"),
            NodeInput::Restart => Value::from("Restart"),
        };
        let [before, after] =
            [&event.before, &event.result].map(|it| json!({ "node": it.node, "disk": it.disk }));
        trace.stem.extend(Trace::new(Vec::new(), before, vec![(action, Some(node), after)]).stem);
        annotations.steps.push(Annotation { event: Some(event), ..Annotation::default() });
    }
}
