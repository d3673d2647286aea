//! A [`Spec`]'s invariants of steps and its freedom from deadlock, as properties of states.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use super::{Expectation, Property, Spec};

/// Lists a condition for each index below 32, which calls `$holds(model, index, state)`.
/// Stateright's conditions are function pointers, so each index needs a function of its own.
macro_rules! conditions {
    ($holds:expr) => {
        conditions!($holds;
            0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31)
    };
    ($holds:expr; $($index:literal)*) => { [$(|model, state| $holds(model, $index, state)),*] };
}

pub(crate) use conditions;

/// The type of that list.
pub(crate) type Conditions<M> = [fn(&M, &<M as super::Model>::State) -> bool; 32];

/// One copy of each name that a derived property has had. No other property's name has the address
/// of such a copy, even if it has the same text.
static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());

fn interned(name: &str) -> &'static str {
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    names.get(name).copied().unwrap_or_else(|| {
        let copy = name.to_owned().leak();
        names.insert(copy);
        copy
    })
}

/// Returns whether `name` was taken from a derived property.
///
/// A checker may replace such a property with its own check, but never a user's property that is
/// also called "no deadlock". Stateright's `Property` has no field for a mark, so this compares the
/// address of the name.
pub fn is_derived(name: &str) -> bool {
    let names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    names.get(name).is_some_and(|copy| std::ptr::eq(*copy, name))
}

/// Returns the properties of states of `spec`.
pub fn state_properties<S: Spec>(spec: &S) -> Vec<Property<S>> {
    spec.state_properties().into_iter().map(|stated| stated.property).collect()
}

/// Returns the properties of states, then each invariant of steps, and then "no deadlock".
///
/// The derived properties hold in a state outside the bounds, because no search takes its steps.
pub fn all_invariants<S: Spec>(spec: &S) -> Vec<Property<S>> {
    let mut properties = state_properties(spec);
    let conditions: Conditions<S> = conditions!(every_step_satisfies);
    for (index, step) in spec.step_properties().iter().enumerate() {
        if step.expectation == Expectation::Always {
            let most = conditions.len();
            assert!(index < most, "{} has over {most} properties of steps: join some", S::NAME);
            properties.push(Property::always(interned(step.name), conditions[index]));
        }
    }
    properties.push(Property::always(interned("no deadlock"), |spec: &S, state| {
        !spec.within(state) || steps(spec, state).next().is_some() || spec.is_final(state)
    }));
    properties
}

#[inline(never)]
fn every_step_satisfies<S: Spec>(spec: &S, index: usize, state: &S::State) -> bool {
    let condition = spec.step_properties().swap_remove(index).condition;
    !spec.within(state)
        || steps(spec, state).all(|(action, next)| condition(spec, state, &action, &next))
}

/// Returns each enabled action with its next state, even if that state is outside the bounds.
fn steps<S: Spec>(spec: &S, state: &S::State) -> impl Iterator<Item = (S::Action, S::State)> {
    let mut actions = Vec::new();
    spec.candidates(state, &mut actions);
    let take = move |action| spec.step(state, &action).ok().map(|next| (action, next));
    actions.into_iter().filter_map(take)
}
