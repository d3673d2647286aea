//! The refinement mapping from the executor's tasks to the model `async-tasks`.
//!
//! Each operation on a cell and each critical section of a run queue is an action, and the values
//! that it leaves must be the model's. The model queues a task in the shared queues as soon as its
//! waker must, and takes it from there only at `Begin`. Its workers never sleep: the explorers
//! themselves report a run in which all threads sleep.

use bisim::sync::{Section, TaskStep};
use bisim_models::scheduler::async_tasks::{Action, Cell, End, Pc, Shutdown, State};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::report::{Reason, counted};
use crate::threads::{At, Mapping, Observed, Step, same};

/// The states of a cell, in the order of the code's values.
const CELLS: [Cell; 3] = [Cell::Parked, Cell::Woken, Cell::Running];

/// The conformance check of the executor's tasks against their model.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TasksAlgorithm;

/// A call of a client. One client spawns all tasks, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Call {
    Spawn(u8),
    Signal(u8),
    Join(u8),
    ShutDown,
}

/// A step of the executor, or of the future of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Seen {
    Executor(TaskStep),
    Poll(u8),
    Pending(u8),
    Drop { task: u8, is_finished: bool },
}

impl Step for Seen {
    fn of(_: Observed) -> Option<Self> {
        None
    }

    fn title(&self) -> Value {
        let clause = match *self {
            Self::Poll(task) => format!("it polls task {task}"),
            Self::Pending(task) => format!("task {task} must wait"),
            Self::Drop { task, .. } => format!("it drops task {task}"),
            Self::Executor(step) => match step {
                TaskStep::Accept { task } => format!("it queues task {task}"),
                TaskStep::Wake { task, .. } => format!("it wakes task {task}"),
                TaskStep::Begin { task } => format!("it has taken task {task}"),
                TaskStep::Register => "it registers its task".into(),
                TaskStep::Park { is_parked: true } => "it parks its task".into(),
                TaskStep::Park { is_parked: false } => "its task was woken meanwhile".into(),
                TaskStep::RunQueue { owner, has_slot, queued, .. } => {
                    let tasks = counted(queued + usize::from(has_slot), "task");
                    format!("it leaves {tasks} in the run queue of worker {owner}")
                }
                TaskStep::StopWatching => "it stops watching the run queues".into(),
                TaskStep::Close => "the shutdown begins".into(),
                TaskStep::Exit => "the workers must exit".into(),
            },
        };
        format!("that {clause}").into()
    }

