//! The states and steps of the model of tasks, in plain words.

use bisim_models::scheduler::async_tasks::{Action, Cell, End, Pc, Shutdown, Stage, State, Task};

use crate::report::Trace;
use crate::shared::sentences::{self, each, fault_first, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let workers = each("worker", &state.workers, |worker| match worker.pc {
        Pc::Roused | Pc::Searching => "searches for a task".to_owned(),
        Pc::Holding(task) | Pc::Checking(task) => format!("is about to poll task {task}"),
        Pc::Polling(task) => format!("polls task {task}"),
        Pc::Parking(task) => format!("is about to park task {task}"),
        Pc::Watching => "naps".to_owned(),
        Pc::Sleeping => "sleeps".to_owned(),
        Pc::Exited => "has exited".to_owned(),
    });
    let tasks = each("task", 0..state.tasks.len() as u8, |task| position(state, task));
    let fault = (0..state.tasks.len() as u8).find_map(|task| fault(state, task));
    fault_first(fault, format!("{tasks}; {workers}"))
}

fn position(state: &State, task: u8) -> String {
    let in_run_queue = state.workers.iter().enumerate().find_map(|(w, it)| {
        let end = if it.slot == Some(task) { "slot" } else { "queue" };
        (end == "slot" || it.queue.contains(&task)).then(|| format!("is in worker {w}'s {end}"))
    });
    in_run_queue.unwrap_or_else(|| {
        let task_state = state.tasks[usize::from(task)];
        String::from(match task_state.stage {
            Stage::Unspawned => "is not spawned",
            Stage::Ended => "has ended",
            _ if state.shared.contains(&task) => "is in the shared queue",
            _ if task_state.cell == Cell::Parked => "is parked",
            _ => "is with a worker",
        })
    })
}

fn fault(state: &State, task: u8) -> Option<String> {
    let (it, polls) = (state.tasks[usize::from(task)], state.count(Pc::Polling(task)));
    let fault = match it.stage {
        Stage::Ended if polls > 0 => "is polled after its end",
        Stage::Unspawned | Stage::Ended => return None,
        _ if polls > 1 => "is polled by two workers",
        _ if it.needs_poll && !state.has_job(task) => "was woken, but no queue or worker has it",
        _ if state.count(Pc::Exited) > 0 => "has no worker left to poll or drop it",
        _ if state.shutdown != Shutdown::No && it.cell == Cell::Parked && !it.is_unswept => {
            "is parked, and the shutdown will not wake it"
        }
        _ => return None,
    };
    Some(format!("task {task} {fault}"))
}

fn wakes(before: &State, task: u8, after: &State) -> Option<String> {
    let jobs = |it: &State| it.shared.len() + it.workers.iter().flat_map(|w| &w.hand).count();
    let it = before.tasks.get(usize::from(task))?;
    let found = match it.cell {
        _ if it.stage == Stage::Ended => "has ended",
        Cell::Parked => "is parked",
        Cell::Woken => "is woken already",
        Cell::Running => "is running",
    };
    let effect = match found {
        _ if jobs(after) <= jobs(before) => "",
        "is parked" => ", and so becomes ready to run",
        _ => ", but still gets queued",
    };
    Some(format!("wakes task {task}, which {found}{effect}"))
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let despite = if before.shutdown == Shutdown::No { "" } else { " despite the shutdown" };
    Some(match action {
        Action::Spawn(task) => format!("the client spawns task {task}{despite}"),
        Action::Signal(task) => format!("the client {}", wakes(before, task, after)?),
        Action::Sweep(task) => format!("the shutdown {}", wakes(before, task, after)?),
        Action::Wake(w, task) => {
            let polled = before.workers.get(usize::from(w))?.pc.task()?;
            format!("task {polled} on worker {w} {}", wakes(before, task, after)?)
        }
        Action::Close(how) => {
            let how = if how == Shutdown::Drain { "as a drain" } else { "as a cancellation" };
            let is_missed = |it: &Task| it.stage == Stage::Registered && !it.is_unswept;
            let flaw =
                if after.tasks.iter().any(is_missed) { ", and skips the registry" } else { "" };
            format!("the shutdown begins {how}{flaw}")
        }
        _ => format!("worker {} {}", action.worker()?, of_worker(before, action, after)?),
    })
}

fn of_worker(before: &State, action: Action, after: &State) -> Option<String> {
    let w = usize::from(action.worker()?);
    let (old, new) = (before.workers.get(w)?, after.workers.get(w)?);
    let task = old.pc.task().or(new.pc.task()).unwrap_or(0);
    let (was, is) = (before.tasks.get(usize::from(task))?, after.tasks.get(usize::from(task))?);
    let own = format!("task {task}");
    let pending = if old.pc == Pc::Polling(task) { "gets Pending from its poll, and " } else { "" };
    Some(match action {
        Action::Find(..) => format!("takes {own} from the shared queue"),
        Action::Take(_, End::Slot) => format!("takes {own} from its slot"),
        Action::Take(_, End::Queue) => format!("takes {own} from its queue"),
        Action::Steal(_, victim) => format!("steals {own} from worker {victim}"),
        Action::Rescue(_, victim) => format!("moves worker {victim}'s tasks to the shared queue"),
        Action::Begin(_) => format!("marks {own} as running"),
        Action::Poll(_) => format!("polls {own}"),
        Action::Put(_) => {
            let end = if new.slot.is_some() { "slot" } else { "queue" };
            let is_missed = after.count(Pc::Sleeping) > 0 && !after.is_notified;
            let activates = match (old.is_active, is_missed) {
                (true, _) => "",
                (false, false) => ", and activates its run queue",
                (false, true) => ", and activates its run queue without a notification",
            };
            format!("puts {} into its {end}{activates}", named("task", &old.hand))
        }
        Action::Register(_) if before.shutdown != Shutdown::No => {
            format!("{pending}registers {own} without reading the shutdown's flag again")
        }
        Action::Register(_) => format!("{pending}registers {own}"),
        Action::Park(_) => match (was.cell, is.cell) {
            (Cell::Woken, Cell::Parked) => format!("{pending}parks {own} although it was woken"),
            (_, Cell::Parked) => format!("{pending}parks {own}"),
            _ => format!("{pending}does not park {own}, because it was woken"),
        },
        Action::Finish(_) if is.cell == Cell::Parked => format!("finishes {own}, and parks it"),
        Action::Finish(_) => format!("finishes {own}"),
        Action::Cancel(_) if was.stage == Stage::New && old.pc == Pc::Checking(task) => {
            format!("drops {own} before its first poll")
        }
        Action::Cancel(_) => format!("drops {own} because of the shutdown"),
        Action::Watch(_) => "begins to nap, and to watch the run queues".into(),
        Action::Displace(_, it) => format!("moves the task in worker {it}'s slot to its queue"),
        Action::Deactivate(_, it) => format!("deactivates worker {it}'s empty run queue"),
        Action::Sleep(_) => "goes to sleep".into(),
        Action::Rouse(_) if old.pc == Pc::Watching => "ends its nap, and searches again".into(),
        Action::Rouse(_) if before.is_notified => "is notified, and searches again".into(),
        Action::Rouse(_) => "wakes up spuriously, and searches again".into(),
        Action::Exit(_) => "tells all workers to exit, and exits".into(),
        _ => return None,
    })
}
