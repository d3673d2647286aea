//! Parallel execution of tasks, with results in task order.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::channel;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

/// Runs tasks on all cores. Returns their results in the order of the tasks, each as soon as it and
/// all before it are there. After an interrupt no task begins, and the results end with those of
/// the tasks that had begun.
///
/// Nothing waits for the threads: if the process ends early, they end with it.
///
/// # Panics
/// The iterator panics at the result of a task that has panicked.
pub(super) fn side_by_side<T: Send + 'static, R: Send + 'static>(
    tasks: Vec<T>,
    run: impl Fn(T) -> R + Send + Sync + 'static,
    interrupt: &Arc<AtomicBool>,
) -> impl Iterator<Item = R> {
    let with_sender = |task| {
        let (sender, result) = channel();
        ((task, sender), result)
    };
    let (tasks, results): (Vec<_>, Vec<_>) = tasks.into_iter().map(with_sender).unzip();
    let shared = Arc::new((Mutex::new(tasks.into_iter()), run));
    for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
        let (shared, interrupt) = (Arc::clone(&shared), Arc::clone(interrupt));
        thread::spawn(move || {
            let (tasks, run) = &*shared;
            while !interrupt.load(Ordering::Relaxed) {
                let next = tasks.lock().unwrap_or_else(PoisonError::into_inner).next();
                let Some((task, sender)) = next else { break };
                // The send fails only if the receiver is gone, when the process is about to exit.
                let _ = sender.send(catch_unwind(AssertUnwindSafe(|| run(task))));
            }
        });
    }
    let results = results.into_iter().map_while(|result| result.recv().ok());
    results.map(|result| result.unwrap_or_else(|panic| resume_unwind(panic)))
}
