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
    /// what it does instead, if the run tells that.
    pub(crate) wrong: Option<(usize, Option<String>)>,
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
        let wrong = wrong.or(declared.map(|(index, instead)| (index, Some(instead.to_owned()))));
        let instead = rejection(reason.cause());
        let is_rejected = instead.is_some()
            || matches!(reason.cause(), Reason::Differs { .. })
            || matches!(kind, Some(RunKind::Operations));
        let last = trace.len().checked_sub(1).filter(|_| is_rejected && kind.is_some());
        let missing = match reason.cause() {
            Reason::Missing(steps) => Some(sentences(target, steps)),
            _ => None,
        };
        Self { start, sentences: worded, wrong: wrong.or(last.map(|it| (it, instead))), missing }
    }
}

/// The sentence of a node's step, and that of the correct step if a seeded bug has changed it.
type Both = (String, Option<String>);

fn of_nodes(target: &str, trace: &Trace, steps: &[Annotation]) -> (String, Vec<Both>) {
    let narrator = Narrator::new(words_of_code(target), trace);
    let start = narrator.start(trace);
    let all = trace.stem.iter().chain(&trace.cycle).enumerate();
    let both =
        all.map(|(at, step)| narrator.step(step, steps.get(at).and_then(|it| it.event.as_ref())));
    let mut both = Vec::from_iter(both);
    for noun in ["request ", "lease "] {
        let all = both.iter_mut().flat_map(|(wrong, correct)| [Some(wrong), correct.as_mut()]);
        renumber(noun, &mut Vec::from_iter(all.flatten()));
    }
    (start, both)
}

/// Numbers the ids that follow `noun` in `sentences` by their first appearance, unless they are
/// that small already.
fn renumber(noun: &str, sentences: &mut [&mut String]) {
    let mut ids = Vec::new();
    let mut position = |id: u64| {
        let known = ids.iter().position(|it| *it == id);
        ids.extend(known.is_none().then_some(id));
        known.map_or(ids.len(), |index| index + 1)
    };
    let numbered = sentences.iter().map(|sentence| {
        let parts = sentence.split_inclusive(noun).map(|part| {
            let rest = part.trim_start_matches(|letter: char| letter.is_ascii_digit());
            let id = part[..part.len() - rest.len()].parse();
            id.map_or_else(|_| part.to_owned(), |id| format!("{}{rest}", position(id)))
        });
        parts.collect::<String>()
    });
    let numbered = Vec::from_iter(numbered);
    if ids.iter().any(|&id| id > ids.len() as u64) {
        sentences.iter_mut().zip(numbered).for_each(|(sentence, new)| **sentence = new);
    }
}

/// Returns the last event that a seeded bug has changed, with the correct reaction. It prefers one
/// whose sentence shows the change.
fn wrong_event(steps: &[Annotation], both: &[Both]) -> Option<(usize, Option<String>)> {
    let shown = both.iter().enumerate().rev().find_map(|(index, (wrong, correct))| {
        let correct = correct.as_ref().filter(|correct| *correct != wrong)?;
        Some((index, Some(format!("the whole correct step is \"{correct}\""))))
    });
    let is_changed = |step: &Annotation| step.event.as_ref().is_some_and(|it| it.correct.is_some());
    shown.or_else(|| Some((steps.iter().rposition(is_changed)?, None)))
}

/// Says what the model does instead of the last step, if `cause` is about that step.
fn rejection(cause: &Reason) -> Option<String> {
    Some(match cause {
        Reason::Refused { guard, .. } | Reason::NotEnabled { guard: Some(guard), .. } => {
            format!("the correct model refuses it, because {guard}")
        }
        Reason::NotEnabled { .. } => "the correct model refuses it".to_owned(),
        Reason::Diverged { how, .. } => rejection(how).unwrap_or_else(|| difference::of(how)),
        _ => return None,
    })
}
