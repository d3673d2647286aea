//! Replays the counterexample of a refinement check, to see whether it still fails in the same way.

use std::collections::HashSet;

use stateright::Model;

use super::edge::{allowed, check_edge, is_ambiguous, lacks};
use super::report::{annotated_trace, property};
use super::{AbstractAction, ConcreteState, Failure, Mismatch, RefinedPath, Refinement};
use crate::checker::Verdict;
use crate::evidence::{replay_path, stale, verdict_of};
use crate::panics::guarded;
use crate::report::{Reason, Replayed, TraceError, TraceFile, to_value};

/// Replays a trace file on the concrete system of `refinement`. The verdict is `Violated` if the
/// steps still end in the recorded failure, and `Holds` otherwise.
///
/// # Errors
/// If a step is no longer enabled, or the trace was recorded on a different system.
pub fn replay_refinement<R: Refinement>(
    refinement: &R,
    file: &TraceFile,
) -> Result<Replayed, TraceError> {
    if file.property == property(refinement, Failure::PANIC) {
        return replay_panic(refinement, file);
    }
    let path = replay_path(refinement.concrete(), file)?;
    let named = |failure: &Failure| property(refinement, *failure) == file.property;
    let why = match Failure::OF_A_TRACE.iter().copied().find(named) {
        Some(Failure::Missing) => missing(refinement, path.last(), |classes| classes == 0)
            .map(|it| lacks(refinement.specification(), &refinement.map(path.last()), &it)),
        Some(Failure::Ambiguous) => missing(refinement, path.last(), |classes| classes > 1)
            .map(|actions| is_ambiguous(&actions).into()),
        Some(Failure::StutterCycle) => ends_in_stutter_cycle(refinement, &path)
            .then(|| "the trace ends in a cycle of stutters".into()),
        Some(failure) => first_failure(refinement, &path)
            .filter(|found| (found.0, found.1) == (path.steps.len(), failure))
            .map(|(_, _, why)| why),
        None if file.property.starts_with(Mismatch::PREFIX) => last_mismatch(refinement, &path)
            .filter(|mismatch| file.property.strip_prefix(Mismatch::PREFIX) == Some(mismatch.check))
            .map(|mismatch| mismatch.why.into()),
        None => {
            let found = verdict_of(refinement.concrete(), &file.property, path.last())?;
            (found == Verdict::Violated).then_some(Reason::Violates)
        }
    };
    Ok(ended(refinement, &path, why))
}

/// Replays a trace that ends in a panic. The verdict is `Violated` if its last step still panics.
fn replay_panic<R: Refinement>(refinement: &R, file: &TraceFile) -> Result<Replayed, TraceError> {
    let mut earlier = file.clone();
    let last = earlier.steps.pop().ok_or_else(|| stale("the trace has no step that panics"))?;
    let mut path = replay_path(refinement.concrete(), &earlier)?;
    let (state, mut offered) = (path.last().clone(), Vec::new());
    refinement.concrete().actions(&state, &mut offered);
    let action = offered.into_iter().find(|action| to_value(action) == last);
    let action = action.ok_or_else(|| stale(format!("the step {last} is no longer enabled")))?;
    let edge = guarded(|| refinement.edge(&state, &action));
    let why = edge.as_ref().err().cloned().map(Reason::Text);
    path.steps.push((action, edge.ok().flatten().map_or(state, |(after, _)| after)));
    Ok(ended(refinement, &path, why))
}

/// Builds the result of replaying `path`: `Violated` if `why` describes a failure, or else `Holds`.
fn ended<R: Refinement>(refinement: &R, path: &RefinedPath<R>, why: Option<Reason>) -> Replayed {
    let verdict = if why.is_some() { Verdict::Violated } else { Verdict::Holds };
    Replayed { verdict, trace: annotated_trace(refinement, path), why }
}

/// Checks the output of the last step of `path` against the model, and returns any mismatch.
fn last_mismatch<R: Refinement>(refinement: &R, path: &RefinedPath<R>) -> Option<Mismatch> {
    let ((action, after), earlier) = path.steps.split_last()?;
    let before = earlier.last().map_or(&path.initial, |(_, state)| state);
    refinement.observe(before, action, after).err()
}

/// Returns the number, kind of failure and explanation of the first step of `path` that diverges
/// from the model. Steps count from 1, and 0 is the initial state.
fn first_failure<R: Refinement>(
    refinement: &R,
    path: &RefinedPath<R>,
) -> Option<(usize, Failure, Reason)> {
    let initial = refinement.map(&path.initial);
    if !refinement.specification().init_states().contains(&initial) {
        let why = "the initial state maps to no initial state of the model".into();
        return Some((0, Failure::Initial, why));
    }
    let mut before = &path.initial;
    for (place, (action, after)) in path.steps.iter().enumerate() {
        let label = refinement.label(before, action, after);
        let images = (refinement.map(before), refinement.map(after));
        if let Err((failure, why)) = check_edge(refinement, &images.0, &label, &images.1) {
            return Some((place + 1, failure, why));
        }
        before = after;
    }
    None
}

/// Returns whether the path has been in its last state before, and has only stuttered since.
fn ends_in_stutter_cycle<R: Refinement>(refinement: &R, path: &RefinedPath<R>) -> bool {
    let mut after = path.last();
    for (place, (action, _)) in path.steps.iter().enumerate().rev() {
        let before = match place {
            0 => &path.initial,
            _ => &path.steps[place - 1].1,
        };
        if !refinement.label(before, action, after).is_empty() {
            return false;
        }
        if before == path.last() {
            return true;
        }
        after = before;
    }
    false
}

/// Lists the enabled model actions that the system cannot take from `state`, even after stuttering
/// steps. Includes an action only if `wanted` accepts the number of exceptions that excuse it.
/// Returns `None` if the list is empty.
fn missing<R: Refinement>(
    refinement: &R,
    state: &ConcreteState<R>,
    wanted: impl Fn(usize) -> bool,
) -> Option<Vec<AbstractAction<R>>> {
    let mut missing = allowed(refinement.specification(), &refinement.map(state));
    let mut seen = HashSet::from([state.clone()]);
    let mut open = vec![state.clone()];
    let mut actions = Vec::new();
    while let Some(at) = open.pop() {
        refinement.concrete().actions(&at, &mut actions);
        for action in actions.drain(..) {
            let Some(next) = refinement.concrete().next_state(&at, action.clone()) else {
                continue;
            };
            match refinement.label(&at, &action, &next).first() {
                Some(first) => missing.retain(|action| action != first),
                // Like the original search, follow stuttering steps only within the boundary.
                None if refinement.concrete().within_boundary(&next)
                    && seen.insert(next.clone()) =>
                {
                    open.push(next);
                }
                None => {}
            }
        }
    }
    let exceptions = refinement.exceptions();
    let applying = |action: &AbstractAction<R>| {
        exceptions.iter().filter(|class| (class.applies)(refinement, state, action)).count()
    };
    missing.retain(|action| wanted(applying(action)));
    (!missing.is_empty()).then_some(missing)
}
