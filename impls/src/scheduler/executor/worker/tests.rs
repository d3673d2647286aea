//! A worker that moves jobs holds them in no queue for a moment. Another worker may search just
//! then, and fall asleep. Each test begins with such a sleeper, and checks that the move wakes it.

#![expect(clippy::unwrap_used, reason = "a test may panic")]

use std::sync::{Arc, mpsc};
use std::thread;

use super::{Host, JobRef, Latch, Pool, Worker};
use crate::scheduler::executor::job::StackJob;
use crate::sync::{self, watchdog};

/// The top-level task of the worker that moves the jobs.
const HOST: Host = Host::MIN;

/// The two places in which a worker sleeps.
#[derive(Clone, Copy)]
enum Sleeper {
    OutsideAnyTask,
    InsideTheHost,
}

/// Calls `move_jobs` with a worker and three jobs that never run, after the last search of the
/// `sleeper` has missed them. Panics if the sleeper does not wake.
fn assert_wakes(sleeper: Sleeper, move_jobs: impl FnOnce(&Worker, [JobRef; 3])) {
    let jobs = [(); 3].map(|()| StackJob::new(|| (), HOST));
    let (pool, mut deques) = Pool::new(2, sync::usual_stack());
    let (pool, (tasks, subtasks)) = (Arc::new(pool), deques.next().unwrap());
    let worker = Worker::new(Arc::clone(&pool), 0, tasks, subtasks);

    let (has_searched, last_search) = mpsc::channel();
    let sleeping = thread::spawn(move || {
        let finds_a_job = || {
            has_searched.send(()).unwrap();
            false
        };
        assert!(pool.sleepers.begin_work());
        match sleeper {
            Sleeper::OutsideAnyTask => {
                pool.sleepers.become_idle(false, || false, |_| finds_a_job())
            }
            Sleeper::InsideTheHost => pool.sleepers.sleep_until(&Latch::new(), HOST, finds_a_job),
        }
    });
    last_search.recv().unwrap();

    // SAFETY: the jobs outlive the worker, and the sleeper never reads a queue.
    move_jobs(&worker, jobs.each_ref().map(|job| unsafe { job.job_ref() }));
    watchdog::until(|| sleeping.is_finished());
    sleeping.join().unwrap();
}

#[test]
fn lifting_out_a_subtask_wakes_a_sleeper_for_those_above_it() {
    for sleeper in [Sleeper::OutsideAnyTask, Sleeper::InsideTheHost] {
        assert_wakes(sleeper, |worker, jobs| {
            jobs.into_iter().for_each(|job| worker.subtasks.push(job));
            let is_oldest = |_: &JobRef| worker.pool.subtasks.is_empty();
            assert!(worker.lift_out(is_oldest));
            assert!(worker.pool.has_jobs());
        });
    }
}

#[test]
fn taking_a_batch_from_the_injector_wakes_a_sleeper() {
    assert_wakes(Sleeper::OutsideAnyTask, |worker, jobs| {
        for job in jobs {
            assert!(worker.pool.tasks.injector.push(job).is_ok());
        }
        assert!(worker.find_task().is_some());
        assert!(worker.tasks.take().is_some(), "a batch has moved to the deque");
    });
}

#[test]
fn looking_for_stale_jobs_wakes_a_sleeper() {
    assert_wakes(Sleeper::OutsideAnyTask, |worker, jobs| {
        jobs.into_iter().for_each(|job| worker.tasks.push(job));
        assert!(!worker.tasks.free_begun(&worker.pool.sleepers));
    });
}
