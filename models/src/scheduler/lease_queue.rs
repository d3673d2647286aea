//! A queue of tasks for workers on many machines: claims with leases, and a limited number of
//! attempts.
//!
//! A worker may crash, so a claim expires with its lease (Gray and Cheriton 1989), and the task can
//! be claimed again. The model has no clock: a lease may expire at any time, and its worker may
//! take arbitrarily long to notice. So two workers may run one task. Its effect still happens once,
//! because the store applies the effect and removes the task in one step (Bernstein, Hsu and Mann,
//! *Implementing Recoverable Requests Using Queues*, 1990), and only for the latest attempt.

mod properties;
mod state;

use crate::common::{
    Disabled, Parameter, ParameterError, Params, SortedSet, Spec, StateProperty, StepProperty,
    TemporalProperty,
};
use crate::spec_model;

pub use state::{Action, Attempt, Message, Run, State, Task, TaskId, Worker};

/// The model `lease-queue`: workers that claim tasks from a store under leases.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaseQueue {
    /// The number of tasks.
    pub tasks: TaskId,
    /// The number of workers.
    pub workers: Worker,
    /// The number of failed attempts after which a task is dead-lettered.
    pub max_attempts: Attempt,
}

spec_model!(LeaseQueue, State, Action, all_invariants);

type Next = Result<State, Disabled>;

impl LeaseQueue {
    fn submit(state: &State, task: TaskId) -> Next {
        match state.tasks[usize::from(task)] {
            Task::Unknown => Ok(state.with(task, Task::Waiting { attempts: 0 })),
            _ => Err(Disabled("the store has seen the task")),
        }
    }

    fn claim(&self, state: &State, worker: Worker, task: TaskId) -> Next {
        match state.tasks[usize::from(task)] {
            Task::Waiting { attempts } if attempts < self.max_attempts => {
                let attempt = attempts + 1;
                let mut next = state.with(task, Task::Claimed { attempt });
                next.msgs.insert(Message::Claimed { worker, run: Run { task, attempt } });
                Ok(next)
            }
            _ => Err(Disabled("only a waiting task with an attempt left can be claimed")),
        }
    }

    fn begin(state: &State, worker: Worker, run: Run) -> Next {
        if !state.msgs.contains(&Message::Claimed { worker, run }) {
            return Err(Disabled("the store has not given the task to the worker"));
        }
        if state.running[usize::from(worker)].is_some() {
            return Err(Disabled("the worker has a task"));
        }
        let mut next = state.clone();
        next.running[usize::from(worker)] = Some(run);
        Ok(next)
    }

    /// Ends the worker's attempt, and sends the message `tell` to the store if there is one.
    fn leave(state: &State, worker: Worker, tell: Option<fn(Run) -> Message>) -> Next {
        let mut next = state.clone();
        let run = next.running[usize::from(worker)].take();
        let run = run.ok_or(Disabled("the worker has no task"))?;
        if let Some(message) = tell {
            next.msgs.insert(message(run));
        }
        Ok(next)
    }

    /// Completes a task if no later attempt has begun, even if the lease has expired.
    fn complete(state: &State, run: Run) -> Next {
        if !state.msgs.contains(&Message::Complete(run)) {
            return Err(Disabled("no worker has completed this attempt"));
        }
        if state.tasks[usize::from(run.task)].attempts() != run.attempt {
            return Err(Disabled("the attempt no longer holds the claim of the task"));
        }
        Ok(state.completed(run.task))
    }

    fn fail(&self, state: &State, run: Run) -> Next {
        if !state.msgs.contains(&Message::Fail(run)) {
            return Err(Disabled("no worker has given this attempt up"));
        }
        match state.tasks[usize::from(run.task)] {
            task if task.attempts() != run.attempt => {
                Err(Disabled("the attempt no longer holds the claim of the task"))
            }
            _ if run.attempt == self.max_attempts => Ok(state.with(run.task, Task::Dead)),
            _ => Self::expire(state, run.task),
        }
    }

    fn expire(state: &State, task: TaskId) -> Next {
        match state.tasks[usize::from(task)] {
            Task::Claimed { attempt } => Ok(state.with(task, Task::Waiting { attempts: attempt })),
            _ => Err(Disabled("no worker has claimed the task")),
        }
    }

    fn bury(&self, state: &State, task: TaskId) -> Next {
        match state.tasks[usize::from(task)] {
            Task::Waiting { attempts } if attempts == self.max_attempts => {
                Ok(state.with(task, Task::Dead))
            }
            _ => Err(Disabled("the task is claimed, or has attempts left")),
        }
    }
}

impl State {
    /// Returns a copy of the state in which the task `id` has the state `task`.
    #[must_use]
    pub fn with(&self, id: TaskId, task: Task) -> Self {
        let mut next = self.clone();
        next.tasks[usize::from(id)] = task;
        next
    }

