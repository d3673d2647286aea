//! A pool of threads that run tasks from one queue.
//!
//! Pass closures to [`ThreadPool::submit`]. The workers take them in order, and run each one once.
//! A task that panics does not end its worker. Dropping the pool waits for all submitted tasks.
//!
//! This file needs only the standard library. It leaves out results, cancellation and a bound on
//! the queue. Tasks that wait for later tasks can deadlock the pool, and a task must not drop its
//! own pool. The full version is `bisim::scheduler::TaskQueue`.

use std::collections::VecDeque;
use std::panic::{self, AssertUnwindSafe};
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::thread::{self, JoinHandle};

type Task = Box<dyn FnOnce() + Send>;

/// A fixed number of worker threads, and their queue.
pub struct ThreadPool {
    shared: Arc<Shared>,
    workers: Vec<JoinHandle<()>>,
}

#[derive(Default)]
struct Shared {
    queue: Mutex<Queue>,
    /// Wakes idle workers after a change of the queue.
    changed: Condvar,
}

#[derive(Default)]
struct Queue {
    /// The tasks that no worker has taken, oldest first.
    tasks: VecDeque<Task>,
    /// True once no more tasks can arrive.
    is_closed: bool,
}

impl ThreadPool {
    /// Starts `workers` threads. Panics if `workers` is 0, or if a thread cannot be started.
    pub fn new(workers: usize) -> Self {
        assert!(workers > 0, "a thread pool needs at least one worker");
        let mut pool = Self { shared: Arc::default(), workers: Vec::new() };
        for _ in 0..workers {
            let shared = Arc::clone(&pool.shared);
            pool.workers.push(thread::spawn(move || shared.work()));
        }
        pool
    }

    /// Adds a task to the queue, and returns without waiting for it.
    pub fn submit(&self, task: impl FnOnce() + Send + 'static) {
        self.shared.lock().tasks.push_back(Box::new(task));
        self.shared.changed.notify_one();
    }
}

impl Drop for ThreadPool {
    /// Closes the queue, and waits until the workers have emptied it.
    fn drop(&mut self) {
        self.shared.lock().is_closed = true;
        self.shared.changed.notify_all();
        for worker in self.workers.drain(..) {
            worker.join().expect("a worker catches the panics of its tasks");
        }
    }
}

impl Shared {
    /// Runs tasks until the queue is closed and empty. No task runs while its worker has the lock.
    fn work(&self) {
        while let Some(task) = self.next_task() {
            // The panic hook has already reported a panic, so the worker just continues.
            let mut result = panic::catch_unwind(AssertUnwindSafe(task));
            // Dropping the payload of a panic can panic again.
            while let Err(payload) = result {
                result = panic::catch_unwind(AssertUnwindSafe(|| drop(payload)));
            }
        }
    }

    /// Waits for a task, and removes it from the queue. Returns `None` if no task will come.
    fn next_task(&self) -> Option<Task> {
        let mut queue = self.lock();
        // A wake-up may be spurious, or another worker may take the task first. So test again.
        while queue.tasks.is_empty() && !queue.is_closed {
            queue = self.changed.wait(queue).expect("no thread panics under the lock");
        }
        queue.tasks.pop_front()
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().expect("no thread panics under the lock")
    }
}

/// An example: two workers run four tasks, although the first one panics.
pub fn main() {
    let pool = ThreadPool::new(2);
    pool.submit(|| panic!("this task fails on purpose"));
    for number in 1..=3 {
        pool.submit(move || println!("{number} squared is {}", number * number));
    }
    drop(pool); // Waits for all four.
}
