//! The input and the result of a search by Stateright.

use bisim_models::common::{Kind, Params, Preset, Spec};
use stateright::{Checker, Expectation, Path, Property};

use crate::Verdict;

/// Creates a model with the bounds of a preset.
pub(crate) fn model<M: Spec>(bounds: Preset) -> M {
    M::new(&Params::preset(M::PARAMETERS, bounds)).expect("every preset is valid")
}

/// Decides as Stateright's `assert_properties` does, but returns a text instead of panicking.
pub(crate) fn verdict<M: Spec>(checker: &impl Checker<M>, bounds: Preset) -> Verdict {
    let (properties, mut discoveries) = (checker.model().properties(), checker.discoveries());
    let (goals, invariants): (Vec<_>, Vec<_>) =
        properties.iter().partition(|it| it.expectation == Expectation::Sometimes);
    for invariant in invariants {
        if let Some(path) = discoveries.remove(invariant.name) {
            return Err(counterexample(checker.model(), invariant, path));
        }
    }
    if let Some(goal) = goals.iter().find(|goal| !discoveries.contains_key(goal.name)) {
        return Err(format!("vacuous: no state has reached \"{}\"", goal.name));
    }
    let (states, bounds) = (checker.unique_state_count(), describe_bounds::<M>(bounds));
    Ok(format!("{} properties hold in {states} states\n{bounds}", properties.len()))
}

/// Lists the actions of a path up to its first violation. Stateright's path may go further.
fn counterexample<M: Spec>(
    model: &M,
    invariant: &Property<M>,
    path: Path<M::State, M::Action>,
) -> String {
    let Property { name, condition, .. } = invariant;
    let mut text = "counterexample:\n".to_owned();
    for (number, (state, action)) in (1..).zip(path.into_vec()) {
        let Some(action) = action.filter(|_| condition(model, &state)) else {
            text += &format!("state: {state:?}\n");
            break;
        };
        text += &format!("{number:>4}  {action:?}\n");
    }
    let is_of_steps = model.step_properties().iter().any(|it| it.name == *name);
    let culprit = if is_of_steps { "a step from this state" } else { "this state" };
    format!("{text}{culprit} violates \"{name}\"")
}

/// Lists the counts of a preset that are not zero.
fn describe_bounds<M: Spec>(bounds: Preset) -> String {
    let params = Params::preset(M::PARAMETERS, bounds);
    let counts = M::PARAMETERS.iter().filter(|it| matches!(it.kind, Kind::Count { .. }));
    let values = counts.map(|it| (it.name, params.get(it.name))).filter(|(_, value)| *value > 0);
    values.map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
}
