//! The check of one concrete transition (an edge) against the model actions that it maps to.

use std::borrow::Cow;

use bisim_models::common::{Disabled, Spec};

use super::{AbstractAction, AbstractState, Failure, Refinement};
use crate::annotations::model_step;
use crate::report::{Reason, brief, changes_to_show, to_value};

/// Checks that the model actions in `label` lead from the model state `before` to `after`. Each
/// must be enabled in its turn. An empty `label` (a stutter) requires `before == after`.
///
/// # Errors
/// Returns the kind of failure, and its reason.
pub fn check_edge<R: Refinement>(
    refinement: &R,
    before: &AbstractState<R>,
    label: &[AbstractAction<R>],
    after: &AbstractState<R>,
) -> Result<(), (Failure, Reason)> {
    let specification = refinement.specification();
    let mut state = Cow::Borrowed(before);
    for action in label {
        state = Cow::Owned(specification.step(&state, action).map_err(|Disabled(guard)| {
            let (actions, allowed) = (names(label), names(&allowed(specification, &state)));
            let action = brief(&to_value(action));
            (Failure::Disabled, Reason::Refused { actions, action, guard, allowed })
        })?);
    }
    if *state == *after {
        return Ok(());
    }
    let fields = changes_to_show(&to_value(&*state), &to_value(after));
    let failure = if label.is_empty() { Failure::SilentChange } else { Failure::WrongEnd };
    Err((failure, Reason::Differs { actions: names(label), fields }))
}

/// Returns the model state after the actions in `label`, or `None` if one of them is disabled.
pub(super) fn end_of<S: Spec>(
    specification: &S,
    before: &S::State,
    label: &[S::Action],
) -> Option<S::State> {
    let mut end = before.clone();
    for action in label {
        end = specification.step(&end, action).ok()?;
    }
    Some(end)
}

/// Returns the distinct model actions that are enabled in `state` and change it.
pub(super) fn allowed<S: Spec>(specification: &S, state: &S::State) -> Vec<S::Action> {
    let mut candidates = Vec::new();
    specification.actions(state, &mut candidates);
    let mut allowed = Vec::with_capacity(candidates.len());
    for action in candidates {
        let next = specification.step(state, &action);
        if next.is_ok_and(|next| next != *state) && !allowed.contains(&action) {
            allowed.push(action);
        }
    }
    allowed
}

/// Returns the compact form of each of `actions`.
pub(super) fn names<A: serde::Serialize>(actions: &[A]) -> Vec<String> {
    actions.iter().map(|action| brief(&to_value(action))).collect()
}

/// Returns the reason for a system that lacks `actions`, which the model enables in `state`.
pub(super) fn lacks<S: Spec>(specification: &S, state: &S::State, actions: &[S::Action]) -> Reason {
    let step = |action| Some(model_step(state, action, &specification.step(state, action).ok()?));
    Reason::Missing(actions.iter().filter_map(step).collect())
}

/// Returns the reason for a missing action that several classes of exceptions excuse.
pub(super) fn is_ambiguous<A: serde::Serialize>(actions: &[A]) -> String {
    format!("several exception classes excuse the missing action {}", names(actions).join(", "))
}
