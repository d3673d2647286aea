//! Compares the counters with `models/src/counter/shared.rs`. A call's start is `Invoke`, its
//! linearization point is `Apply`, and its end is `Return`, which checks the reply. `steps` checks
//! atomic operations under shuttle, `calls` sequential calls, and `histories` real threads.

mod calls;
pub(super) mod counters;
mod histories;
mod steps;

use bisim_models::common::{Disabled, Spec as _};
use bisim_models::counter::shared::{Action, Call, Reply, SharedCounter, State};

pub(super) use calls::{Calls, REPLY};
pub(super) use histories::HISTORIES;
pub(super) use steps::{SharedAlgorithm, SharedMapping};

/// Runs one whole call in the model. Fails if the model does not allow `reply`.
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
