//! The three comparisons with `models/src/counter/shared.rs`: of atomic steps under shuttle, of
//! calls in the production build, and of histories on real threads.

mod calls;
pub(super) mod counters;
mod histories;
mod steps;

use bisim_models::common::{Disabled, Spec as _};
use bisim_models::counter::shared::{Action, Call, Reply, SharedCounter, State};

pub(super) use calls::{Calls, REPLY};
pub(super) use histories::HISTORIES;
pub(super) use steps::{SharedAlgorithm, SharedMapping};

/// Takes the three steps of a call that no other call overlaps.
fn whole(
    model: &SharedCounter,
    state: &State,
    call: Call,
    reply: Reply,
) -> Result<State, Disabled> {
    let invoked = model.step(state, &Action::Invoke { thread: 0, call })?;
    let applied = model.step(&invoked, &Action::Apply { thread: 0 })?;
    model.step(&applied, &Action::Return { thread: 0, reply })
}
