//! The properties, and the fairness under which the temporal ones hold.

use super::{Action, AsyncTasks, Cell, Pc, SOURCE, Shutdown, Stage, State};
use crate::common::{Fairness, Spec as _, StateProperty, StepProperty, TemporalProperty};

const FUTURE: &str = "the documentation of `Future::poll` and `Waker::wake`";

pub(super) fn of_states() -> Vec<StateProperty<AsyncTasks>> {
    vec![
        StateProperty::always("one worker at a time polls a task", FUTURE, |_, state: &State| {
            (0..).zip(&state.tasks).all(|(t, _)| state.count(Pc::Polling(t)) <= 1)
        }),
        StateProperty::always("no task is polled after its end", FUTURE, |_, state: &State| {
            let mut tasks = (0..).zip(&state.tasks);
            tasks.all(|(t, task)| task.stage != Stage::Ended || state.count(Pc::Polling(t)) == 0)
        }),
        StateProperty::always("each wake-up causes a poll", FUTURE, |_, state: &State| {
            (0..).zip(&state.tasks).all(|(t, task)| !task.needs_poll || state.has_job(t))
        }),
        StateProperty::sometimes("a task is woken during its poll", SOURCE, |_, state: &State| {
            let mut tasks = (0..).zip(&state.tasks);
            tasks.any(|(t, task)| task.cell == Cell::Woken && state.count(Pc::Polling(t)) > 0)
        }),
    ]
}

pub(super) fn of_steps() -> Vec<StepProperty<AsyncTasks>> {
    /// Returns the stage of the task that `action` ends, and the position of its worker.
    fn ended(state: &State, action: &Action) -> Option<(Stage, Pc)> {
        let (Action::Finish(w) | Action::Cancel(w)) = *action else { return None };
        let pc = state.workers[usize::from(w)].pc;
        Some((state.tasks[usize::from(pc.task()?)].stage, pc))
    }
    let once = |_: &_, state: &State, action: &Action, next: &State| {
        let is_left = next.count(Pc::Exited) > 0 && next.has_futures();
        !is_left && !matches!(ended(state, action), Some((Stage::Ended, _)))
    };
    let polls_first = |_: &_, state: &State, action: &Action, _: &State| {
        let is_unpolled = matches!(ended(state, action), Some((Stage::New, Pc::Checking(_))));
        !is_unpolled || state.shutdown == Shutdown::Cancel
    };
    vec![
        StepProperty::always("each future is finished or dropped once", SOURCE, once),
        StepProperty::always("a drain polls each task before it drops it", SOURCE, polls_first),
    ]
}

/// Returns whether `action` is the end of a poll, which a task that blocks never reaches.
fn ends_poll(state: &State, action: &Action) -> bool {
    let pc = action.worker().map(|w| state.workers[usize::from(w)].pc);
    matches!(pc, Some(Pc::Polling(_))) && !matches!(action, Action::Wake(..) | Action::Put(_))
}

/// Returns fairness to the executor's own steps. It is strong, and so stands for the code's finite
/// streaks: a worker that searches again and again gives each queue and each victim a turn.
fn scheduling() -> Fairness<AsyncTasks> {
    Fairness::strong("each choice of the executor", |_, state: &State, action: &Action| {
        let worker = usize::from(action.worker().unwrap_or(0));
        let choice = match *action {
            Action::Spawn(_) | Action::Signal(_) | Action::Close(_) | Action::Wake(..) => None,
            Action::Rouse(_) if !state.is_notified => None,
            // Any worker may steal, but only the watcher must.
            Action::Steal(..) if state.workers[worker].pc != Pc::Watching => None,
            _ if ends_poll(state, action) => None,
            Action::Find(_, it) | Action::Rescue(_, it) => Some(it),
            Action::Displace(_, it) | Action::Deactivate(_, it) => Some(it),
            Action::Take(_, end) => Some(end as u8),
            // The worker has no other step, so these can share a number.
            Action::Begin(_) | Action::Poll(_) | Action::Put(_) => return Some(worker),
            Action::Park(_) | Action::Cancel(_) => return Some(worker),
            _ => Some(0),
        };
        Some(AsyncTasks::class_of(action) << 16 | usize::from(choice?) << 8 | worker)
    })
}

/// Returns fairness to the ends of the polls on the workers from `first` on.
fn polls_return(name: &'static str, first: u8) -> Fairness<AsyncTasks> {
    Fairness::strong(name, move |_, state: &State, action: &Action| {
        action.worker().filter(|w| *w >= first && ends_poll(state, action)).map(usize::from)
    })
}

pub(super) fn temporal(model: &AsyncTasks) -> Vec<TemporalProperty<AsyncTasks>> {
    let (tasks, workers, scheduling) = (model.tasks.into(), model.workers.into(), scheduling());
    let fair = scheduling.clone().and(polls_return("the end of each poll", 0));
    // The workers are alike, so the last one stands for any that stays free.
    let free = model.workers - 1;
    let blocking = scheduling.and(polls_return("the end of each poll on the last worker", free));

    let is_woken = |_: &_, state: &State, t: usize| state.tasks[t].needs_poll;
    let is_served = |_: &_, state: &State, t: usize| !state.tasks[t].needs_poll;
    let is_served_or_blocks = move |_: &_, state: &State, t: usize| {
        let mut others = state.workers[..free.into()].iter();
        !state.tasks[t].needs_poll || others.any(|worker| worker.pc == Pc::Polling(t as u8))
    };
    let rests = |_: &_, state: &State, w: usize| {
        let has_work = (0..).zip(&state.tasks).any(|(t, _)| state.has_job(t));
        has_work || matches!(state.workers[w].pc, Pc::Sleeping | Pc::Exited)
    };
    let is_closed = |_: &_, state: &State| state.shutdown != Shutdown::No;
    let is_over = |_: &_, state: &State| state.count(Pc::Exited) > 0;

    type Property = TemporalProperty<AsyncTasks>;
    let mut properties = vec![
        Property::each_leads_to(tasks, "each woken task is polled", FUTURE, is_woken, is_served)
            .under(&fair),
        Property::each_always_eventually(workers, "an idle executor comes to rest", SOURCE, rests)
            .under(&fair),
        Property::leads_to("no shutdown waits for a parked task", SOURCE, is_closed, is_over)
            .under(&fair),
    ];
    if workers > 1 {
        let polled = Property::each_leads_to(
            tasks,
            "no woken task waits for a blocked worker",
            SOURCE,
            is_woken,
            is_served_or_blocks,
        );
        properties.push(polled.under(&blocking));
    }
    properties
}
