//! The known bugs of runtimes for futures.

use bisim_models::common::{Disabled, Spec as _};
use bisim_models::scheduler::async_tasks::{Action, AsyncTasks, Cell, End, Pc, Shutdown, State};

use super::mapping::TasksAlgorithm;
use super::scenarios::programs::Op::{Wait, Yield};
use super::scenarios::programs::{OnLoom, Programs, Record, Variant};
use super::scenarios::{abandoned, joined};
use crate::checker::step_with;
use crate::evidence::{Bug, explored_at, known};
use crate::threads::{Check, interleaved, relaxed};

type Mutation = crate::checker::Mutation<AsyncTasks>;
type Bounds = &'static [(&'static str, u32)];

const ONE_TASK: Bounds = &[("workers", 1), ("tasks", 1)];
const TWO_TASKS: Bounds = &[("shutdown", 0)];
const POLLED: &str = "each woken task is polled";
const NOT_BLOCKED: &str = "no woken task waits for a blocked worker";
const NO_WAITING: &str = "no shutdown waits for a parked task";

pub(super) fn bugs() -> Vec<Bug> {
    vec![
        parks_woken_task(),
        queues_running_task(),
        parks_ended_task(),
        relaxed_wake_up(),
        private_slot(),
        unwatched_slot(),
        endless_naps(),
        only_idle_thieves(),
        slot_always_first(),
        woken_always_first(),
        parked_task_stays(),
        registers_too_late(),
        drain_without_poll(),
        spawn_after_shutdown(),
    ]
}

/// Returns a mutation that never takes the steps for which `is_omitted` holds.
fn omitting(is_omitted: fn(&State, Action) -> bool) -> Mutation {
    Mutation::new(move |_, state, action| {
        is_omitted(state, *action).then_some(Err(Disabled("the bug omits this step")))
    })
}

/// Returns a mutation in which the steps that `is_affected` selects see the shutdown as `seen`.
fn misreading(seen: Shutdown, is_affected: fn(&State, Action) -> bool) -> Mutation {
    Mutation::new(move |model, state, action| {
        is_affected(state, *action).then_some(())?;
        let misread = State { shutdown: seen, ..state.clone() };
        step_with(model, &misread, action, |next| next.shutdown = state.shutdown)
    })
}

fn task_of(state: &State, worker: u8) -> Option<u8> {
    state.workers.get(usize::from(worker))?.pc.task()
}

/// A waker that does nothing while its task is being polled.
struct DeafInPoll;

impl Variant for DeafInPoll {
    fn wakes(record: &Record) -> bool {
        !record.is_in_poll
    }
}

fn parks_woken_task() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let Action::Park(w) = *action else { return None };
        let mut unwoken = state.clone();
        unwoken.task(task_of(state, w)?).cell = Cell::Running;
        Some(model.step(&unwoken, action))
    });
    let code = interleaved::<_, OnLoom<DeafInPoll>>(|| joined(1, &[&[Yield]]));
    known("scheduler/parks-woken-task", "own")
        .title("a worker parks its task after the poll, and so erases a wake-up during that poll")
        .source("camshaft/bach PR 48")
        .killed_by([
            explored_at(model, "each wake-up causes a poll", ONE_TASK),
            code.within(1).failing(Check::LostWakeUp),
        ])
}

fn queues_running_task() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let Action::Signal(task) = *action else { return None };
        (state.count(Pc::Polling(task)) > 0).then_some(())?;
        step_with(model, state, action, |next| next.share([task]))
    });
    known("scheduler/queues-running-task", "own")
        .title("a wake-up queues a task that is being polled, so a second worker polls it too")
        .source("textbook: a cell that only says whether the task is queued")
        .killed_by([explored_at(model, "one worker at a time polls a task", &[("tasks", 1)])])
}

fn parks_ended_task() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let Action::Finish(w) = *action else { return None };
        let task = task_of(state, w)?;
        step_with(model, state, action, |next| next.task(task).cell = Cell::Parked)
    });
    known("scheduler/parks-ended-task", "own")
        .title("a worker parks a finished task, so a late wake-up has it polled again")
        .source("textbook: a waker may outlive its future")
        .killed_by([explored_at(model, "no task is polled after its end", ONE_TASK)])
}

fn relaxed_wake_up() -> Bug {
    let code = relaxed::<TasksAlgorithm>("mark_woken", || joined(1, &[&[Wait]]));
    known("scheduler/relaxed-wake-up", "own")
        .title("a wake-up of a running task has no release ordering, so the poll misses its cause")
        .source("textbook: message passing without release and acquire")
        .killed_by([code.within(2).failing(Check::LostWakeUp)])
}

fn private_slot() -> Bug {
    let model = omitting(|state, action| match action {
        Action::Displace(..) => true,
        Action::Rescue(_, it) => {
            state.workers.get(usize::from(it)).is_some_and(|w| w.slot.is_some())
        }
        _ => false,
    });
    known("scheduler/private-slot", "own")
        .title("only its owner takes the task in a slot, so that task waits while the owner blocks")
        .source("tokio-rs/tokio 4941")
        .killed_by([explored_at(model, NOT_BLOCKED, TWO_TASKS)])
}

