//! Verifies a lasso directly on the model, without the graph. Replays and random walks use this.

use std::collections::BTreeSet;

use bisim_models::common::{FairActions, Model, Plain, Strength, TemporalKind, TemporalProperty};

use crate::{Path, PlainAction};

/// Checks that an infinite behaviour is a counterexample to a temporal property. The behaviour
/// follows `path` and then repeats `cycle` for ever, or stays in the last state if `cycle` is
/// empty.
///
/// # Errors
/// If the behaviour satisfies the property, or violates the property's fairness assumption.
pub fn breaks<M: Model<State: Plain + PartialEq, Action: PlainAction>>(
    model: &M,
    property: &TemporalProperty<M>,
    path: &Path<M::State, M::Action>,
    cycle: &[(M::Action, M::State)],
) -> Result<(), String> {
    if !(0..property.instances).any(|instance| is_missed(model, property, instance, path, cycle)) {
        return Err(format!("the trace is no longer a counterexample to {}", property.name));
    }
    property.fairness.to.iter().try_for_each(|fair| judge(model, fair, path.last(), cycle))
}

/// Returns whether one instance of the property does not hold.
fn is_missed<M: Model>(
    model: &M,
    property: &TemporalProperty<M>,
    instance: usize,
    path: &Path<M::State, M::Action>,
    cycle: &[(M::Action, M::State)],
) -> bool {
    let goal = |state: &&M::State| (property.goal)(model, state, instance);
    let cause = |state: &M::State| (property.cause)(model, state, instance);
    let stem = std::iter::once(&path.initial).chain(path.steps.iter().map(|(_, state)| state));
    let for_ever = || cycle.iter().map(|(_, state)| state).chain([path.last()]);
    if property.kind == TemporalKind::EventuallyAlways {
        return !for_ever().all(|state| goal(&state));
    }
    if for_ever().any(|state| goal(&state)) {
        return false;
    }
    let stem: Vec<&M::State> = stem.collect();
    let since = stem.iter().rposition(goal).map_or(0, |last| last + 1);
    match property.kind {
        TemporalKind::Eventually => since == 0,
        TemporalKind::AlwaysEventually | TemporalKind::EventuallyAlways => true,
        TemporalKind::LeadsTo => stem[since..].iter().copied().chain(for_ever()).any(cause),
    }
}

/// Checks that repeating `cycle`, or staying in `last` if it is empty, satisfies the fairness
/// `fair`.
fn judge<M: Model<State: Plain + PartialEq, Action: PlainAction>>(
    model: &M,
    fair: &FairActions<M>,
    last: &M::State,
    cycle: &[(M::Action, M::State)],
) -> Result<(), String> {
    let mut taken = BTreeSet::new();
    let mut before = last;
    for (action, next) in cycle {
        if next != before {
            taken.extend((fair.key)(model, before, action));
        }
        before = next;
    }
    // The states that repeat: the last state alone if there is no cycle, and otherwise the cycle's
    // states, which end with `last`.
    let states: Vec<_> = match cycle {
        [] => vec![last],
        cycle => cycle.iter().map(|(_, state)| state).collect(),
    };
    let enabled: Vec<_> = states.iter().map(|state| enabled(model, fair, state)).collect();
    let ever: BTreeSet<_> = enabled.iter().flatten().copied().collect();
    let broken = ever.into_iter().find(|key| {
        let demanded = match fair.strength {
            Strength::None => false,
            Strength::Weak => enabled.iter().all(|keys| keys.contains(key)),
            Strength::Strong => true,
        };
        demanded && !taken.contains(key)
    });
    match broken {
        None => Ok(()),
        Some(key) => {
            let FairActions { strength, name, .. } = fair;
            Err(format!(
                "the trace now violates {} fairness to {name} (key {key})",
                strength.name()
            ))
        }
    }
}

/// Returns the fairness keys of the actions that are enabled in `state` and change it.
fn enabled<M: Model<State: Plain + PartialEq, Action: PlainAction>>(
    model: &M,
    fair: &FairActions<M>,
    state: &M::State,
) -> BTreeSet<usize> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    let changes = |action: &M::Action| {
        model.next_state(state, action.clone()).is_some_and(|next| next != *state)
    };
    actions.retain(changes);
    actions.iter().filter_map(|action| (fair.key)(model, state, action)).collect()
}
