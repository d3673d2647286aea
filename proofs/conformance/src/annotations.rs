//! The source lines and the model's steps that belong to the counterexample of an implementation.
//!
//! [`Trace`] is released and cannot grow, and its JSON must not change. So a check leaves these
//! facts in a table of the process, where the printer finds them by the trace. Nothing is computed
//! unless [`enable`] was called, and then only after a failure.
//!
//! This module serves the command and the named tests, and is no part of the stable interface.

use std::panic::Location;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use serde::Serialize;
use serde_json::Value;

use crate::panics::guarded;
use crate::report::{Trace, to_value};

/// The facts about one step of the code that its trace lacks.
#[derive(Default)]
pub struct Annotation {
    /// The line that took the step, if it was an atomic operation or a critical section.
    pub location: Option<&'static Location<'static>>,
    /// The trace's name for the shared object that the step used, such as `word 0`.
    pub object: Option<String>,
    /// The actions that the model took for the step, each as a trace of one step.
    pub model: Vec<Trace>,
}

/// The kind of an annotated run.
pub enum Kind {
    /// Threads made calls, and no step is known to have diverged from the model.
    Threads,
    /// Threads made calls, and the last step diverged from the model.
    Diverged {
        /// The model's state before that step.
        before: Value,
    },
    /// The nodes of a protocol handled events.
    Nodes,
    /// A data structure and its model took the same operations. The trace has the model's states,
    /// and its steps have no annotations.
    Operations,
}

/// A counterexample with its annotations.
pub struct Annotated {
    /// The counterexample as it is reported.
    pub trace: Trace,
    /// The kind of the run.
    pub kind: Kind,
    /// One annotation for each step of the trace's stem.
    pub steps: Vec<Annotation>,
}

/// The counterexamples of this process, oldest first. It is unset until annotations are enabled.
static TABLE: OnceLock<Mutex<Vec<Arc<Annotated>>>> = OnceLock::new();

fn table() -> Option<MutexGuard<'static, Vec<Arc<Annotated>>>> {
    Some(TABLE.get()?.lock().unwrap_or_else(PoisonError::into_inner))
}

/// Makes all later checks of this process annotate their counterexamples.
pub fn enable() {
    TABLE.get_or_init(Mutex::default);
}

/// Returns the latest counterexample whose trace satisfies `is_wanted`.
pub fn find(is_wanted: impl Fn(&Trace) -> bool) -> Option<Arc<Annotated>> {
    table()?.iter().rfind(|annotated| is_wanted(&annotated.trace)).cloned()
}

/// Stores the result of `annotate` for `trace`, if annotations are enabled. If a mapping panics on
/// the broken code, the trace gets none.
pub(crate) fn attach(trace: &Trace, annotate: &dyn Fn() -> (Kind, Vec<Annotation>)) {
    if TABLE.get().is_some()
        && let Ok((kind, steps)) = guarded(annotate)
        && let Some(mut table) = table()
    {
        table.push(Arc::new(Annotated { trace: trace.clone(), kind, steps }));
    }
}

/// Returns one action of a model as a trace.
pub(crate) fn model_step<S: Serialize>(before: &S, action: &impl Serialize, after: &S) -> Trace {
    Trace::new(Vec::new(), to_value(before), vec![(to_value(action), None, to_value(after))])
}
