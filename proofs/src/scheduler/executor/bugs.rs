//! The known bugs of executors.

use bisim_models::scheduler::executor::{Action, Executor, Shutdown, Status, Worker};
use bisim_shuttle::scheduler::{Executor as Shipped, Handle, JoinError};

use super::ExecutorAlgorithm;
use crate::evidence::{Bug, explored, known};
use crate::scheduler::varied::{AlwaysCancels, Variant, diverging};
use crate::threads::{Runtime as _, Shuttle};

type Mutation = crate::checker::Mutation<Executor>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![before_its_dependency(), shutdown_drops(), panic_ends_worker(), begins_after_cancel()]
}

/// A mutant in which a worker that joins an unfinished task reports success without waiting.
struct DoesNotWait;

impl Variant<Shipped> for DoesNotWait {
    fn join(handle: Handle<bool>) -> Result<bool, JoinError> {
        // The first thread is the only client.
        if Shuttle::thread() == Some(0) || handle.is_finished() { handle.join() } else { Ok(true) }
    }
}

fn before_its_dependency() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Begin { worker, task } = action else { return None };
        if state.shutdown == Shutdown::Cancel {
            return None;
        }
        Some(Executor::run(state, worker.into(), task.into()))
    });
    known("scheduler/before-its-dependency", "W12")
        .title("a task runs before a task that it depends on has completed")
        .source("literature")
        .killed_by([
            explored(model, "a task runs after those it joins"),
            diverging::<ExecutorAlgorithm, Shipped, DoesNotWait>(),
        ])
}

fn shutdown_drops() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::End(w) = action else { return None };
        let mut next = state.clone();
        let worker = next.workers.get_mut(usize::from(w))?;
        if *worker != Worker::Idle || state.shutdown == Shutdown::No {
            return None;
        }
        *worker = Worker::Ended;
        Some(Ok(next))
    });
    known("scheduler/shutdown-drops", "W16")
        .title("a graceful shutdown drops the tasks that have not started")
        .source("literature")
        .killed_by([
            explored(model, "shutdown loses nothing"),
            diverging::<ExecutorAlgorithm, Shipped, AlwaysCancels>(),
        ])
}

fn panic_ends_worker() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Panic(w) = action else { return None };
        let mut next = state.clone();
        let worker = next.workers.get_mut(usize::from(w))?;
        let Worker::Running(task) = *worker else { return None };
        *worker = Worker::Ended;
        next.tasks[usize::from(task)] = Status::Panicked;
        Some(Ok(next))
    });
    known("scheduler/panic-ends-worker", "own")
        .title("a panicking task kills its worker thread, and the executor does not replace it")
        .source("textbook: unwinding through a worker's main loop")
        .killed_by([explored(model, "every task is over in the end")])
}

fn begins_after_cancel() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let Action::Begin { worker, task } = *action else { return None };
        let task = usize::from(task);
        Executor::is_ready(state, task).then(|| Executor::run(state, worker.into(), task))
    });
    known("scheduler/begins-after-cancel", "own")
        .title("a worker begins a queued task although a shutdown must cancel all of them")
        .source("textbook")
        .killed_by([explored(model, "no task begins after a cancelling shutdown")])
}
