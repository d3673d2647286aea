//! Replays recorded runs on a model. Each recorded step is matched by its JSON against the actions
//! that the model offers, so states and actions need not implement `Deserialize`.

use bisim_models::common::{Expectation, Model, Plain};
use serde::Serialize;
use serde_json::Value;

use super::json::UNSERIALIZABLE;
use crate::report::{TraceError, TraceFile, changes, to_value};
use crate::{Path, PlainAction, Verdict};

/// Steps that were taken: actions, each with the state after it.
type Taken<M> = Vec<(<M as Model>::Action, <M as Model>::State)>;

type PathOf<M> = Path<<M as Model>::State, <M as Model>::Action>;

/// Creates a [`TraceError::NoLongerApplies`] with the reason `why`.
pub fn stale(why: impl Into<String>) -> TraceError {
    TraceError::NoLongerApplies(why.into())
}

/// Evaluates the property named `property` in one state. The verdict is `Holds` if its condition is
/// true. Otherwise it is `Vacuous` for a `sometimes` property, and `Violated` for any other.
///
/// # Errors
/// If the model has no such property.
pub fn verdict_of<M: Model>(
    model: &M,
    property: &str,
    state: &M::State,
) -> Result<Verdict, TraceError> {
    let properties = model.properties();
    let Some(property) = properties.iter().find(|known| known.name == property) else {
        return Err(stale(format!("there is no property {property} any more")));
    };
    let holds = (property.condition)(model, state);
    Ok(match property.expectation {
        Expectation::Sometimes if holds => Verdict::Holds,
        Expectation::Sometimes => Verdict::Vacuous,
        _ if holds => Verdict::Holds,
        _ => Verdict::Violated,
    })
}

/// Replays the steps of a trace file on `model`, and returns the resulting path.
///
/// # Errors
/// If the model lacks the recorded initial state, a step is no longer enabled, or the last state
/// differs from the recorded one.
pub fn replay_path<M: Model<State: Plain + Serialize, Action: PlainAction + Serialize>>(
    model: &M,
    file: &TraceFile,
) -> Result<PathOf<M>, TraceError> {
    let mut initial = model.init_states().into_iter();
    let initial =
        if file.has_old_internals() { initial.next() } else { find(initial, &file.initial)? };
    let initial =
        initial.ok_or_else(|| stale("the model no longer has the recorded initial state"))?;
    let steps = follow(model, &initial, &file.steps, "step")?;
    let path = Path { initial, steps };
    let differs = changes(&file.last, &to_value(path.last()));
    match differs.first().filter(|_| !file.has_old_internals()) {
        Some(first) => Err(stale(format!("the recorded steps now lead to another state: {first}"))),
        None => Ok(path),
    }
}

/// Returns the first candidate whose JSON is `recorded`.
///
/// # Errors
/// If several candidates match because a part of them cannot be serialized. Replaying the wrong
/// candidate could give a wrong verdict.
fn find<T: Serialize>(
    candidates: impl Iterator<Item = T>,
    recorded: &Value,
) -> Result<Option<T>, TraceError> {
    let mut matches = candidates.filter(|candidate| to_value(candidate) == *recorded);
    let first = matches.next();
    if recorded.to_string().contains(UNSERIALIZABLE) && matches.next().is_some() {
        return Err(stale(format!(
            "several states or actions match {recorded}: fix their `Serialize`, and check again"
        )));
    }
    Ok(first)
}

/// Replays `steps` from the state `from`. `what` names a step in error messages.
fn follow<M: Model<State: Plain + Serialize, Action: PlainAction + Serialize>>(
    model: &M,
    from: &M::State,
    steps: &[Value],
    what: &str,
) -> Result<Taken<M>, TraceError> {
    let mut taken: Taken<M> = Vec::with_capacity(steps.len());
    for (index, step) in steps.iter().enumerate() {
        let at = taken.last().map_or(from, |(_, state)| state);
        let mut offered = Vec::new();
        model.actions(at, &mut offered);
        let action = find(offered.into_iter(), step)?;
        let next = action.and_then(|action| Some((action.clone(), model.next_state(at, action)?)));
        let gone = || stale(format!("{what} {}, {step}, is no longer enabled", index + 1));
        taken.push(next.ok_or_else(gone)?);
    }
    Ok(taken)
}

/// Replays the cycle of `file` from the state `from`. Fails unless the cycle returns to that state.
pub(crate) fn replay_cycle<
    M: Model<State: Plain + PartialEq + Serialize, Action: PlainAction + Serialize>,
>(
    model: &M,
    file: &TraceFile,
    from: &M::State,
) -> Result<Taken<M>, TraceError> {
    let Some(steps) = &file.cycle else {
        return Err(stale(format!(
            "{} is now a temporal property, but the trace is finite",
            file.property
        )));
    };
    let cycle = follow(model, from, steps, "step of the cycle")?;
    match cycle.last() {
        Some((_, back)) if back != from => {
            Err(stale("the recorded cycle does not come back to its first state"))
        }
        _ => Ok(cycle),
    }
}
