//! The known bugs of timing wheels.

mod variant;

use bisim_models::scheduler::timing_wheel::{Action, State, TimingWheel};

use super::mapping::{Lockstep, NEXT_EVENT, RESULT};
use super::scenarios::{Operation, Tick};
use crate::evidence::{Bug, explored, known};
use crate::sequences::{Sequences, bounds};
use crate::shared::script::Operations;
use variant::{Fault, wheel};

type Mutation = crate::checker::Mutation<TimingWheel>;
type Code = Sequences<Lockstep>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![
        wrapped_deadline(),
        no_cascade(),
        reversed_cascade(),
        slow_hand(),
        stale_key(),
        hidden_overdue_timer(),
    ]
}

fn wrapped_deadline() -> Bug {
    let script = Operations::<Lockstep> {
        bounds: bounds([("start", 0)]),
        bug: || wheel(Fault::WrapsAround),
        steps: vec![Operation::Insert(Tick::After((1 << 36) + 5)), Operation::Pop(Tick::After(5))],
        check: RESULT,
    };
    let sampled = Code::mutant(script.bug, RESULT);
    known("scheduler/wrapped-deadline", "own")
        .title(
            "a deadline beyond the wheel's highest level wraps around, so the timer expires early",
        )
        .source("twitter/rpc-perf PR 180; compare tokio-rs/tokio PR 8334")
        .killed_by([script.mutant(), sampled])
}

/// In the mutant, a slot spans two ticks, and its timers can expire in the first of them.
fn no_cascade() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Expire { now, timer } = action else { return None };
        let &(deadline, first) = state.pending.first()?;
        (first == timer && deadline / 2 == now / 2).then(|| TimingWheel::stop(state, timer))
    });
    known("scheduler/no-cascade", "own")
        .title(
            "the wheel expires the timers of a coarse slot at once instead of cascading them to a \
             finer level",
        )
        .source("textbook: Varghese and Lauck's scheme 7 without its moves between levels")
        .killed_by([
            explored(model, "no timer expires early"),
            Code::mutant(|| wheel(Fault::NoCascade), RESULT),
        ])
}

/// In the mutant, timers that share the earliest deadline expire in any order.
fn reversed_cascade() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Expire { now, timer } = action else { return None };
        let &(first, _) = state.pending.first()?;
        (state.deadline(timer) == Some(first) && first <= now)
            .then(|| TimingWheel::stop(state, timer))
    });
    known("scheduler/reversed-cascade", "own")
        .title("timers with the same deadline expire in the reverse order of their starts")
        .source("slots as stacks; described in tokio-rs/tokio PR 8402")
        .killed_by([
            explored(model, "timers expire in order"),
            Code::mutant(|| wheel(Fault::ReversedCascade), RESULT),
        ])
        .note(
            "In the code, a cascade that reverses a slot has this effect. The model has no slots.",
        )
}

/// In the mutant, `Advance` skips over pending timers unless one is already due.
fn slow_hand() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Advance(now) = action else { return None };
        let &(first, _) = state.pending.first()?;
        (first > state.now).then(|| Ok(State { now: now.max(state.now), ..state.clone() }))
    });
    known("scheduler/slow-hand", "own")
        .title("after the time jumps by several ticks, a poll misses a timer that has become due")
        .source("camunda/camunda 767")
        .killed_by([
            explored(model, "time passes no pending timer"),
            Code::mutant(|| wheel(Fault::OneCascade), RESULT),
        ])
}

fn stale_key() -> Bug {
    known("scheduler/stale-key", "own")
        .title("the stale key of a removed timer cancels a new timer that reuses its slab entry")
        .source("textbook: the ABA problem, in a slab without generations")
        .killed_by([Code::mutant(|| wheel(Fault::BareIndex), RESULT)])
}

fn hidden_overdue_timer() -> Bug {
    known("scheduler/hidden-overdue-timer", "own")
        .title("the wheel ignores overdue timers when it computes the time of its next event")
        .source("tokio-rs/tokio PR 8274")
        .killed_by([Code::mutant(|| wheel(Fault::HidesOverdue), NEXT_EVENT)])
}
