//! Many tasks with stealing, panics and shutdowns: none is lost, none is run twice.
//!
//! `cargo run --release --example many_tasks -- 10000000` runs at least so many, on two
//! threads. The test of this file runs 200,000.

use std::num::NonZero;
use std::panic::resume_unwind;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use bisim::scheduler::{Executor, Handle, JoinError, Shutdown};

fn main() -> ExitCode {
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    let tasks = match &arguments[..] {
        [tasks] => tasks.to_str().and_then(|tasks| tasks.parse::<NonZero<u64>>().ok()),
        _ => None,
    };
    let Some(tasks) = tasks else {
        eprintln!("many_tasks takes one argument: the number of tasks, 1 or more");
        return ExitCode::FAILURE;
    };
    println!("{} tasks: none was lost, none was run twice", rounds(tasks.get()));
    ExitCode::SUCCESS
}

/// Runs at least so many tasks, in rounds that end in different ways. Returns how many there were.
fn rounds(tasks: u64) -> u64 {
    const ROUND: u64 = 10_000;
    let (mut number, mut spawned) = (0, 0);
    while spawned < tasks {
        let how = if number % 2 == 0 { Shutdown::Drain } else { Shutdown::Cancel };
        let after = match number % 3 {
            0 => ROUND,
            1 => ROUND / 2,
            _ => 0,
        };
        spawned += round(Executor::new(2), ROUND, how, after);
        number += 1;
    }
    spawned
}

/// The outcomes of the tasks.
#[derive(Default)]
struct Tally {
    spawned: AtomicU64,
    begun: AtomicU64,
    refused: AtomicU64,
    /// The closures that were dropped, having run or not.
    dropped: AtomicU64,
}

/// Lives as long as the closure of its task.
struct Witness(Arc<Tally>);

impl Drop for Witness {
    fn drop(&mut self) {
        self.0.dropped.fetch_add(1, Relaxed);
    }
}

/// Spawns a task with its number of descendants. A task that has any waits for half of them.
fn grow(executor: &Arc<Executor>, tally: &Arc<Tally>, size: u64) -> Option<Handle<u64>> {
    let (theirs, witness) = (Arc::clone(executor), Witness(Arc::clone(tally)));
    tally.spawned.fetch_add(1, Relaxed);
    let spawned = executor.spawn(move || {
        let tally = &witness.0;
        tally.begun.fetch_add(1, Relaxed);
        let rest = size - 1;
        let left = (rest > 1).then(|| grow(&theirs, tally, rest / 2)).flatten();
        let right = (rest > 0).then(|| grow(&theirs, tally, rest - rest / 2)).flatten();
        if size.is_multiple_of(7) {
            resume_unwind(Box::new(size));
        }
        // One is waited for; the other goes its own way.
        drop(right);
        left.map_or(0, |left| left.join().unwrap_or(0)) + 1
    });
    if spawned.is_err() {
        tally.refused.fetch_add(1, Relaxed);
    }
    spawned.ok()
}

/// Runs so many tasks on an executor, or less if it is ended after a part of them. Returns how many
/// there were.
fn round(executor: Executor, tasks: u64, how: Shutdown, after: u64) -> u64 {
    let (executor, tally) = (Arc::new(executor), Arc::new(Tally::default()));
    let roots: Vec<_> = (0..8).map(|_| grow(&executor, &tally, tasks / 8)).collect();
    while tally.begun.load(Relaxed) < after {
        std::thread::yield_now();
    }
    executor.shutdown(how);
    let cancelled = roots.into_iter().flatten().filter_map(|root| root.join().err());
    let cancelled = cancelled.filter(|error| matches!(error, JoinError::Cancelled)).count() as u64;
    drop(executor);
    let figure = |figure: &AtomicU64| figure.load(Relaxed);
    let (spawned, begun) = (figure(&tally.spawned), figure(&tally.begun));
    let refused = figure(&tally.refused);
    assert_eq!(figure(&tally.dropped), spawned, "each closure is dropped once");
    assert!(begun + refused + cancelled <= spawned, "no task is run twice");
    if how == Shutdown::Drain {
        assert_eq!(begun + refused, spawned, "each task that was accepted has run");
    }
    if after == tasks / 8 * 8 {
        assert_eq!((begun, refused), (after, 0), "the tree is complete");
    }
    spawned
}

#[cfg(test)]
mod tests {
    #[test]
    fn none_is_lost_and_none_is_run_twice() {
        assert!(super::rounds(200_000) >= 200_000);
    }
}