    fn shown(&self) -> Vec<(String, Value)> {
        Vec::new()
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct TasksMapping;

type Place<'a> = At<'a, TasksAlgorithm>;

/// Returns the actions of a critical section of worker `w`, which leaves the run queue of `owner`
/// with or without a task in the slot, and active or not.
fn of_section(state: &State, w: u8, section: Section, owner: u8, left: [bool; 2]) -> Vec<Action> {
    let before = &state.workers[usize::from(owner)];
    let empties_slot = before.slot.is_some() && !left[0];
    match section {
        Section::Put => vec![Action::Put(w)],
        Section::Take => vec![Action::Take(w, if empties_slot { End::Slot } else { End::Queue })],
        Section::Steal => vec![Action::Steal(w, owner)],
        Section::Rescue if before.is_empty() => Vec::new(),
        Section::Rescue => vec![Action::Rescue(w, owner)],
        Section::Inspect => {
            let mut actions = Vec::from_iter(empties_slot.then_some(Action::Displace(w, owner)));
            actions.extend((before.is_active && !left[1]).then_some(Action::Deactivate(w, owner)));
            // The model's worker becomes the watcher when it first acts as one.
            if !actions.is_empty() && state.workers[usize::from(w)].pc != Pc::Watching {
                actions.insert(0, Action::Watch(w));
            }
            actions
        }
    }
}

fn of_client(at: &Place<'_>, step: Seen) -> Result<Vec<Action>, Reason> {
    Ok(vec![match step {
        Seen::Executor(TaskStep::Accept { task }) => Action::Spawn(task as u8),
        Seen::Executor(TaskStep::Wake { task, .. }) => {
            let sweeps = at.call == Some(Call::ShutDown) && at.state.tasks[task].is_unswept;
            if sweeps { Action::Sweep(task as u8) } else { Action::Signal(task as u8) }
        }
        Seen::Executor(TaskStep::Close) if at.scenario.setup.cancels => {
            Action::Close(Shutdown::Cancel)
        }
        Seen::Executor(TaskStep::Close) => Action::Close(Shutdown::Drain),
        // The executor has refused the task, so the model never spawns it.
        Seen::Drop { task, .. } if at.call == Some(Call::Spawn(task)) => return Ok(Vec::new()),
        _ => return Err("only a worker takes this step".into()),
    }])
}

fn of_worker(state: &State, w: u8, step: TaskStep) -> Result<Vec<Action>, Reason> {
    let pc = state.workers[usize::from(w)].pc;
    Ok(match step {
        TaskStep::Wake { task, .. } => vec![Action::Wake(w, task as u8)],
        TaskStep::Begin { task } => match pc {
            Pc::Holding(held) => {
                same("the worker has taken task", task, held.into())?;
                vec![Action::Begin(w)]
            }
            _ => vec![Action::Find(w, task as u8), Action::Begin(w)],
        },
        TaskStep::Register => vec![Action::Register(w)],
        TaskStep::Park { .. } => vec![Action::Park(w)],
        // The model's workers exit together, and the code's may still search for a moment.
        TaskStep::RunQueue { .. } | TaskStep::Exit if pc == Pc::Exited => Vec::new(),
        TaskStep::RunQueue { section, owner, has_slot, is_active, .. } => {
            of_section(state, w, section, owner as u8, [has_slot, is_active])
        }
        TaskStep::StopWatching => Vec::from_iter((pc == Pc::Watching).then_some(Action::Rouse(w))),
        TaskStep::Exit => vec![Action::Exit(w)],
        TaskStep::Accept { .. } | TaskStep::Close => return Err("only a client does that".into()),
    })
}

impl Mapping<TasksAlgorithm> for TasksMapping {
    fn actions(&mut self, at: &Place<'_>, step: &Seen) -> Result<Vec<Action>, Reason> {
        if let Seen::Executor(TaskStep::Wake { task, found }) = *step {
            same("the cell was", CELLS[found as usize], at.state.tasks[task].cell)?;
        }
        let Some(worker) = at.thread.checked_sub(at.scenario.threads()) else {
            return of_client(at, *step);
        };
        let w = worker as u8;
        Ok(match *step {
            Seen::Executor(step) => of_worker(at.state, w, step)?,
            Seen::Poll(_) => vec![Action::Poll(w)],
            Seen::Pending(_) => Vec::new(),
            Seen::Drop { is_finished: true, .. } => vec![Action::Finish(w)],
            Seen::Drop { is_finished: false, .. } => vec![Action::Cancel(w)],
        })
    }

    fn agrees(&mut self, at: &Place<'_>, step: &Seen) -> Result<(), Reason> {
        match *step {
            Seen::Executor(TaskStep::Park { is_parked }) => {
                let worker = &at.state.workers[at.thread - at.scenario.threads()];
                same("the task is parked:", is_parked, worker.hand.is_empty())
            }
            Seen::Executor(TaskStep::RunQueue { owner, has_slot, queued, is_active, .. }) => {
                let model = &at.state.workers[owner];
                same("the slot holds a task:", has_slot, model.slot.is_some())?;
                same("the length of the queue is", queued, model.queue.len())?;
                let is_over = model.pc == Pc::Exited;
                same("the run queue is active:", is_active || is_over, model.is_active || is_over)
            }
            _ => Ok(()),
        }
    }
}
