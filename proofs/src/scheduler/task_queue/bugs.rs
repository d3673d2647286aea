//! The known bugs of queues of tasks.

mod steps;

use bisim_models::scheduler::task_queue::{Action, Executor, TaskQueue};
use bisim_shuttle::scheduler::{JoinError, Submitted, TaskQueue as Shipped};

use super::QueueAlgorithm;
use crate::evidence::{Bug, explored, known};
use crate::scheduler::varied::{AlwaysCancels, Variant, diverging};

type Mutation = crate::checker::Mutation<TaskQueue>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![taken_twice(), panic_without_outcome(), closed_before_empty()]
}

fn taken_twice() -> Bug {
    let model = Mutation::new(steps::taken_twice);
    known("scheduler/taken-twice", "own")
        .title(
            "an executor starts the oldest task without removing it from the queue, so the task \
             runs twice",
        )
        .source("textbook: a dequeue must be atomic")
        .killed_by([explored(model, "each task runs at most once")])
}

/// Loses the outcome of a panic. The handle then finds its channel closed, as after a cancellation.
struct LosesPanic;

impl Variant<Shipped> for LosesPanic {
    fn join(handle: Submitted<bool>) -> Result<bool, JoinError> {
        handle.join().map_err(|_| JoinError::Cancelled)
    }
}

fn panic_without_outcome() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::Panic(e) = action else { return None };
        let mut next = state.clone();
        let executor = next.executors.get_mut(usize::from(e))?;
        if !matches!(executor, Executor::Running(_)) {
            return None;
        }
        *executor = Executor::Idle;
        Some(Ok(next))
    });
    known("scheduler/panic-without-outcome", "own")
        .title(
            "an executor records no outcome for a task that panics, so the task's handle never \
             reports the panic",
        )
        .source("textbook")
        .killed_by([
            explored(model, "every task has an outcome"),
            diverging::<QueueAlgorithm, Shipped, LosesPanic>(),
        ])
}

fn closed_before_empty() -> Bug {
    let model = Mutation::new(steps::closed_before_empty);
    known("scheduler/closed-before-empty", "own")
        .title(
            "executors exit as soon as the queue is closed, and drop the tasks that are still \
             queued",
        )
        .source("bug W16, scheduler/shutdown-drops, applied to the task queue")
        .killed_by([
            explored(model, "shutdown loses nothing"),
            diverging::<QueueAlgorithm, Shipped, AlwaysCancels>(),
        ])
}
