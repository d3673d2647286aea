//! The steps of a run of code as sentences, and the step in which its seeded bug takes effect.

use super::{Annotated, difference, nodes, sentences, threads};
use crate::catalogue::targets::{described, in_words, words_of_code};
use crate::report::{Annotation, Reason, RunKind, Trace, TraceStep};
use crate::shared::sentences::sentence;
use crate::shared::words::code::Narrator;

/// A run of code in words, without a layout.
pub(crate) struct Steps {
    /// A description of the initial state, if it needs one.
    pub(crate) start: Option<String>,
    /// The sentence of each step. A step without one keeps its raw action.
    pub(crate) sentences: Vec<String>,
    /// The index of the step that the correct code would not have taken, and a clause that says
    /// what it does instead.
    pub(crate) wrong: Option<(usize, String)>,
    /// The sentences of the model's steps that the code lacks at the end.
    pub(crate) missing: Option<String>,
}

impl Steps {
    /// Words `trace`, which has failed a check of the named target for this `reason`.
    pub(crate) fn new(target: &str, trace: &Trace, reason: &Reason) -> Self {
        let annotations = trace.annotations.as_ref();
        let (kind, steps) = annotations.map(|it| (&it.kind, &it.steps[..])).unzip();
        let (steps, mut wrong) = (steps.unwrap_or_default(), None);
        let (start, mut worded) = match (kind, in_words(target, trace)) {
            (Some(kind @ (RunKind::Threads | RunKind::Diverged { .. })), _) => {
                let first = steps.iter().find_map(|step| step.model.first());
                let start = first.and_then(|step| described(target, &step.initial));
                let start = start.map(|state| format!("in the model, {state}"));
                (start, threads::events(target, &Annotated { trace, kind, steps }))
            }
            (Some(RunKind::Operations), _) if steps.iter().all(|it| it.sentence.is_some()) => {
                (None, steps.iter().filter_map(|step| step.sentence.clone()).collect())
            }
            (_, Some(worded)) if !nodes::are_in(trace) => {
                let sentences = worded.stem.iter().chain(&worded.cycle).map(sentence).collect();
                (worded.initial.as_str().map(str::to_owned), sentences)
            }
            (Some(RunKind::Operations), _) => {
                (None, trace.stem.iter().map(TraceStep::title).collect())
            }
            _ => {
                let (start, both) = of_nodes(target, trace, steps);
                wrong = wrong_event(steps, &both);
                (Some(start), both.into_iter().map(|(sentence, _)| sentence).collect())
            }
        };
        if let Some(&RunKind::Stalled { faulty }) = kind
            && let Some(first) = worded.get_mut(faulty)
        {
            first.insert_str(0, "the faults stop; ");
        }
        // A data structure keeps its first wrong state, whereas threads race until the end.
        let mut declared =
            steps.iter().enumerate().filter_map(|(at, it)| Some((at, it.deviation?)));
        let declared = match kind {
            Some(RunKind::Operations) => declared.next(),
            _ => declared.next_back(),
        };
        let wrong = wrong.or(declared.map(|(index, instead)| (index, instead.to_owned())));
        let last = || Some((trace.len().checked_sub(1)?, rejection(reason.cause(), kind?)?));
        let missing = match reason.cause() {
            Reason::Missing(steps) => Some(sentences(target, steps)),
            _ => None,
        };
        Self { start, sentences: worded, wrong: wrong.or_else(last), missing }
    }
}

/// The sentence of a node's step, and that of the correct step if a seeded bug has changed it.
type Both = (String, Option<String>);

fn of_nodes(target: &str, trace: &Trace, steps: &[Annotation]) -> (String, Vec<Both>) {
    let mut narrator = Narrator::new(words_of_code(target), trace);
    let start = narrator.start(trace);
    let all = trace.stem.iter().chain(&trace.cycle).enumerate();
    let both =
        all.map(|(at, step)| narrator.next(step, steps.get(at).and_then(|it| it.event.as_ref())));
    (start, both.collect())
}

/// Returns the last event that a seeded bug has changed, with the correct reaction. It prefers one
/// whose sentence shows the change.
fn wrong_event(steps: &[Annotation], both: &[Both]) -> Option<(usize, String)> {
    let shown = both.iter().enumerate().rev().find_map(|(index, (wrong, correct))| {
        let correct = correct.as_ref().filter(|correct| *correct != wrong)?;
        Some((index, format!("the whole correct step is \"{correct}\"")))
    });
    let is_changed = |step: &Annotation| step.event.as_ref().is_some_and(|it| it.correct.is_some());
    shown.or_else(|| {
        Some((
            steps.iter().rposition(is_changed)?,
            "the correct node ends in another state".to_owned(),
        ))
    })
}

/// Says what the model does instead of the last step, if `cause` is about that step.
fn rejection(cause: &Reason, kind: &RunKind) -> Option<String> {
    Some(match cause {
        Reason::Refused { guard, .. } | Reason::NotEnabled { guard: Some(guard), .. } => {
            format!("the correct model refuses it, because {guard}")
        }
        Reason::NotEnabled { .. } => "the correct model refuses it".to_owned(),
        Reason::Diverged { how, .. } => rejection(how, kind).unwrap_or_else(|| difference::of(how)),
        Reason::Differs { .. } => "the correct model ends in another state".to_owned(),
        _ if matches!(kind, RunKind::Operations) => {
            "the correct code has another result".to_owned()
        }
        _ => return None,
    })
}
