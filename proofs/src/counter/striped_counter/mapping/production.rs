//! The production build in lockstep with a model that has as many stripes.
//!
//! A thread cannot choose its stripe, so one resident thread for each stripe makes the additions.
//! The counter shows its stripes in its `Debug` form only.

use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, LazyLock};
use std::thread;

use bisim::counter::StripedCounter;
use bisim_models::common::{Params, Preset, Spec as _};
use bisim_models::counter::striped::{self as model, Action, Look, State};
use proptest::prelude::{Just, Strategy, prop_oneof};
use serde::{Deserialize, Serialize};

use crate::counter::edges::{LAST_UNIT, UNITS};
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};

/// The name of the check that follows each addition.
const STRIPES: &str = "the stripes are the model's";
/// The name of the check that follows each read of the sum.
pub(in super::super) const SUM: &str = "the sum is the model's";

/// The most additions in a test case. Each sets its own bit of the model's 32-bit count.
const ADDITIONS: u32 = 32;

/// Returns the values of the stripes.
pub(in super::super) fn stripes(counter: &StripedCounter) -> Vec<u64> {
    let shown = format!("{counter:?}");
    shown.split(['(', ')']).filter_map(|part| part.parse().ok()).collect()
}

/// Returns a model with as many stripes as the production build, ignoring the parameter's range.
pub(super) fn model(threads: u32, increments: u32) -> model::StripedCounter {
    let params = Params::preset(model::StripedCounter::PARAMETERS, Preset::Quick)
        .with("threads", threads)
        .with("increments", increments)
        .with("stripes", stripes(&StripedCounter::new()).len() as u32);
    model::StripedCounter::new(&params).expect("the model accepts any small numbers")
}

/// Returns the sum that the model reads in `state` when no addition overlaps the read. It works on
/// a copy of the state, because the model allows only one read per run.
pub(super) fn look(model: &model::StripedCounter, state: &State) -> Option<u64> {
    let reads = state.stripes.iter().map(|_| Action::Read);
    let mut actions = [Action::Begin].into_iter().chain(reads).chain([Action::Return]);
    match actions.try_fold(state.clone(), |state, action| model.step(&state, &action)).ok()?.look {
        Look::Returned { sum } => Some(sum.into()),
        _ => None,
    }
}

/// A thread that adds amounts to counters, and signals the end of each addition.
struct Adder(Sender<(Arc<StripedCounter>, u64, Sender<()>)>);

impl Adder {
    fn start() -> Self {
        let (requests, received) = mpsc::channel();
        let adder = Self(requests);
        thread::spawn(move || {
            for (counter, amount, done) in received {
                StripedCounter::add(&counter, amount);
                _ = done.send(());
            }
        });
        adder
    }

    fn add(&self, counter: &Arc<StripedCounter>, amount: u64) {
        let (done, ended) = mpsc::channel();
        // Ignore channel errors: if the thread panics, the later comparison of the stripes fails.
        _ = self.0.send((Arc::clone(counter), amount, done));
        _ = ended.recv();
    }
}

/// One thread per stripe that adds to that stripe, or `None` if none was found. Unrelated threads
/// are assigned stripes concurrently, so the search tries up to 64 threads per stripe.
static ADDERS: LazyLock<Vec<Option<Adder>>> = LazyLock::new(|| {
    let mut adders: Vec<_> = stripes(&StripedCounter::new()).iter().map(|_| None).collect();
    for _ in 0..64 * adders.len() {
        let (adder, probe) = (Adder::start(), Arc::default());
        adder.add(&probe, 1);
        if let Some(stripe) = stripes(&probe).iter().position(|value| *value != 0) {
            adders[stripe].get_or_insert(adder);
        }
        if adders.iter().all(Option::is_some) {
            break;
        }
    }
    adders
});

/// An operation on the counter and on the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) enum Operation {
    /// Adds to the stripe with index `stripe`, modulo the number of stripes.
    Add { stripe: u8 },
    /// Reads the sum.
    Sum,
}

