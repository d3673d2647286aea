//! Maps the striped counter's atomic operations to the model's actions. An add to a stripe is
//! `Increment`. A sum is `Begin`, one `Read` for each load of a stripe, and `Return`. The check
//! compares the stripe at each step, and the returned sum.

mod production;
mod sums;

use bisim_models::counter::striped::{Action, Look, State};
use serde::{Deserialize, Serialize};

use crate::report::Reason;
use crate::threads::{At, Atomic, Mapping, Operation};

pub(super) use production::{Production, SUM, stripes};
pub(super) use sums::SUMS;

/// A call that a thread makes in a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Call {
    /// Adds a power of two that no other call adds, so that a sum shows which calls it includes.
    Increment,
    /// Reads the sum of all stripes.
    Get,
}

/// The conformance check of the striped counter against its model.
#[derive(Clone, Copy, Debug)]
pub struct StripedAlgorithm;

/// The refinement mapping from `impls/src/counter/striped.rs` to `models/src/counter/striped.rs`.
/// Each atomic of the code is one stripe of the model.
#[derive(Clone, Copy, Debug, Default)]
pub struct StripedMapping;

type Place<'a> = At<'a, StripedAlgorithm>;

impl Mapping<StripedAlgorithm> for StripedMapping {
    fn actions(&mut self, at: &Place<'_>, step: &Atomic) -> Result<Vec<Action>, Reason> {
        let (action, seen, next) = match (step.operation, at.call()?, &at.state.look) {
            (Operation::Load { value }, Call::Get, Look::Reading { read, .. }) => {
                (Action::Read, value, usize::from(*read))
            }
            (Operation::Swap { old, .. }, Call::Increment, _) => {
                let stripe = u8::try_from(step.object);
                let stripe = stripe.map_err(|_| format!("{} is no stripe", step.object))?;
                (Action::Increment { thread: at.number(), stripe }, old, step.object)
            }
            _ => return Err("the model has no such step".into()),
        };
        if next != step.object {
            return Err(
                format!("it reads stripe {}, in the model {next} is next", step.object).into()
            );
        }
        match at.state.stripes.get(step.object) {
            Some(&stripe) if stripe == seen => Ok(vec![action]),
            stripe => Err(format!("it saw {seen}, in the model the stripe is {stripe:?}").into()),
        }
    }

    fn agrees(&mut self, at: &Place<'_>, step: &Atomic) -> Result<(), Reason> {
        match at.state.stripes.get(step.object) {
            Some(&stripe) if step.word == stripe => Ok(()),
            stripe => Err(format!("the stripe is {}, in the model {stripe:?}", step.word).into()),
        }
    }

    fn begins(&mut self, _: &Place<'_>, call: Call) -> Vec<Action> {
        if call == Call::Get { vec![Action::Begin] } else { Vec::new() }
    }

    fn ends(&mut self, at: &Place<'_>, _: u32) -> Vec<Action> {
        if at.call == Some(Call::Get) { vec![Action::Return] } else { Vec::new() }
    }

    fn returned(
        &mut self,
        at: &Place<'_>,
        last: Option<&(State, Action)>,
        result: u32,
    ) -> Result<(), Reason> {
        match (last.map(|(_, action)| action), &at.state.look) {
            (Some(Action::Return), &Look::Returned { sum }) if sum == result => Ok(()),
            (Some(Action::Return), look) => {
                Err(format!("the sum is {result}, in the model {look:?}").into())
            }
            (Some(Action::Increment { .. }), _) => Ok(()),
            _ => Err("the call is over, in the model it has not begun".into()),
        }
    }
}
