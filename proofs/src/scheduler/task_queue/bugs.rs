//! The known bugs of queues of tasks.

mod steps;

use bisim_models::common::{Disabled, Spec as _};
use bisim_models::scheduler::task_queue::{Action, Executor, Outcome, State, TaskQueue};
use bisim_shuttle::scheduler::{JoinError, Submitted, TaskQueue as Shipped};

use super::QueueAlgorithm;
use crate::evidence::{Bug, explored, explored_at, known};
use crate::scheduler::varied::{AlwaysCancels, Variant, diverging};

type Mutation = crate::checker::Mutation<TaskQueue>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![
        taken_twice(),
        panic_without_outcome(),
        closed_before_empty(),
        one_task_too_many(),
        runs_under_the_lock(),
        cancels_one_at_a_time(),
    ]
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
        .source("scheduler/shutdown-drops, applied to the task queue")
        .killed_by([
            explored(model, "shutdown loses nothing"),
            diverging::<QueueAlgorithm, Shipped, AlwaysCancels>(),
        ])
}

fn one_task_too_many() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let Action::Submit = action else { return None };
        // Hide the oldest task from the capacity check, and put it back afterwards.
        let (&oldest, rest) = state.queue.split_first()?;
        let shorter = State { queue: rest.to_vec(), ..state.clone() };
        let mut next = model.step(&shorter, action).ok()?;
        next.queue.insert(0, oldest);
        Some(Ok(next))
    });
    known("scheduler/one-task-too-many", "own")
        .title("a full queue accepts one more task")
        .source("textbook off-by-one error")
        .killed_by([explored(model, "the queue stays within its capacity")])
}

fn runs_under_the_lock() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let is_locked = state.executors.iter().any(|it| matches!(it, Executor::Running(_)));
        (is_locked && matches!(action, Action::Take(_))).then_some(Err(Disabled("it is locked")))
    });
    known("scheduler/runs-under-the-lock", "own")
        .title("an executor holds the queue's lock while its task runs, so the others stay idle")
        .source("textbook")
        .killed_by([explored_at(
            model,
            "no task waits beside an idle executor",
            &[("capacity", 2)],
        )])
}

fn cancels_one_at_a_time() -> Bug {
    let model = Mutation::new(|model, state, action| {
        let Action::Take(_) = action else { return None };
        // Hide the cancellations from the guard of `Take`, and restore them afterwards.
        let outcomes = vec![Outcome::Pending; state.outcomes.len()];
        let next = model.step(&State { outcomes, ..state.clone() }, action);
        Some(next.map(|next| State { outcomes: state.outcomes.clone(), ..next }))
    });
    known("scheduler/cancels-one-at-a-time", "own")
        .title(
            "a cancelling shutdown unlocks the queue after each task, so an executor runs a task \
             behind a cancelled one",
        )
        .source("the single critical section of Receiver::take_remaining")
        .killed_by([explored_at(model, "no task behind a cancelled one runs", &[("capacity", 2)])])
}
