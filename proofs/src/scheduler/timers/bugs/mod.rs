//! The known bugs of timer threads.

mod variant;

use bisim_models::common::Spec as _;
use bisim_models::scheduler::timers::{Action, NEVER, Phase, State, TICK, Thread, Timers};

use super::mapping::Call::{Cancel, Elapse, Join, ShutDown};
use super::mapping::TimersAlgorithm;
use super::scenarios::{CANCELLED, Client, FAR, ON_TIME, ONCE_A_TICK, Script, after, every};
use crate::evidence::{Bug, Mutant, explored, known};
use crate::threads::{Check, Scenario, interleaved};
use variant::{
    BURSTS, CLEARS_LATE, IGNORES_LATE_CANCEL, REARMS_CANCELLED, RINGS_ONLY_IF_EMPTY, ROUNDS_DOWN,
    SILENT_SHUTDOWN, Varied,
};

type Mutation = crate::checker::Mutation<Timers>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![
        rounded_down(),
        earlier_timer_unseen(),
        ring_cleared(),
        cancelled_timer_runs(),
        cancelled_timer_rearmed(),
        shutdown_waits_for_timer(),
        burst_of_periods(),
    ]
}

const OVERSLEEPS: &str = "the timer thread never oversleeps";
const AFTER_CANCEL: &str = "no run begins after a cancel";

fn code<const FAULT: u8>(scenario: fn() -> Script, check: Check) -> Mutant {
    interleaved::<TimersAlgorithm, Client<Varied<FAULT>>>(scenario).within(3).failing(check)
}

/// Returns a mutation that calls `change(before, action, after)` to edit the result of each step.
fn changed(change: fn(&State, Action, &mut State)) -> Mutation {
    Mutation::new(move |model, state, action| {
        let mut next = model.step(state, action).ok()?;
        change(state, *action, &mut next);
        Some(Ok(next))
    })
}

/// In the mutant, a timer can expire at the start of the tick that contains its deadline.
fn rounded_down() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Expire(timer) = action else { return None };
        let mut next = state.clone();
        let timer = next.timers.get_mut(usize::from(timer))?;
        let is_due = timer.phase == Phase::Armed && timer.deadline / TICK <= state.now / TICK;
        timer.phase = Phase::Queued;
        (is_due && state.thread == Thread::Polling).then_some(Ok(next))
    });
    let scenario = || Scenario::new([&[after(0, 3), Join(0), ShutDown]]);
    known("scheduler/rounded-down", "own")
        .title("the timer rounds a deadline down to a tick, so the task runs early")
        .source("textbook: integer division")
        .killed_by([explored(model, "no task runs early"), code::<ROUNDS_DOWN>(scenario, ON_TIME)])
}

/// In the mutant, a delayed task wakes the timer thread only if that sleeps without a time-out.
fn earlier_timer_unseen() -> Bug {
    let model = || {
        changed(|state, action, next| {
            if matches!(action, Action::After(_)) && state.alarm != NEVER {
                (next.alarm, next.rings) = (state.alarm, state.rings);
            }
        })
    };
    let scenario = || Scenario::new([&[after(0, FAR), after(1, 1), Join(1), ShutDown]]);
    known("scheduler/earlier-timer-unseen", "own")
        .title(
            "scheduling an earlier timer does not wake the timer thread, which sleeps until a \
             later deadline",
        )
        .source("tokio-rs/tokio 854, PR 2217")
        .killed_by([
            explored(model(), OVERSLEEPS),
            explored(model(), "a due task runs or is cancelled"),
            code::<RINGS_ONLY_IF_EMPTY>(scenario, Check::LostWakeUp),
        ])
}

/// In the mutant, the timer thread clears a pending wake-up and goes to sleep anyway.
fn ring_cleared() -> Bug {
    let model = changed(|state, action, next| {
        if let (Action::Refuse, Thread::Waiting(until)) = (action, state.thread) {
            (next.rung, next.thread) = (false, Thread::Sleeping(until));
        }
    });
    let scenario = || Scenario::new([&[after(0, 1), Join(0), ShutDown]]);
    known("scheduler/ring-cleared", "own")
        .title(
            "the timer thread clears its wake-up flag after polling the timers, so it misses a new \
             timer",
        )
        .source("textbook: the lost wake-up")
        .killed_by([explored(model, OVERSLEEPS), code::<CLEARS_LATE>(scenario, Check::LostWakeUp)])
        .harming("a due task runs or is cancelled", &[])
}

/// Returns a mutation in which `Cancel` succeeds, but does not stop a timer that is in `phase`.
fn ineffective_cancel(phase: Phase) -> Mutation {
    Mutation::new(move |_, state, action| {
        let &Action::Cancel(timer) = action else { return None };
        let mut next = state.clone();
        let timer = next.timers.get_mut(usize::from(timer)).filter(|it| it.phase == phase)?;
        timer.cancelled = true;
        Some(Ok(next))
    })
}

fn cancelled_timer_runs() -> Bug {
    let scenario = || Scenario::new([&[after(0, 1), Cancel(0), ShutDown]]);
    known("scheduler/cancelled-timer-runs", "own")
        .title(
            "a task still runs if it is successfully cancelled between its timer's expiry and its \
             start",
        )
        .source("textbook: check, then act")
        .killed_by([
            explored(ineffective_cancel(Phase::Queued), AFTER_CANCEL),
            code::<IGNORES_LATE_CANCEL>(scenario, CANCELLED),
        ])
}

fn cancelled_timer_rearmed() -> Bug {
    let scenario = || Scenario::new([&[every(0, 2), Cancel(0), ShutDown]]);
    known("scheduler/cancelled-timer-rearmed", "own")
        .title("a periodic task is scheduled again although it was cancelled while it ran")
        .source("textbook: a timer that re-arms itself")
        .killed_by([
            explored(ineffective_cancel(Phase::Running), AFTER_CANCEL),
            code::<REARMS_CANCELLED>(scenario, CANCELLED),
        ])
}

fn shutdown_waits_for_timer() -> Bug {
    let model = changed(|state, action, next| {
        if action == Action::Close {
            next.rings = state.rings;
        }
    });
    let scenario = || Scenario::new([&[after(0, FAR), ShutDown]]);
    known("scheduler/shutdown-waits-for-timer", "own")
        .title("a shutdown does not wake the timer thread, and so waits for the end of its sleep")
        .source("textbook: a flag without a notification")
        .killed_by([
            explored(model, "the shutdown ends"),
            code::<SILENT_SHUTDOWN>(scenario, Check::LostWakeUp),
        ])
}

/// In the mutant, `Finish` adds one period to the deadline, even if the result is in the past.
fn burst_of_periods() -> Bug {
    let model = changed(|state, action, next| {
        let Action::Finish(timer) = action else { return };
        let (old, new) = (state.timers[usize::from(timer)], &mut next.timers[usize::from(timer)]);
        if let (Phase::Armed, Some(period)) = (new.phase, old.period) {
            new.deadline = old.deadline + period;
        }
    });
    let scenario = || Scenario::new([&[every(0, 2), Elapse, Elapse, Elapse, Elapse, ShutDown]]);
    known("scheduler/burst-of-periods", "own")
        .title("a periodic task that falls behind runs once for every missed period, in a burst")
        .source("textbook: a fixed rate without a rule for missed periods")
        .killed_by([
            explored(model, "missed periods are skipped"),
            code::<BURSTS>(scenario, ONCE_A_TICK),
        ])
}
