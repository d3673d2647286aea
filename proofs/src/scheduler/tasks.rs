//! A system under test for both thread pools of the library: the task queue and the executor.
//!
//! Clients submit tasks and join them, and one more thread shuts the pool down at any time. A task
//! tells the observer when it begins and when it ends.

use std::collections::BTreeMap;
use std::panic::resume_unwind;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bisim_models::common::SmallSet;
use bisim_shuttle::lock::Semaphore;
use bisim_shuttle::scheduler::{
    Executor, Handle, JoinError, Shutdown, SubmitError, Submitted, TaskQueue,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::threads::{
    Algorithm, Noted, Observed, Runtime as _, ScenarioOf, Setup, Shuttle, Step, System, Tell,
};

/// The configuration of a scenario's thread pool.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Pool {
    /// The number of worker threads.
    pub workers: u8,
    /// The capacity of the task queue, or 0 for a pool whose queue is unbounded.
    pub capacity: u8,
    /// Whether the shutdown cancels the tasks that have not started, instead of running them.
    pub cancels: bool,
}

impl Setup for Pool {
    fn describe(&self) -> String {
        let how = if self.cancels { "cancels" } else { "drains" };
        let capacity = (self.capacity > 0).then(|| format!("capacity {}, ", self.capacity));
        format!("{} workers, {}a shutdown that {how}", self.workers, capacity.unwrap_or_default())
    }
}

/// The number of a task that shuts its own pool down.
pub(super) const SHUTS_DOWN: u8 = 100;
/// The number of a task that blocks its worker until another task has begun.
pub(super) const BLOCKS: u8 = 101;

/// A call that a client makes on a thread pool. Tasks have numbers, and two are special: task 100
/// shuts its own pool down, and task 101 blocks until another task has started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Call {
    /// Submits a task.
    Submit {
        /// The number of the task.
        task: u8,
        /// The numbers of the tasks that this task waits for before it does its own work.
        joins: SmallSet,
        /// Whether the task panics.
        panics: bool,
    },
    /// Waits for the outcome of a task.
    Join {
        /// The number of the task.
        task: u8,
    },
    /// Shuts the pool down.
    ShutDown,
}

/// The result of a client's call on a thread pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Outcome {
    /// The result of a submission: `true` if the pool accepted the task.
    Submitted(bool),
    /// The outcome of a joined task, or `None` if this client does not have its handle.
    Joined(Option<Joined>),
    /// The pool is shut down.
    ShutDown,
}

/// The outcome of a task, as its handle reports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Joined {
    /// The task completed its work.
    Done,
    /// The task skipped its work, because a task that it depends on produced no result.
    GivenUp,
    /// The task panicked.
    Panicked,
    /// The task was cancelled before it started.
    Cancelled,
}

/// An observed step of a thread pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum TaskStep {
    /// A step of the task queue's channel, or of the channel that carries a task's outcome.
    Channel(Noted),
    /// A worker begins the work of a task.
    Begins {
        /// The number of the task.
        task: u8,
    },
    /// A worker finishes the work of its current task.
    Ends {
        /// Whether the task panics.
        panics: bool,
    },
}

impl Step for TaskStep {
    fn of(observed: Observed) -> Option<Self> {
        Noted::of(observed).map(Self::Channel)
    }

    fn title(&self) -> Value {
        match self {
            Self::Channel(noted) => noted.title(),
            step => json!(step),
        }
    }

    fn shown(&self) -> Vec<(String, Value)> {
        match self {
            Self::Channel(noted) => noted.shown(),
            _ => Vec::new(),
        }
    }
}

/// The names of the threads: the clients, the one that shuts the pool down, and the workers.
pub(super) fn lanes<C: Clone>(scenario: &crate::threads::Scenario<C, Pool>) -> Vec<String> {
    let clients = (0..scenario.threads() - 1).map(|client| format!("client {client}"));
    let workers = (0..scenario.setup.workers).map(|worker| format!("worker {worker}"));
    clients.chain(["shutdown".to_owned()]).chain(workers).collect()
}

/// Returns the calls of all threads. The last thread shuts the pool down at any time. If `is_late`,
/// the first client does so after its other calls, so that no shutdown hides a lost wake-up.
pub(super) fn with_shutdown(mut clients: Vec<Vec<Call>>, is_late: bool) -> Vec<Vec<Call>> {
    let thread = if is_late { 0 } else { clients.len() };
    clients.push(Vec::new());
    clients[thread].push(Call::ShutDown);
    clients
}

/// The closure of a task. It returns `false` if it skipped its work because a dependency failed.
pub(super) type Work = Box<dyn FnOnce() -> bool + Send>;

/// A thread pool under test: one of the library's implementations, or a mutant.
pub trait Runs: Send + Sync + 'static {
    /// The handle of a task.
    type Handle: Send + 'static;

    /// Starts a pool with the configuration `pool`.
    fn start(pool: &Pool) -> Self;

    /// Submits a task and returns its handle, or `None` if the pool rejects it.
    fn submit(&self, work: Work) -> Option<Self::Handle>;

    /// Submits a task like `submit`, but first tries the pool's non-blocking call, if it has one.
    fn offer(&self, work: Work) -> Option<Self::Handle> {
        self.submit(work)
    }

    /// Waits for a task. Returns whether it did its work, or an error after a panic or a cancel.
    fn join(handle: Self::Handle) -> Result<bool, JoinError>;

    /// Shuts the pool down.
    fn shut_down(&self, how: Shutdown);
}

