//! The check of one concrete transition (an edge) against the model actions that it maps to.

use bisim_models::common::Spec;

use super::{AbstractAction, AbstractState, Failure, Refinement};
use crate::report::{Change, brief, changes_to_show, to_value};

/// Checks that the model actions in `label` lead from the model state `before` to `after`. Each
/// must be enabled in its turn. An empty `label` (a stutter) requires `before == after`.
///
/// # Errors
/// Returns the kind of failure, and an explanation for the user.
pub fn check_edge<R: Refinement>(
    refinement: &R,
    before: &AbstractState<R>,
    label: &[AbstractAction<R>],
    after: &AbstractState<R>,
) -> Result<(), (Failure, String)> {
    let specification = refinement.specification();
    if label.is_empty() {
        if before == after {
            return Ok(());
        }
        let why = format!(
            "the step maps to no model action (a stutter), but it changes {}",
            difference(before, after, ToString::to_string)
        );
        return Err((Failure::SilentChange, why));
    }
    let mut state = before.clone();
    for action in label {
        state = specification.step(&state, action).map_err(|guard| {
            let why = format!(
                "the step maps to {}, but {} is disabled: {guard}; the model allows {}",
                names(label),
                names(std::slice::from_ref(action)),
                names(&allowed(specification, &state)),
            );
            (Failure::Disabled, why)
        })?;
    }
    if state == *after {
        return Ok(());
    }
    let why = format!(
        "the step maps to {}, but the next states differ: {}",
        names(label),
        difference(&state, after, in_words),
    );
    Err((Failure::WrongEnd, why))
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

/// The maximum number of actions that an error message lists.
const NAMED: usize = 20;

/// Formats `actions` as a short, comma-separated list for an error message.
pub(super) fn names<A: serde::Serialize>(actions: &[A]) -> String {
    match actions {
        [] => "nothing".to_owned(),
        _ => {
            let names = actions.iter().take(NAMED).map(|action| brief(&to_value(action)));
            let more = actions.len().saturating_sub(NAMED);
            let more = (more > 0).then(|| format!("and {more} more"));
            names.chain(more).collect::<Vec<_>>().join(", ")
        }
    }
}

fn difference<S: serde::Serialize>(one: &S, other: &S, show: fn(&Change) -> String) -> String {
    let changes = changes_to_show(&to_value(one), &to_value(other));
    changes.iter().map(show).collect::<Vec<_>>().join("; ")
}

/// Describes a field that differs: `before` is its value in the model, and `after` in the system.
fn in_words(Change { path, before, after }: &Change) -> String {
    let path = if path.is_empty() { "the state" } else { path };
    match (before.as_ref().map(brief), after.as_ref().map(brief)) {
        (Some(model), Some(system)) => {
            format!("{path} is {model} in the model and {system} in the system")
        }
        (Some(model), None) => format!("only the model has {model} in {path}"),
        (None, system) => format!("only the system has {} in {path}", system.unwrap_or_default()),
    }
}