/// The counter and its model.
pub(in super::super) struct Production {
    counter: Arc<StripedCounter>,
    /// The function that reads the sum: the library's, or a mutant.
    sum: fn(&StripedCounter) -> u64,
    /// The amount that 1 in the model stands for. Products wrap around, as the counter does.
    unit: u64,
    model: model::StripedCounter,
    state: State,
}

impl Production {
    fn add(&mut self, stripe: u8) -> Result<Vec<Action>, Failed> {
        let failed = |why| Failed { check: STRIPES, why };
        let stripe = usize::from(stripe) % ADDERS.len();
        let action = Action::Increment { thread: 0, stripe: stripe as u8 };
        // Skip the operation once the model has made all of its `ADDITIONS`.
        let Ok(next) = self.model.step(&self.state, &action) else { return Ok(Vec::new()) };
        let adder = ADDERS[stripe].as_ref();
        let adder = adder.ok_or_else(|| failed(format!("no thread adds to stripe {stripe}")))?;
        adder
            .add(&self.counter, self.unit.wrapping_mul((next.count() - self.state.count()).into()));
        self.state = next;
        let scaled = self.state.stripes.iter().map(|value| self.unit.wrapping_mul((*value).into()));
        let (found, expected) = (stripes(&self.counter), scaled.collect::<Vec<_>>());
        if found != expected {
            return Err(failed(format!("they are {found:?}, in the model {expected:?}")));
        }
        Ok(vec![action])
    }

    fn sum(&self) -> Result<Vec<Action>, Failed> {
        let found = (self.sum)(&self.counter);
        let expected = look(&self.model, &self.state).map(|sum| self.unit.wrapping_mul(sum));
        if Some(found) != expected {
            return Err(Failed { check: SUM, why: format!("{found}, in the model {expected:?}") });
        }
        Ok(vec![Action::Begin, Action::Read, Action::Return])
    }
}

impl Sequential for Production {
    type Model = model::StripedCounter;
    type Operation = Operation;
    type Bug = fn(&StripedCounter) -> u64;

    const SAMPLED: &'static str =
        "the production build, a thread for each stripe, amounts up to 2^64 - 1, up to 60 calls";
    const CHECKS: &'static [&'static str] = &[STRIPES, SUM];

    fn bounds() -> impl Strategy<Value = Bounds> {
        (0..=LAST_UNIT).prop_map(|unit| bounds([("unit", unit)]))
    }

    fn operations() -> impl Strategy<Value = Operation> {
        prop_oneof![
            1 => (0..=u8::MAX).prop_map(|stripe| Operation::Add { stripe }),
            2 => Just(Operation::Sum),
        ]
    }

    fn begin(bounds: &Bounds, bug: Option<Self::Bug>, _: Option<&'static str>) -> Option<Self> {
        let [unit] = values(bounds, [("unit", 0..=LAST_UNIT)])?;
        let (model, sum) = (model(1, ADDITIONS), bug.unwrap_or(StripedCounter::sum));
        let (unit, state) = (UNITS[unit as usize], model.initial().pop()?);
        Some(Self { counter: Arc::default(), sum, unit, model, state })
    }

    fn state(&self) -> &State {
        &self.state
    }

    fn sentence(&self, operation: &Operation) -> Option<String> {
        Some(match *operation {
            Operation::Add { stripe } => {
                format!("the caller adds to stripe {}", usize::from(stripe) % ADDERS.len())
            }
            Operation::Sum => "the caller reads the sum".to_owned(),
        })
    }

    fn take(&mut self, operation: &Operation) -> Result<Vec<usize>, Failed> {
        let actions = match *operation {
            Operation::Add { stripe } => self.add(stripe),
            Operation::Sum => self.sum(),
        }?;
        Ok(actions.iter().map(model::StripedCounter::class_of).collect())
    }
}
