//! A fast check for counters with many unfinished adds.
//!
//! Adds commute, so an unfinished add matters only just before a result that needs it. Such an add
//! joins a *pool* when it begins (an *offer*). If a result differs from the current count, adds
//! from the pool must sum to the difference, the *gap*. [`Bounds`] does not track which adds
//! remain, so it can only prove violations. The [`beam`] search tries only some of the choices, so
//! it can only find linearizations.

mod beam;
mod step;
mod subsets;

use crate::object::{Call, Function, Output};
use crate::searching::rules::Rules;
use crate::searching::search::{Answer, Effort, Searched, run};
use crate::specification::{Operation, Specification};
use crate::value::Value;

use beam::BEAMS;
use step::Step;

/// A history of adds and reads. All times are doubled, so that each `Step::Offer` can end at an odd
/// time, right after it begins and before the next event.
pub(crate) struct Counter {
    steps: Vec<Operation<Step>>,
}

impl Counter {
    /// Converts a history. Returns `None` if it has anything but adds and reads with integer or
    /// unknown results. The operation at index `id` counts as unfinished if `optional[id]` is true.
    pub(crate) fn new(history: &[Operation<Call>], optional: &[bool]) -> Option<Self> {
        let step = |(id, Operation { call, begin, end }): (usize, &Operation<Call>)| {
            let adds = match (call.function, &call.input) {
                (Function::Add | Function::AddAndGet, Value::Int(amount)) => *amount,
                (Function::Read | Function::Get, _) => 0,
                _ => return None,
            };
            let sees = match &call.output {
                Output::Unknown => None,
                Output::Value(Value::Int(count)) => Some(i128::from(*count) - i128::from(adds)),
                _ => return None,
            };
            let (call, end) = match end.filter(|_| optional.get(id) != Some(&true)) {
                Some(end) => (Step::Call { sees, adds }, 2 * end),
                None => (Step::Offer(adds), 2 * begin + 1),
            };
            Some(Operation { call, begin: 2 * begin, end: Some(end) })
        };
        let steps = history.iter().enumerate().map(step).collect::<Option<_>>()?;
        Some(Self { steps })
    }

    /// Tries to prove a violation with [`Bounds`], from the count `initial`, or from an unknown
    /// count if that is `None`. Only `Answer::No` is conclusive.
    pub(crate) fn refute(&self, initial: Option<i64>, effort: Effort<'_>) -> Searched {
        let rules = Rules { reads_may_act: true, ..Rules::default() };
        let mut searched = run(&Bounds(initial), &self.steps, rules, effort, |_| 0);
        searched.stuck /= 2;
        if let Answer::No(end) = &mut searched.answer {
            *end /= 2;
        }
        searched
    }

    /// Looks for a linearization with ever wider beams. `None` does not prove that there is none.
    pub(crate) fn linearize(&self, initial: i64, effort: Effort<'_>) -> Option<Vec<usize>> {
        BEAMS.into_iter().find_map(|beam| beam.search(&self.steps, initial, effort))
    }
}

/// A relaxed counter that does not track which unfinished adds have taken effect. It lets a result
/// differ from the count only if the difference is within the bounds of those adds, and is a
/// multiple of their greatest common divisor. The field is the initial count, if it is known.
struct Bounds(Option<i64>);

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
struct Range {
    count: Option<i128>,
    /// The net amount attributed to unfinished adds so far. It is between `least` and `most`.
    paid: i128,
    /// The sums of the negative and of the positive unfinished adds that have begun.
    least: i128,
    most: i128,
    /// The greatest common divisor of the unfinished adds that have begun.
    unit: u64,
}

impl Specification for Bounds {
    type Operation = Step;
    type State = Range;

    fn initial(&self) -> Range {
        Range { count: self.0.map(i128::from), ..Range::default() }
    }

    fn step(&self, &(mut state): &Range, step: &Step) -> Option<Range> {
        match *step {
            Step::Offer(amount) => {
                *if amount < 0 { &mut state.least } else { &mut state.most } += i128::from(amount);
                let mut rest = amount.unsigned_abs();
                while rest > 0 {
                    (state.unit, rest) = (rest, state.unit % rest);
                }
            }
            Step::Call { sees, adds } => {
                let gap = sees.zip(state.count).map_or(0, |(seen, count)| seen - count);
                state.paid += gap;
                let range = state.least..=state.most;
                let is_whole = state.unit <= 1 || gap % i128::from(state.unit) == 0;
                if !is_whole || !range.contains(&gap) || !range.contains(&state.paid) {
                    return None;
                }
                state.count = sees.or(state.count).map(|count| count + i128::from(adds));
            }
        }
        Some(state)
    }

    fn unanswered(&self, step: &Step) -> Option<Step> {
        (!matches!(step, Step::Call { adds: 0, .. })).then_some(*step)
    }
}