fn unwatched_slot() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let Action::Put(_) = action else { return None };
        step_with(model, state, action, |next| next.is_notified = state.is_notified)
    });
    known("scheduler/unwatched-slot", "own")
        .title("a worker activates its run queue without a notification, so no worker watches it")
        .source("the rule of the watcher")
        .killed_by([explored_at(model, NOT_BLOCKED, TWO_TASKS)])
}

fn endless_naps() -> Bug {
    let model = omitting(|_, action| matches!(action, Action::Deactivate(..)));
    known("scheduler/endless-naps", "own")
        .title("the watcher never deactivates a run queue, so an idle executor keeps waking up")
        .source("the rule of the watcher")
        .killed_by([explored_at(model, "an idle executor comes to rest", ONE_TASK)])
}

fn only_idle_thieves() -> Bug {
    let model = omitting(|_, action| matches!(action, Action::Rescue(..)));
    known("scheduler/only-idle-thieves", "own")
        .title(
            "only idle workers steal, so a blocked worker's tasks wait while the others are busy",
        )
        .source("golang/go 13546, 20011")
        .killed_by([explored_at(model, NOT_BLOCKED, &[("tasks", 3), ("shutdown", 0)])])
}

/// The first mutant prefers the slot to the shared queue too, and only tasks wake its tasks.
fn slot_always_first() -> Bug {
    const THREE_TASKS: Bounds = &[("workers", 1), ("tasks", 3), ("shutdown", 0)];
    let strict = omitting(|state, action| match action {
        Action::Take(w, End::Queue) | Action::Find(w, _) => {
            state.workers.get(usize::from(w)).is_some_and(|it| it.slot.is_some())
        }
        _ => matches!(action, Action::Signal(_)),
    });
    let model = omitting(|state, action| {
        let Action::Take(w, End::Queue) = action else { return false };
        state.workers.get(usize::from(w)).is_some_and(|it| it.slot.is_some())
    });
    known("scheduler/slot-always-first", "own")
        .title("a worker always prefers its slot, so two tasks that wake each other starve a third")
        .source("tokio-rs/tokio PR 2349, PR 5712")
        .killed_by([strict, model].map(|it| explored_at(it, POLLED, THREE_TASKS)))
}

fn woken_always_first() -> Bug {
    let model = omitting(|state, action| {
        let Action::Find(w, _) = action else { return false };
        state.workers.get(usize::from(w)).is_some_and(|it| !it.is_empty())
    });
    known("scheduler/woken-always-first", "own")
        .title("a worker always prefers its run queue, so a task that yields starves the new ones")
        .source("the rule of streaks")
        .killed_by([explored_at(model, POLLED, &[("workers", 1), ("shutdown", 0)])])
}

fn parked_task_stays() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let Action::Close(_) = action else { return None };
        step_with(model, state, action, |next| {
            next.tasks.iter_mut().for_each(|task| task.is_unswept = false);
        })
    });
    known("scheduler/parked-task-stays", "own")
        .title("a shutdown does not wake the parked tasks, so it waits for them for ever")
        .source("textbook: a drain that treats futures as closures")
        .killed_by([explored_at(model, NO_WAITING, ONE_TASK)])
}

fn registers_too_late() -> Bug {
    let model = misreading(Shutdown::No, |state, action| match action {
        Action::Register(_) => true,
        Action::Cancel(w) => {
            state.workers.get(usize::from(w)).is_some_and(|it| matches!(it.pc, Pc::Polling(_)))
        }
        _ => false,
    });
    known("scheduler/registers-too-late", "own")
        .title("a worker checks for a shutdown only before a first poll, and not again after it")
        .source("Dekker's algorithm: each thread writes its flag, then reads the other's")
        .killed_by([explored_at(model, NO_WAITING, ONE_TASK)])
}

/// A shutdown that cancels although it should drain.
struct AlwaysCancels;

impl Variant for AlwaysCancels {
    fn cancels(_: &Programs) -> bool {
        true
    }
}

fn drain_without_poll() -> Bug {
    let model = misreading(Shutdown::Cancel, |state, action| {
        state.shutdown == Shutdown::Drain && matches!(action, Action::Poll(_) | Action::Cancel(_))
    });
    let code = interleaved::<_, OnLoom<AlwaysCancels>>(|| abandoned(1, &[&[]]));
    known("scheduler/drain-without-poll", "own")
        .title("a drain drops a task before its first poll, although that poll might finish it")
        .source("the rule of the drain")
        .killed_by([
            explored_at(model, "a drain polls each task before it drops it", ONE_TASK),
            code.within(1).failing(Check::Tasks),
        ])
}

fn spawn_after_shutdown() -> Bug {
    let model = misreading(Shutdown::No, |_, action| matches!(action, Action::Spawn(_)));
    known("scheduler/spawn-after-shutdown", "own")
        .title("the executor accepts a task after its workers have exited, so no worker polls it")
        .source("tokio-rs/tokio 3548")
        .killed_by([explored_at(model, "each future is finished or dropped once", ONE_TASK)])
}
