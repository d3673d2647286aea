//! The runs of the one-file thread pool.
//!
//! Its properties are these: each task has run when the pool has been dropped, no task waits while
//! a worker is idle, a panic costs no worker, and a single worker runs the tasks in order.

mod mapping;

use std::panic;
use std::sync::Arc;

use bisim_models::scheduler::task_queue::Action;
use loom::sync::{Condvar, Mutex};

use crate::lockstep::{Follower, Unseen};
use crate::run::{reach, record, suspect, violate};
use crate::{Question, explore, schedule, step};
pub use mapping::{ACTIONS, NO_IDLING};
use mapping::{CLOSE, Mapping};

/// The most tasks of a program.
pub const MAX_TASKS: usize = 3;
/// The situation that a sample must reach to test that workers survive.
pub const A_PANIC: &str = "a task that panics";

/// A pool under test, as a function that submits a task. Dropping the function drops the pool.
pub type Subject = Box<dyn Fn(Box<dyn FnOnce() + Send>)>;

/// Returns the constructor of the pool in a module that was compiled against the stand-in.
#[macro_export]
macro_rules! new_thread_pool {
    ($file:ident) => {{
        let new: fn(usize) -> $crate::thread_pool::Subject = |workers| {
            let pool = $file::ThreadPool::new(workers);
            Box::new(move |task| _ = pool.submit(task))
        };
        new
    }};
}

/// The part of a program that comes before its tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Setup {
    /// The number of workers: 1 or 2.
    pub workers: u8,
    /// True if thread 0 waits for the tasks to begin before it drops the pool. Dropping the pool
    /// wakes every worker, which would hide a lost wake-up.
    pub waits: bool,
    /// True if each thread's first wait on a condition variable returns spuriously.
    pub spurious: bool,
}

/// The behaviour of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Task {
    /// Returns at once.
    Returns,
    /// Panics at once.
    Panics,
    /// Occupies its worker until thread 0 is about to drop the pool.
    Blocks,
}

/// Explores a program under loom. Thread 0 starts the pool, submits the tasks, and drops the pool.
pub fn explore(new: fn(usize) -> Subject, question: Question, setup: Setup, tasks: &[Task]) {
    let tasks = tasks.to_vec();
    explore::explore(setup.spurious, move || run(new, question, setup, &tasks));
}

/// Runs one schedule of a program.
fn run(new: fn(usize) -> Subject, question: Question, setup: Setup, tasks: &[Task]) {
    let Setup { workers, waits, .. } = setup;
    suspect(NO_IDLING);
    let mapping = Follower::new(question, || Mapping::new(workers), Mapping::step);
    record(format!("thread 0 calls ThreadPool::new({workers})"));
    let submit = new(workers.into());

    // Thread 0 waits only for the last task that can begin, because the others begin before it.
    let mut blocking = (0..).zip(tasks).filter(|(_, task)| **task == Task::Blocks);
    let last_to_begin = match blocking.nth(usize::from(workers) - 1) {
        Some((number, _)) => Some(number),
        None => (tasks.len() as u8).checked_sub(1),
    };
    let awaited = last_to_begin.filter(|_| waits);
    let (has_begun, may_finish) = (Arc::new(Latch::default()), Arc::new(Latch::default()));

    let finished = Unseen::new(Vec::new());
    for (number, &task) in (0..).zip(tasks) {
        step::begin_work(format!("thread 0 calls submit with task {number}"));
        mapping.with(|it| it.call(Action::Submit));
        let (own, has_begun, may_finish) = (mapping.clone(), has_begun.clone(), may_finish.clone());
        let finished = finished.clone();
        submit(Box::new(move || {
            let thread = schedule::current();
            step::begin_work(format!("thread {thread} begins task {number}"));
            own.with(|it| it.begin(thread, number));
            if awaited == Some(number) {
                has_begun.open();
            }
            if task == Task::Blocks {
                record(format!("thread {thread} is busy with task {number} for a long time"));
                may_finish.wait();
            }
            let verb = if task == Task::Panics { "panics in" } else { "finishes" };
            record(format!("thread {thread} {verb} task {number}"));
            own.with(|it| it.finish(thread, task));
            finished.get().push(number);
            if task == Task::Panics {
                reach(A_PANIC);
                panic::resume_unwind(Box::new("the task panics on purpose"));
            }
        }));
        mapping.with(|it| it.submit_returns());
    }
    if let Some(number) = awaited {
        record(format!("thread 0 waits for task {number} to begin"));
        has_begun.wait();
    }
    if tasks.contains(&Task::Blocks) {
        may_finish.open();
    }

    suspect(CLOSE);
    step::begin_work("thread 0 begins to drop the pool".to_owned());
    mapping.with(|it| it.call(Action::Close));
    drop(submit);
    record("thread 0 has dropped the pool".to_owned());
    mapping.with(|it| it.drop_returns());
    check_finished(&finished.get(), tasks.len() as u8, workers);
}

/// Checks the numbers of the tasks that have finished, in the order in which they did.
fn check_finished(finished: &[u8], tasks: u8, workers: u8) {
    if let Some(number) = (0..tasks).find(|number| !finished.contains(number)) {
        violate(format!("task {number} has not run to its end, although the pool is gone"));
    }
    if workers == 1 && !finished.is_sorted() {
        violate(format!("the only worker has run the tasks in the order {finished:?}"));
    }
}

/// A flag that threads can wait for. It reports no steps.
#[derive(Default)]
struct Latch {
    is_open: Mutex<bool>,
    opened: Condvar,
}

impl Latch {
    fn open(&self) {
        *self.is_open.lock().expect("no thread panics under this lock") = true;
        self.opened.notify_all();
    }

    fn wait(&self) {
        let mut is_open = self.is_open.lock().expect("no thread panics under this lock");
        while !*is_open {
            is_open = self.opened.wait(is_open).expect("no thread panics under this lock");
        }
    }
}
