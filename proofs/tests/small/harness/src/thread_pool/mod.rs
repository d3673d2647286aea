//! The checks of the one-file thread pool.
//!
//! Its properties are these: each task has run when the pool has been dropped, no task waits while
//! a worker is idle, a panic costs no worker, and a single worker runs the tasks in order.

mod mapping;

use std::panic;
use std::sync::Arc;

use bisim_models::scheduler::task_queue::Action;
use loom::sync::{Condvar, Mutex};
use proptest::sample::select;
use proptest::strategy::Strategy;

use crate::lockstep::{Follower, Unseen};
use crate::run::{reach, record, suspect, violate};
use crate::{Answer, Programs, Question, Sampling, explore, schedule, step};
use mapping::{ACTIONS, CLOSE, Mapping, NO_IDLING};

const CASES: u32 = 48;
const MAX_TASKS: usize = 3;
const A_PANIC: &str = "a task that panics";

/// A pool under test, as a function that submits a task. Dropping the function drops the pool.
pub type Subject = Box<dyn Fn(Box<dyn FnOnce() + Send>)>;

/// Answers a [`Question`] about the pool in a module that was compiled against the stand-in.
#[macro_export]
macro_rules! check_thread_pool {
    ($file:ident, $question:expr, $sampling:expr) => {{
        let new: fn(usize) -> $crate::thread_pool::Subject = |workers| {
            let pool = $file::ThreadPool::new(workers);
            Box::new(move |task| _ = pool.submit(task))
        };
        $crate::thread_pool::check(new, $question, $sampling)
    }};
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Setup {
    workers: u8,
    /// True if thread 0 waits for the tasks to begin before it drops the pool. Dropping the pool
    /// wakes every worker, which would hide a lost wake-up.
    waits: bool,
    spurious: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Task {
    Returns,
    Panics,
    /// Occupies its worker until thread 0 is about to drop the pool.
    Blocks,
}

/// Checks programs in which thread 0 starts one or two workers, submits tasks, and drops the pool.
pub fn check(new: fn(usize) -> Subject, question: Question, sampling: Sampling) -> Answer {
    let modes = [(false, false), (true, false), (true, true)];
    let setups = [1, 2]
        .into_iter()
        .flat_map(|workers| modes.map(|(waits, spurious)| Setup { workers, waits, spurious }));
    let programs = Programs {
        cases: CASES,
        setups: setups.collect(),
        calls: select(&[Task::Returns, Task::Panics, Task::Blocks][..]).boxed(),
        max_calls: MAX_TASKS,
        rule: (question == Question::Steps).then_some(NO_IDLING),
        goals: if question == Question::Steps { ACTIONS } else { &[A_PANIC] },
    };
    programs.check(sampling, move |&setup, tasks| {
        let tasks = tasks.to_vec();
        explore::explore(setup.spurious, move || run(new, question, setup, &tasks));
    })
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
