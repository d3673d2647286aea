//! Compares the production counters' replies with the model, one call at a time, on 64-bit counts.

use bisim_models::common::Spec as _;
use bisim_models::counter::shared::{Call, SharedCounter, State};
use proptest::prelude::{Strategy, prop_oneof};
use serde::{Deserialize, Serialize};

use super::counters::{Counter, Kind, Wrapper, calls, shipped};
use super::whole;
use crate::counter::edges::{LAST_UNIT, UNITS};
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};

/// The name of the check that follows every call.
pub(in super::super) const REPLY: &str = "the reply is the model's";

/// An amount, which may depend on the count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) enum Amount {
    /// A fixed amount.
    Of(u64),
    /// The amount that brings the count to the end of its range, plus this offset.
    ToTheEnd(i8),
}

/// An operation on the counter and on the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) enum Operation {
    Add(Amount),
    /// Subtracts the amount, or adds it if the counter cannot subtract.
    Subtract(Amount),
    Get,
}

/// A counter and its model.
pub(in super::super) struct Calls {
    kind: Kind,
    /// The largest count.
    largest: u64,
    counter: Box<dyn Counter>,
    model: SharedCounter,
    state: State,
}

impl Calls {
    fn call(&self, operation: Operation) -> Call {
        let amount = |amount, distance: u64| match amount {
            Amount::Of(amount) => amount,
            Amount::ToTheEnd(offset) => distance.saturating_add_signed(offset.into()),
        };
        match operation {
            Operation::Add(of) => Call::Add(amount(of, self.largest - self.state.value)),
            Operation::Subtract(of) => {
                let [.., subtraction] = calls(self.kind, amount(of, self.state.value));
                subtraction
            }
            Operation::Get => Call::Get,
        }
    }
}

impl Sequential for Calls {
    type Model = SharedCounter;
    type Operation = Operation;
    type Bug = Wrapper;

    const SAMPLED: &'static str =
        "the production build of all five counters, amounts up to 2^64 - 1, up to 60 calls";
    const CHECKS: &'static [&'static str] = &[REPLY];

    fn bounds() -> impl Strategy<Value = Bounds> {
        let drawn = (0..Kind::ALL.len() as u32, 0..=LAST_UNIT);
        drawn.prop_map(|(counter, bound)| bounds([("counter", counter), ("bound", bound)]))
    }

    fn operations() -> impl Strategy<Value = Operation> {
        let amount = || {
            prop_oneof![
                2 => (0..4_u64).prop_map(Amount::Of),
                2 => (0..UNITS.len()).prop_map(|unit| Amount::Of(UNITS[unit])),
                1 => (-1..=1_i8).prop_map(Amount::ToTheEnd),
            ]
        };
        (0..4, amount()).prop_map(|(which, amount)| match which {
            0 => Operation::Get,
            1 => Operation::Subtract(amount),
            _ => Operation::Add(amount),
        })
    }

    fn begin(bounds: &Bounds, bug: Option<Wrapper>, _: Option<&'static str>) -> Option<Self> {
        let [counter, bound] = values(bounds, [("counter", 0..=4), ("bound", 0..=LAST_UNIT)])?;
        let (kind, bound) = (Kind::ALL[counter as usize], UNITS[bound as usize]);
        let counter = bug.unwrap_or(shipped)(kind, bound);
        let largest = if kind == Kind::Bounded { bound } else { u64::MAX };
        let model = kind.model(1, bound);
        Some(Self { kind, largest, counter, state: model.initial().pop()?, model })
    }

    fn state(&self) -> &State {
        &self.state
    }

    fn sentence(&self, operation: &Operation) -> Option<String> {
        let call = match self.call(*operation) {
            Call::Add(amount) => format!("adds {amount} to"),
            Call::Subtract(amount) => format!("subtracts {amount} from"),
            _ => return Some("the caller reads the count".to_owned()),
        };
        Some(format!("the caller {call} a count of {}", self.state.value))
    }

    fn take(&mut self, operation: &Operation) -> Result<Vec<usize>, Failed> {
        let call = self.call(*operation);
        let (reply, count) = (self.counter.call(call), self.state.value);
        self.state = whole(&self.model, &self.state, call, reply).map_err(|_| {
            let why = format!("{:?}Counter at {count}: {call:?} returns {reply:?}", self.kind);
            Failed { check: REPLY, why }
        })?;
        Ok((0..SharedCounter::ACTIONS.len()).collect())
    }
}
