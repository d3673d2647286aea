//! The tasks, the workers and their steps.

use serde::{Deserialize, Serialize};

pub use crate::scheduler::executor::Shutdown;

/// The state of a task's cell, which decides who queues the task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Cell {
    /// The task waits. The next wake-up must queue it.
    Parked,
    /// The task is queued, or the worker that polls it will queue it.
    Woken,
    /// A worker has begun a poll, and no wake-up has come since.
    Running,
}

/// The progress of a task's future.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Stage {
    /// Not spawned yet.
    Unspawned,
    /// Spawned, and its first poll has not returned.
    New,
    /// Has returned `Pending`, and is in the registry, where a shutdown finds it.
    Registered,
    /// Finished or dropped.
    Ended,
}

/// A future and its cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Task {
    /// The state of the cell.
    pub cell: Cell,
    /// The progress of the future.
    pub stage: Stage,
    /// Whether the shutdown has found the task in the registry, and has yet to wake it.
    pub is_unswept: bool,
    /// Ghost state: whether the task was spawned or woken since its latest poll began.
    pub needs_poll: bool,
}

/// A worker's program counter. A number names a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Pc {
    /// Searches for its first task since it was idle.
    Roused,
    /// Searches for its next task.
    Searching,
    /// Has taken the task from a queue.
    Holding(u8),
    /// Has marked the task as running, and is about to check for a shutdown.
    Checking(u8),
    /// Polls the task, for arbitrarily long.
    Polling(u8),
    /// Has registered the task after its first poll, and is about to park it.
    Parking(u8),
    /// Is idle, and checks the run queues after each nap.
    Watching,
    /// Is idle until a notification.
    Sleeping,
    /// Has exited.
    Exited,
}

/// A worker and its run queue.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Worker {
    /// The program counter.
    pub pc: Pc,
    /// The tasks that the worker must put into its run queue before any other step.
    pub hand: Vec<u8>,
    /// The task that the worker has woken last.
    pub slot: Option<u8>,
    /// The woken tasks behind the slot, oldest first.
    pub queue: Vec<u8>,
    /// Whether the run queue is in use, so that an idle worker must watch it.
    pub is_active: bool,
}

/// The state of an executor.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct State {
    /// The tasks, in the order in which they are spawned.
    pub tasks: Vec<Task>,
    /// The workers.
    pub workers: Vec<Worker>,
    /// The tasks in the injector and the deques, sorted. Any worker may take any of them.
    pub shared: Vec<u8>,
    /// Whether a notification is on its way to an idle worker.
    pub is_notified: bool,
    /// The kind of the shutdown, once it has begun.
    pub shutdown: Shutdown,
}

/// An end of a run queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum End {
    /// The newest task.
    Slot,
    /// The oldest task.
    Queue,
}

/// A step of a client or a worker. The first number of a worker's step names that worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Action {
    /// A client spawns a task.
    Spawn(u8),
    /// A client wakes a task.
    Signal(u8),
    /// A client begins a shutdown.
    Close(Shutdown),
    /// The shutdown wakes a registered task.
    Sweep(u8),
    /// A worker takes a task from the shared queues.
    Find(u8, u8),
    /// A worker takes a task from its own run queue.
    Take(u8, End),
    /// A worker takes the older half of another worker's queue.
    Steal(u8, u8),
    /// A worker moves all tasks of another worker's run queue to the shared queues.
    Rescue(u8, u8),
    /// A worker marks its task as running.
    Begin(u8),
    /// A worker calls its task's `poll`.
    Poll(u8),
    /// The task that a worker polls wakes a task, perhaps itself.
    Wake(u8, u8),
    /// A worker puts the tasks in its hand into its run queue.
    Put(u8),
    /// A first poll returns `Pending`, and the worker registers the task.
    Register(u8),
    /// A worker parks its task after `Pending`, unless the task was woken meanwhile.
    Park(u8),
    /// A poll returns `Ready` or panics, and the worker drops the future.
    Finish(u8),
    /// A worker drops its task's future because of the shutdown.
    Cancel(u8),
    /// A worker becomes the watcher.
    Watch(u8),
    /// The watcher moves the task in a worker's slot to that worker's queue.
    Displace(u8, u8),
    /// The watcher deactivates a worker's empty run queue.
    Deactivate(u8, u8),
    /// A worker goes to sleep.
    Sleep(u8),
    /// An idle worker resumes its search, after a notification or spuriously.
    Rouse(u8),
    /// A worker ends the shutdown, and all workers exit.
    Exit(u8),
}

impl Action {
    /// Returns the worker that takes the step, or `None` for a step of a client.
    pub fn worker(self) -> Option<u8> {
        use Action::*;
        match self {
            Spawn(_) | Signal(_) | Close(_) | Sweep(_) => None,
            Find(w, _) | Take(w, _) | Steal(w, _) | Rescue(w, _) | Wake(w, _) => Some(w),
            Begin(w) | Poll(w) | Put(w) | Register(w) | Park(w) | Finish(w) | Cancel(w) => Some(w),
            Watch(w) | Displace(w, _) | Deactivate(w, _) | Sleep(w) | Rouse(w) | Exit(w) => Some(w),
        }
    }
}

impl Pc {
    /// Returns the task that the worker has taken, if any.
    pub fn task(self) -> Option<u8> {
        match self {
            Self::Holding(t) | Self::Checking(t) | Self::Polling(t) | Self::Parking(t) => Some(t),
            _ => None,
        }
    }
}

impl Worker {
    /// Returns whether the run queue holds no task.
    pub fn is_empty(&self) -> bool {
        self.slot.is_none() && self.queue.is_empty()
    }
}

impl State {
    /// Returns a task. Panics if there is no such task.
    pub fn task(&mut self, task: u8) -> &mut Task {
        &mut self.tasks[usize::from(task)]
    }

    /// Returns a worker. Panics if there is no such worker.
    pub fn worker(&mut self, worker: u8) -> &mut Worker {
        &mut self.workers[usize::from(worker)]
    }

    /// Returns the number of workers whose program counter is `pc`.
    pub fn count(&self, pc: Pc) -> usize {
        self.workers.iter().filter(|worker| worker.pc == pc).count()
    }

    /// Returns whether a queue or a worker has `task`.
    pub fn has_job(&self, task: u8) -> bool {
        self.shared.contains(&task)
            || self.workers.iter().any(|it| {
                let mut jobs = it.hand.iter().chain(&it.slot).chain(&it.queue);
                it.pc.task() == Some(task) || jobs.any(|job| *job == task)
            })
    }

    /// Returns whether a task is spawned and has not ended.
    pub fn has_futures(&self) -> bool {
        self.tasks.iter().any(|task| matches!(task.stage, Stage::New | Stage::Registered))
    }
}