impl Runs for TaskQueue {
    type Handle = Submitted<bool>;

    fn start(pool: &Pool) -> Self {
        Self::new(pool.workers.into(), pool.capacity.into())
    }

    fn submit(&self, work: Work) -> Option<Self::Handle> {
        self.submit(work).ok()
    }

    fn offer(&self, work: Work) -> Option<Self::Handle> {
        match self.try_submit(work) {
            Err(full @ SubmitError::Full(_)) => self.submit(full.into_inner()).ok(),
            result => result.ok(),
        }
    }

    fn join(handle: Self::Handle) -> Result<bool, JoinError> {
        handle.join()
    }

    fn shut_down(&self, how: Shutdown) {
        self.shutdown(how);
    }
}

impl Runs for Executor {
    type Handle = Handle<bool>;

    fn start(pool: &Pool) -> Self {
        Self::new(pool.workers.into())
    }

    fn submit(&self, work: Work) -> Option<Self::Handle> {
        self.spawn(work).ok()
    }

    fn join(handle: Self::Handle) -> Result<bool, JoinError> {
        handle.join()
    }

    fn shut_down(&self, how: Shutdown) {
        self.shutdown(how);
    }
}

/// A system under test that holds the thread pool `P` and the handles of its tasks.
pub struct Tasks<P: Runs> {
    pool: Arc<P>,
    how: Shutdown,
    /// The semaphore that the task `BLOCKS` waits on. Every other task releases it when it begins.
    begun: Arc<Semaphore>,
    handles: Mutex<BTreeMap<u8, P::Handle>>,
    tell: Arc<dyn Fn(usize, TaskStep) + Send + Sync>,
}

impl<P: Runs> Tasks<P> {
    /// Locks the handles. The std mutex is never contended, so shuttle need not model it.
    fn handles(&self) -> MutexGuard<'_, BTreeMap<u8, P::Handle>> {
        self.handles.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the closure of `task`, which first waits for the tasks in `joins`.
    fn work(&self, task: u8, joins: SmallSet, panics: bool) -> Work {
        let joined: Vec<_> = {
            let mut handles = self.handles();
            joins.iter().filter_map(|joined| handles.remove(&(joined as u8))).collect()
        };
        let (tell, begun, how) = (Arc::clone(&self.tell), Arc::clone(&self.begun), self.how);
        let own_pool = (task == SHUTS_DOWN).then(|| Arc::clone(&self.pool));
        Box::new(move || {
            let results: Vec<_> = joined.into_iter().map(P::join).collect();
            if !results.iter().all(|result| matches!(result, Ok(true))) {
                return false;
            }
            let worker = Shuttle::thread().expect("the threads of a pool are numbered");
            tell(worker, TaskStep::Begins { task });
            match task {
                BLOCKS => begun.acquire(),
                _ => begun.release(),
            }
            own_pool.inspect(|pool| pool.shut_down(how));
            // Let other threads run while this task is in progress.
            shuttle::thread::yield_now();
            tell(worker, TaskStep::Ends { panics });
            if panics {
                resume_unwind(Box::new("the task panics"));
            }
            true
        })
    }
}

impl<A, P> System<A> for Tasks<P>
where
    A: Algorithm<Setup = Pool, Call = Call, Outcome = Outcome, Step = TaskStep>,
    P: Runs,
{
    type Runtime = Shuttle;

    fn new(scenario: &ScenarioOf<A>, tell: &Tell<A>) -> Self {
        let how = if scenario.setup.cancels { Shutdown::Cancel } else { Shutdown::Drain };
        let (pool, begun) = (Arc::new(P::start(&scenario.setup)), Arc::new(Semaphore::new(0)));
        Self { pool, how, begun, handles: Mutex::default(), tell: Arc::clone(tell) }
    }

    fn call(&self, _thread: usize, call: Call) -> Outcome {
        match call {
            Call::Submit { task, joins, panics } => {
                let submit = if task % 2 == 0 { P::submit } else { P::offer };
                let handle = submit(&self.pool, self.work(task, joins, panics));
                let accepted = handle.is_some();
                self.handles().extend(handle.map(|handle| (task, handle)));
                Outcome::Submitted(accepted)
            }
            Call::Join { task } => {
                let handle = self.handles().remove(&task);
                Outcome::Joined(handle.map(|handle| match P::join(handle) {
                    Ok(true) => Joined::Done,
                    Ok(false) => Joined::GivenUp,
                    Err(JoinError::Panicked(_)) => Joined::Panicked,
                    Err(JoinError::Cancelled) => Joined::Cancelled,
                }))
            }
            Call::ShutDown => {
                self.pool.shut_down(self.how);
                Outcome::ShutDown
            }
        }
    }

    fn end(self, _results: &[(Call, Outcome)]) -> Result<(), String> {
        Ok(())
    }
}
