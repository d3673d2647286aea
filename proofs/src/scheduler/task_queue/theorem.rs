//! The steps of the model `task-queue` as transitions of its specification.

use bisim_models::scheduler::task_queue::{Action, Executor, Outcome, State, TaskQueue};
use bisim_prover::{Shadow, Specification, Universe};

use super::QueueAlgorithm;
use crate::shared::ties::{Checked, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<TaskQueue>(include_str!("specification.pyv"), runs::of_threads::<QueueAlgorithm>)
}

impl Tie for TaskQueue {
    const WALKED: &'static [Settings] = &[&[("tasks", 8), ("executors", 4), ("capacity", 4)]];

    fn start<'a>(&self, spec: &'a Specification, state: &State) -> Result<Shadow<'a>, String> {
        let sizes = [("task", state.runs.len()), ("executor", state.executors.len())];
        Universe::new(spec, &sizes)?.start()
    }

    fn label(&self, state: &State, action: &Action, _: &State, shadow: &mut Shadow<'_>) -> Checked {
        let oldest = state.queue.first().copied().ok_or("the queue is empty");
        match *action {
            Action::Submit => shadow.fire("submit", elements![state.submitted]),
            Action::Take(e) => shadow.fire("take", elements![e, oldest?]),
            Action::Finish(e) | Action::Panic(e) => match state.executors[usize::from(e)] {
                Executor::Running(task) => shadow.fire("finish", elements![e, task]),
                Executor::Idle | Executor::Ended => Err("the executor runs no task".into()),
            },
            Action::Close => shadow.fire("close", &[]),
            Action::Cancel => shadow.fire("cancel", elements![oldest?]),
            Action::End(e) => shadow.fire("end", elements![e]),
        }
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        shadow.equals("closed", &[], state.closed.into())?;
        shadow.equals("cancelling", &[], state.outcomes.contains(&Outcome::Cancelled).into())?;
        shadow.agrees("submitted", |[t]| t < usize::from(state.submitted))?;
        shadow.agrees("queued", |[t]| state.queue.contains(&(t as u8)))?;
        shadow.agrees("running", |[e, t]| state.executors[e] == Executor::Running(t as u8))?;
        shadow.agrees("ended", |[e]| state.executors[e] == Executor::Ended)?;
        shadow.agrees("over", |[t]| state.outcomes[t] != Outcome::Pending)?;
        shadow.agrees("begun", |[t]| state.runs[t] > 0)?;
        shadow.agrees("begun_twice", |[t]| state.runs[t] > 1)
    }

    fn weight(_: &State, action: &Action) -> u64 {
        if *action == Action::Close { 1 } else { 5 }
    }
}
