//! Adds the source lines and the model's steps to the counterexample of an implementation.

use serde::Serialize;

use crate::panics::guarded;
use crate::report::{Annotation, Annotations, RunKind, Trace, to_value};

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
