//! The source lines and the model's steps that belong to the counterexample of an implementation.

use std::panic::Location;

use serde_json::Value;

use super::Trace;

/// The facts with which a printer shows a run of code beside its model. No file stores them,
/// because source lines move.
#[derive(Clone, Debug)]
pub struct Annotations {
    /// The kind of the run.
    pub kind: RunKind,
    /// One annotation for each step of the trace's stem.
    pub steps: Vec<Annotation>,
}

/// The facts about one step of the code that its trace lacks.
#[derive(Clone, Debug, Default)]
pub struct Annotation {
    /// The line that took the step, if it was an atomic operation or a critical section.
    pub location: Option<&'static Location<'static>>,
    /// The trace's name for the shared object that the step used, such as `word 0`.
    pub object: Option<String>,
    /// The actions that the model took for the step, each as a trace of one step.
    pub model: Vec<Trace>,
}

/// The kind of an annotated run.
#[derive(Clone, Debug)]
pub enum RunKind {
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
