//! The map from the steps of the shipped executor to those of the model.

use bisim_models::scheduler::executor::{Action, State, Status};

use crate::scheduler::tasks::{Call, Joined, Outcome, TaskStep};
use crate::threads::{At, Mapping};

/// The conformance check of the executor against its model.
#[derive(Clone, Copy, Debug)]
pub struct ExecutorAlgorithm;

/// The mapping from `impls/src/scheduler/executor` to `models/src/scheduler/executor.rs`.
///
/// A task joins its dependencies before it does its own work. While it waits, its worker is idle in
/// the model, because that worker may run the dependencies.
///
/// The model spawns a task when its submission returns or when it starts, whichever is first. The
/// shutdown is the last step, and abandons the tasks that have not started. The model allows that
/// for a task whose dependency panicked, and for every task in a cancelling shutdown.
#[derive(Clone, Copy, Debug, Default)]
pub struct ExecutorMapping {
    /// The calls that have ended.
    ended: usize,
}

type Place<'a> = At<'a, ExecutorAlgorithm>;

fn status(state: &State, task: u8) -> Status {
    state.tasks[usize::from(task)]
}

/// The step in which a task is spawned, if it is not spawned yet.
fn spawned(state: &State, task: u8) -> Option<Action> {
    (status(state, task) == Status::Unknown).then_some(Action::Spawn)
}

/// The shutdown, the end of the tasks that have not begun, and the end of the workers. The last
/// call may be the one that has spawned a task.
fn shutdown(at: &Place<'_>, last: Option<u8>) -> impl Iterator<Item = Action> {
    let shutdown = if at.scenario.setup.cancels { Action::Cancel } else { Action::Drain };
    let tasks = (0..).zip(&at.state.tasks);
    let left = tasks.filter(|(task, s)| **s == Status::Spawned || last == Some(*task));
    let left: Vec<_> = left.map(|(task, _)| Action::GiveUp { worker: 0, task }).collect();
    let workers = (0..at.scenario.setup.workers).map(Action::End);
    [shutdown].into_iter().chain(left).chain(workers)
}

impl Mapping<ExecutorAlgorithm> for ExecutorMapping {
    fn actions(&mut self, at: &Place<'_>, step: &TaskStep) -> Result<Vec<Action>, String> {
        if matches!(step, TaskStep::Channel(_)) {
            return Ok(Vec::new());
        }
        let worker = at.thread.checked_sub(at.scenario.threads()).ok_or("it is no worker")? as u8;
        Ok(match *step {
            TaskStep::Begins { task } => spawned(at.state, task)
                .into_iter()
                .chain([Action::Begin { worker, task }])
                .collect(),
            TaskStep::Ends { panics: true } => vec![Action::Panic(worker)],
            _ => vec![Action::Finish(worker)],
        })
    }

    fn ends(&mut self, at: &Place<'_>, outcome: Outcome) -> Vec<Action> {
        self.ended += 1;
        let spawned = match (at.call, outcome) {
            (Some(Call::Submit { task, .. }), Outcome::Submitted(true)) => {
                spawned(at.state, task).map(|spawn| (task, spawn))
            }
            _ => None,
        };
        let mut actions: Vec<_> = spawned.iter().map(|(_, spawn)| *spawn).collect();
        if self.ended == at.scenario.calls.iter().map(Vec::len).sum::<usize>() {
            actions.extend(shutdown(at, spawned.map(|(task, _)| task)));
        }
        actions
    }

    fn returned(
        &mut self,
        at: &Place<'_>,
        _: Option<&(State, Action)>,
        outcome: Outcome,
    ) -> Result<(), String> {
        let (Call::Join { task }, Outcome::Joined(Some(joined))) = (at.call()?, outcome) else {
            return Ok(());
        };
        let model = status(at.state, task);
        // It is given up in the last step.
        let waits = matches!(model, Status::Spawned | Status::Cancelled);
        let right = match joined {
            Joined::Done => model == Status::Done,
            Joined::Panicked => model == Status::Panicked,
            Joined::GivenUp => waits,
            Joined::Cancelled => waits && at.scenario.setup.cancels,
        };
        if right {
            return Ok(());
        }
        Err(format!("task {task} is {joined:?}, in the model {model:?}"))
    }
}