    /// Returns the state after the task `id` has completed: it is `Done`, and its effect is
    /// applied.
    #[must_use]
    pub fn completed(&self, id: TaskId) -> Self {
        let mut next = self.with(id, Task::Done);
        next.effects[usize::from(id)] += 1;
        next
    }
}

const LEASES: &str = "Gray, Cheriton 1989, section 2";
const QUEUES: &str = "Bernstein, Hsu, Mann 1990, section 3";
const FENCING: &str = "Kleppmann 2016, Making the lock safe with fencing";
const DEAD: &str = "Hohpe, Woolf 2003, Dead Letter Channel";

impl Spec for LeaseQueue {
    const NAME: &'static str = "lease-queue";

    const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("tasks", "tasks", (1, 4), [1, 1, 2]),
        Parameter::count("workers", "workers", (1, 4), [2, 3, 2]),
        Parameter::count("max_attempts", "attempts at each task", (1, 9), [2, 3, 2]),
    ];

    crate::action_classes! {
        Submit: QUEUES,
        Claim: QUEUES,
        Begin: QUEUES,
        Finish: QUEUES,
        GiveUp: QUEUES,
        Stop: LEASES,
        Complete: QUEUES,
        Fail: QUEUES,
        Expire: LEASES,
        Bury: DEAD,
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        let (tasks, workers) = (params.byte("tasks")?, params.byte("workers")?);
        Ok(Self { tasks, workers, max_attempts: params.byte("max_attempts")? })
    }

    fn initial(&self) -> Vec<State> {
        vec![State {
            tasks: vec![Task::Unknown; self.tasks.into()],
            effects: vec![0; self.tasks.into()],
            running: vec![None; self.workers.into()],
            msgs: SortedSet::EMPTY,
        }]
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        for task in 0..self.tasks {
            actions.extend([Action::Submit(task), Action::Expire(task), Action::Bury(task)]);
            actions.extend((0..self.workers).map(|worker| Action::Claim { worker, task }));
        }
        for worker in 0..self.workers {
            actions.extend([Action::Finish(worker), Action::GiveUp(worker), Action::Stop(worker)]);
        }
        actions.extend(state.msgs.iter().map(|message| match *message {
            Message::Claimed { worker, run } => Action::Begin { worker, run },
            Message::Complete(run) => Action::Complete(run),
            Message::Fail(run) => Action::Fail(run),
        }));
    }

    fn step(&self, state: &State, action: &Action) -> Next {
        let (worker, task) = parties(action);
        if worker.is_some_and(|worker| worker >= self.workers) {
            return Err(Disabled("there is no such worker"));
        }
        if task.is_some_and(|task| task >= self.tasks) {
            return Err(Disabled("there is no such task"));
        }
        match *action {
            Action::Submit(task) => Self::submit(state, task),
            Action::Claim { worker, task } => self.claim(state, worker, task),
            Action::Begin { worker, run } => Self::begin(state, worker, run),
            Action::Finish(worker) => Self::leave(state, worker, Some(Message::Complete)),
            Action::GiveUp(worker) => Self::leave(state, worker, Some(Message::Fail)),
            Action::Stop(worker) => Self::leave(state, worker, None),
            Action::Complete(run) => Self::complete(state, run),
            Action::Fail(run) => self.fail(state, run),
            Action::Expire(task) => Self::expire(state, task),
            Action::Bury(task) => self.bury(state, task),
        }
    }

    fn is_final(&self, state: &State) -> bool {
        state.tasks.iter().all(|task| task.is_over())
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        properties::of_states()
    }

    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        properties::of_steps()
    }

    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        properties::temporal(self)
    }

    fn lanes(&self) -> Vec<String> {
        let workers = (0..self.workers).map(|worker| format!("worker {worker}"));
        workers.chain(["store".to_owned()]).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        match action {
            Action::Claim { .. } => Some(self.workers.into()),
            _ => Some(parties(action).0.unwrap_or(self.workers).into()),
        }
    }
}

/// Returns the worker and the task that `action` refers to, if any.
fn parties(action: &Action) -> (Option<Worker>, Option<TaskId>) {
    match *action {
        Action::Claim { worker, task } => (Some(worker), Some(task)),
        Action::Begin { worker, run } => (Some(worker), Some(run.task)),
        Action::Finish(worker) | Action::GiveUp(worker) | Action::Stop(worker) => {
            (Some(worker), None)
        }
        Action::Complete(run) | Action::Fail(run) => (None, Some(run.task)),
        Action::Submit(task) | Action::Expire(task) | Action::Bury(task) => (None, Some(task)),
    }
}
