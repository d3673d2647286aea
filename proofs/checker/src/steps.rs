//! Properties of steps. The worker that explores a state judges them: it sees each step once.

use bisim_models::common::{Plain, StepProperty};
use serde::{Deserialize, Serialize};
use stateright::{Expectation, Model};

use super::control::Control;
use super::search::{End, Search};

/// The last step of the shortest path that decides a property of steps. As with [`End`], the choice
/// does not depend on the schedule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct StepEnd {
    /// The state before the step.
    pub(super) from: End,
    /// The fingerprint of the state after it.
    pub(super) to: u64,
}

/// Judges a step from a state that is explored, by one property.
#[inline]
pub(super) fn judge<M>(
    (search, control): (&Search<M>, &Control),
    (property, end): (&StepProperty<M>, &mut Option<StepEnd>),
    from: End,
    (state, action, next): (&M::State, &M::Action, &M::State),
) where
    M: Model<State: Plain, Action: Plain>,
{
    let known = end.is_some_and(|end| end.from < from);
    if known || !property.is_decided_by(&search.model, state, action, next) {
        return;
    }
    let here = StepEnd { from, to: search.key(control, next) };
    *end = Some(end.map_or(here, |end| end.min(here)));
    if property.expectation == Expectation::Always {
        control.met_violation(from.depth + 1);
    }
}
