//! The mapping from the one-file thread pool to the model `task-queue`.
//!
//! | the check observes | the model's action |
//! |---|---|
//! | the first unlock in a call of `submit` | `Submit` |
//! | a task begins | `Take`, which must yield the same task |
//! | a task returns, or panics | `Finish`, or `Panic` |
//! | the first unlock while the pool is dropped | `Close` |
//! | a worker's thread ends | `End` |
//!
//! No other thread runs between a worker's unlock and the start of its task, or its end. So these
//! events come in the order of the critical sections.

use bisim_models::common::{Params, Preset, Spec};
use bisim_models::scheduler::task_queue::{Action, Executor, TaskQueue};

use super::{MAX_TASKS, Task};
use crate::lockstep::Lockstep;
use crate::run::{fail, record};
use crate::step::Step;

const HAND_OVER: &str = "Hand each task to one thread";
pub(super) const NO_IDLING: &str = "Leave no task waiting while a thread is idle";
const PANIC: &str = "Report a panic as an outcome";
pub(super) const CLOSE: &str = "Close the queue, then empty it";

/// The actions that the model must take in some run.
pub(super) const ACTIONS: &[&str] = &["Submit", "Take", "Finish", "Panic", "Close", "End"];

/// The model's executor `e` is thread `e + 1`.
pub(super) struct Mapping {
    lockstep: Lockstep<TaskQueue>,
    /// The action that the next unlock of thread 0 stands for.
    pending: Option<Action>,
    /// True for each executor whose latest task has panicked.
    has_caught: [bool; 2],
}

impl Mapping {
    pub(super) fn new(workers: u8) -> Self {
        let params = Params::preset(TaskQueue::PARAMETERS, Preset::Quick)
            .with("executors", workers.into())
            .with("tasks", MAX_TASKS as u32)
            .with("capacity", MAX_TASKS as u32);
        let model = TaskQueue::new(&params).expect("the parameters are in their ranges");
        Self { lockstep: Lockstep::new(model), pending: None, has_caught: [false; 2] }
    }

    /// Notes that thread 0 calls `submit`, or drops the pool.
    pub(super) fn call(&mut self, action: Action) {
        self.pending = Some(action);
    }

    pub(super) fn submit_returns(&self) {
        if self.pending.is_some() {
            fail(HAND_OVER, "`submit` returns, but it has not locked the queue".to_owned());
        }
    }

    pub(super) fn drop_returns(&self) {
        if !self.lockstep.model.is_final(&self.lockstep.state) {
            fail(CLOSE, "the model expects every worker to have ended by now".to_owned());
        }
    }

    pub(super) fn step(&mut self, thread: u8, step: Step) {
        match step {
            Step::Unlock if thread == 0 => match self.pending.take() {
                Some(Action::Submit) => {
                    record(format!("thread 0 queues task {}", self.lockstep.state.submitted));
                    self.lockstep.take(&Action::Submit, HAND_OVER);
                }
                Some(close) => {
                    record("thread 0 closes the queue".to_owned());
                    self.lockstep.take(&close, CLOSE);
                }
                None => {}
            },
            Step::Unlock => {}
            Step::Exit { has_panicked } => {
                record(format!("thread {thread} {step}"));
                let executor = self.executor(thread);
                if has_panicked {
                    fail(PANIC, "the model expects the worker to continue".to_owned());
                }
                let has_caught = self.has_caught[usize::from(executor)];
                let rule = if has_caught { PANIC } else { CLOSE };
                if self.lockstep.try_take(&Action::End(executor), rule).is_err() {
                    fail(rule, "a worker may end only if the queue is closed and empty".to_owned());
                }
            }
            _ => record(format!("thread {thread} {step}")),
        }
    }

    pub(super) fn begin(&mut self, thread: u8, task: u8) {
        let executor = self.executor(thread);
        self.lockstep.take(&Action::Take(executor), HAND_OVER);
        if let Executor::Running(oldest) = self.lockstep.state.executors[usize::from(executor)]
            && oldest != task
        {
            fail(HAND_OVER, format!("the model takes the oldest task, which is task {oldest}"));
        }
    }

    pub(super) fn finish(&mut self, thread: u8, task: Task) {
        let executor = self.executor(thread);
        self.has_caught[usize::from(executor)] = task == Task::Panics;
        if task == Task::Panics {
            self.lockstep.take(&Action::Panic(executor), PANIC);
        } else {
            self.lockstep.take(&Action::Finish(executor), HAND_OVER);
        }
    }

    fn executor(&self, thread: u8) -> u8 {
        if !(1..=self.lockstep.state.executors.len()).contains(&thread.into()) {
            fail(HAND_OVER, format!("thread {thread} is not one of the workers"));
        }
        thread - 1
    }
}
