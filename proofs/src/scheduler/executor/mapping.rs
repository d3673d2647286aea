//! The refinement mapping from the executor to the model `executor`.
//!
//! A submission is `Spawn`, and a task's work is `Begin`, then `Finish` or `Panic`. A shutdown is
//! `Drain` or `Cancel`, then `GiveUp` and `End`. Each join's result must match the model's task.

use bisim_models::scheduler::executor::{Action, Shutdown, State, Status, Worker};

use crate::report::Reason;
use crate::scheduler::tasks::{Call, Joined, Outcome, SHUTS_DOWN, TaskStep};
use crate::threads::{At, Mapping};

/// The conformance check of the executor against its model.
#[derive(Clone, Copy, Debug)]
pub struct ExecutorAlgorithm;

/// The mapping from `impls/src/scheduler/executor` to `models/src/scheduler/executor.rs`.
///
/// A task joins its dependencies before it does its own work. While it waits, its worker is idle in
/// the model, because that worker may run the dependencies.
///
/// The model spawns a task when its submission returns or when it starts, whichever is first. It
/// shuts down when the first call of `shutdown` has returned, which a task's own call does at once.
/// When a client's call has returned, the model abandons the tasks that have not started, and its
/// workers end. It may abandon a task whose dependency panicked, and every task after a cancel.
///
/// In a scenario in which no task calls `shutdown`, those actions follow the last call instead.
/// Only such a scenario may have dependencies: a task that already waits for them goes on after a
/// cancel, but in the model it has not begun.
#[derive(Clone, Copy, Debug, Default)]
pub struct ExecutorMapping {
    /// The number of calls that have returned.
    ended: usize,
    /// The progress of the shutdown. It never decreases.
    phase: Phase,
    /// Whether a submission is in progress. It may have been accepted before the shutdown, so the
    /// model's shutdown waits for its result.
    is_submitting: bool,
}

/// The progress of the implementation's shutdown, as its callers see it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    #[default]
    Open,
    /// A call of `shutdown` has begun.
    Requested,
    /// A task's call has returned, without waiting for the workers.
    Closed,
    /// A client's call has returned, so the workers must have ended.
    Terminated,
}

type Place<'a> = At<'a, ExecutorAlgorithm>;

/// Returns the model's index of the task that calls `shutdown`, if the scenario has one.
fn closing_task(at: &Place<'_>) -> Option<u8> {
    let calls = at.scenario.calls.iter().flatten();
    let mut submits = calls.filter(|call| matches!(call, Call::Submit { .. }));
    let index = submits.position(|call| matches!(call, Call::Submit { task: SHUTS_DOWN, .. }))?;
    Some(index as u8)
}

/// Returns the model's index of a task of the scenario.
fn index_of(at: &Place<'_>, task: u8) -> u8 {
    closing_task(at).filter(|_| task == SHUTS_DOWN).unwrap_or(task)
}

fn status(state: &State, task: u8) -> Status {
    state.tasks[usize::from(task)]
}

/// Returns `Action::Spawn` if the model has not spawned `task` yet.
fn spawned(state: &State, task: u8) -> Option<Action> {
    (status(state, task) == Status::Unknown).then_some(Action::Spawn)
}

impl ExecutorMapping {
    fn reach(&mut self, phase: Phase) {
        self.phase = self.phase.max(phase);
    }

    /// Returns the actions that bring the model's shutdown up to the current phase. `new_task` is
    /// a task that the same step spawns.
    fn shutdown(&self, at: &Place<'_>, new_task: Option<u8>) -> Vec<Action> {
        let mut actions = Vec::new();
        if self.is_submitting {
            return actions;
        }
        if self.phase >= Phase::Closed && at.state.shutdown == Shutdown::No {
            actions.push(if at.scenario.setup.cancels { Action::Cancel } else { Action::Drain });
        }
        if self.phase == Phase::Terminated && !at.state.workers.contains(&Worker::Ended) {
            let tasks = (0..).zip(&at.state.tasks);
            let left = tasks.filter(|(task, s)| **s == Status::Spawned || new_task == Some(*task));
            actions.extend(left.map(|(task, _)| Action::GiveUp { worker: 0, task }));
            actions.extend((0..at.scenario.setup.workers).map(Action::End));
        }
        actions
    }
}

impl Mapping<ExecutorAlgorithm> for ExecutorMapping {
    fn actions(&mut self, at: &Place<'_>, step: &TaskStep) -> Result<Vec<Action>, Reason> {
        if matches!(step, TaskStep::Channel(_)) {
            return Ok(Vec::new());
        }
        let worker = at.thread.checked_sub(at.scenario.threads()).ok_or("it is no worker")? as u8;
        if let TaskStep::Begins { task } = *step {
            if task == SHUTS_DOWN {
                self.reach(Phase::Requested);
            }
            let task = index_of(at, task);
            let begin = Action::Begin { worker, task };
            return Ok(spawned(at.state, task).into_iter().chain([begin]).collect());
        }
        let running = at.state.workers[usize::from(worker)];
        if closing_task(at).map(Worker::Running) == Some(running) {
            self.reach(Phase::Closed);
        }
        let mut actions = self.shutdown(at, None);
        actions.push(match step {
            TaskStep::Ends { panics: true } => Action::Panic(worker),
            _ => Action::Finish(worker),
        });
        Ok(actions)
    }

    fn begins(&mut self, _: &Place<'_>, call: Call) -> Vec<Action> {
        match call {
            Call::Submit { .. } => self.is_submitting = true,
            Call::ShutDown => self.reach(Phase::Requested),
            Call::Join { .. } => {}
        }
        Vec::new()
    }

    fn ends(&mut self, at: &Place<'_>, outcome: Outcome) -> Vec<Action> {
        self.ended += 1;
        let is_last = self.ended == at.scenario.calls.iter().map(Vec::len).sum::<usize>();
        if is_last || outcome == Outcome::ShutDown && closing_task(at).is_some() {
            self.reach(Phase::Terminated);
        }
        let Some(Call::Submit { task, .. }) = at.call else { return self.shutdown(at, None) };
        self.is_submitting = false;
        let task = index_of(at, task);
        let spawn = spawned(at.state, task).filter(|_| outcome == Outcome::Submitted(true));
        spawn.into_iter().chain(self.shutdown(at, spawn.map(|_| task))).collect()
    }

    fn returned(
        &mut self,
        at: &Place<'_>,
        _: Option<&(State, Action)>,
        outcome: Outcome,
    ) -> Result<(), Reason> {
        if self.phase == Phase::Open
            && let Outcome::Submitted(false) | Outcome::Joined(Some(Joined::Cancelled)) = outcome
        {
            return Err("no shutdown has begun".into());
        }
        let (Call::Join { task }, Outcome::Joined(Some(joined))) = (at.call()?, outcome) else {
            return Ok(());
        };
        let model = status(at.state, index_of(at, task));
        // The model abandons a task only when the workers end.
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
        Err(format!("task {task} is {joined:?}, in the model {model:?}").into())
    }
}
