//! The executor under load, beside rayon and tokio, with two workers each.
//!
//! An operation is one task with 5 µs of work. [`bisim_benches::load`] explains the tables and the
//! arguments.
//!
//! - *Batches*: a thread that is no worker starts 32 tasks, and waits for them. The wait is the
//!   duration of a batch. Our `scope` spawns the tasks from that thread, and rayon's from a worker.
//! - *Empty tasks*: the same with 1,000 tasks that do no work, so only the pool's own cost counts.
//! - *Empty tasks from a worker*: the same, but each pool spawns the tasks from a worker.
//! - *Fork-join*: nested joins split a job into 256 tasks. The wait is the duration of a job. tokio
//!   has no such call.
//! - *Mostly idle workers*: a thread sleeps for 200 µs before it spawns each task. The wait lasts
//!   from then until the task begins.
//! - *Steady stream*: the same, but the thread works for 10 µs instead of sleeping.

use std::hint::black_box;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use bisim::scheduler::{Deque, Executor};
use bisim_benches::load::{Figures, Subject, compare, run_each, work};
use tokio::runtime::Runtime;
use tokio::task::JoinSet;

const WORKERS: usize = 2;
/// The microseconds that a task works.
const WORK: u64 = 5;

/// A pool of worker threads.
trait Pool: Sync {
    fn start() -> Self;

    /// Spawns a task, and does not wait for it.
    fn detach(&self, task: impl FnOnce() + Send + 'static);

    /// Spawns `task` this number of times, and waits for all of them.
    fn batch(&self, tasks: u64, task: fn());
}

/// A pool with a fork-join call.
trait Fork: Pool {
    /// Runs `job` on a worker, and waits for it.
    fn on_worker(&self, job: impl FnOnce() + Send);

    /// Runs `task` 2^`depth` times, as the leaves of nested joins.
    fn tree(&self, depth: u32, task: fn());
}

impl Pool for Executor {
    fn start() -> Self {
        Self::new(WORKERS)
    }

    fn detach(&self, task: impl FnOnce() + Send + 'static) {
        assert!(self.spawn(task).is_ok(), "the executor runs");
    }

    fn batch(&self, tasks: u64, task: fn()) {
        self.scope(|scope| (0..tasks).for_each(|_| scope.spawn(task)));
    }
}

impl Fork for Executor {
    fn on_worker(&self, job: impl FnOnce() + Send) {
        self.run(job);
    }

    fn tree(&self, depth: u32, task: fn()) {
        fn split(executor: &Executor, depth: u32, task: fn()) {
            let Some(depth) = depth.checked_sub(1) else { return task() };
            executor.join(|| split(executor, depth, task), || split(executor, depth, task));
        }
        self.run(|| split(self, depth, task));
    }
}

impl Pool for rayon::ThreadPool {
    fn start() -> Self {
        rayon::ThreadPoolBuilder::new().num_threads(WORKERS).build().expect("the workers start")
    }

    fn detach(&self, task: impl FnOnce() + Send + 'static) {
        self.spawn(task);
    }

    fn batch(&self, tasks: u64, task: fn()) {
        // `in_place_scope` would spawn from this thread, which is slower.
        self.scope(|scope| (0..tasks).for_each(|_| scope.spawn(move |_| task())));
    }
}

impl Fork for rayon::ThreadPool {
    fn on_worker(&self, job: impl FnOnce() + Send) {
        self.install(job);
    }

    fn tree(&self, depth: u32, task: fn()) {
        fn split(depth: u32, task: fn()) {
            let Some(depth) = depth.checked_sub(1) else { return task() };
            rayon::join(|| split(depth, task), || split(depth, task));
        }
        self.install(|| split(depth, task));
    }
}

impl Pool for Runtime {
    fn start() -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(WORKERS).build();
        runtime.expect("the workers start")
    }

    fn detach(&self, task: impl FnOnce() + Send + 'static) {
        self.spawn(async { task() });
    }

    fn batch(&self, tasks: u64, task: fn()) {
        self.block_on(async {
            (0..tasks).map(|_| async move { task() }).collect::<JoinSet<()>>().join_all().await;
        });
    }
}

/// Runs `job` again and again from a thread that is no worker. Each job has `tasks` tasks.
fn jobs<P: Pool>(tasks: u64, job: fn(&P)) -> Figures {
    let pool = P::start();
    run_each(1, |_, meter| {
        while meter.runs() {
            meter.time(|| job(&pool));
            meter.count(tasks);
        }
    })
}

/// Spawns single tasks from a thread that is no worker, which calls `pause` before each.
fn stream<P: Pool>(pause: fn()) -> Figures {
    let pool = P::start();
    run_each(1, |_, meter| {
        // Nothing receives before the end of the round, so a report wakes no thread.
        let (report, waits) = mpsc::channel();
        while meter.runs() {
            pause();
            let (report, spawned) = (report.clone(), Instant::now());
            pool.detach(move || {
                report.send(spawned.elapsed()).expect("the receiver outlives the tasks");
                work(WORK);
            });
            meter.count(1);
        }
        drop(report);
        waits.into_iter().for_each(|wait| meter.waited(wait));
    })
}

fn cases<P: Pool>(name: &'static str) -> Subject {
    Subject::new(name)
        .load("batches", || jobs::<P>(32, |pool| pool.batch(32, || work(WORK))))
        .load("empty tasks", || jobs::<P>(1_000, |pool| pool.batch(1_000, || ())))
        .load("mostly idle workers", || stream::<P>(|| thread::sleep(Duration::from_micros(200))))
        .load("steady stream", || stream::<P>(|| work(10)))
        .overhead("a batch of 10000 empty tasks", |bencher| {
            let pool = P::start();
            bencher.iter(|| pool.batch(10_000, || ()));
        })
}

fn forking<P: Fork>(name: &'static str) -> Subject {
    cases::<P>(name)
        .load("empty tasks from a worker", || {
            jobs::<P>(1_000, |pool| pool.on_worker(|| pool.batch(1_000, || ())))
        })
        .load("fork-join", || jobs::<P>(256, |pool| pool.tree(8, || work(WORK))))
        .overhead("a tree of 131072 empty tasks", |bencher| {
            let pool = P::start();
            bencher.iter(|| pool.tree(17, || ()));
        })
}

fn main() {
    const PUSH_AND_TAKE: &str = "push and take";
    let pools = [
        forking::<Executor>("bisim"),
        forking::<rayon::ThreadPool>("rayon"),
        cases::<Runtime>("tokio"),
    ];

    let ours = Subject::new("bisim").overhead(PUSH_AND_TAKE, |bencher| {
        let deque = Deque::<Option<&'static u64>>::new(256);
        bencher.iter(|| {
            deque.push(black_box(Some(&1)));
            deque.take()
        })
    });
    let crossbeam = Subject::new("crossbeam").overhead(PUSH_AND_TAKE, |bencher| {
        let deque = crossbeam_deque::Worker::<&'static u64>::new_lifo();
        bencher.iter(|| {
            deque.push(black_box(&1));
            deque.pop()
        })
    });
    compare(&[("Executor", &pools), ("Deque", &[ours, crossbeam])]);
}
