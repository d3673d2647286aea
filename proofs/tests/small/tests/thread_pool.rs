//! Checks `impls/small/thread_pool.rs`: its properties and steps under loom, and real threads.

use std::mem::ManuallyDrop;
use std::sync::{Arc, Barrier, mpsc};
use std::{panic, thread};

use bisim_small::thread_pool::ThreadPool;
use bisim_small_harness::{Programs, Report, Sampling, check_thread_pool};
use proptest::prelude::{Strategy, any};

bisim_small_proofs::thread_pool_on_stand_in!(explored);

#[test]
fn the_pool_keeps_its_properties_and_follows_its_model() {
    let ask = |question| check_thread_pool!(explored, question, Sampling::from_environment());
    Report::of_threads("thread_pool", ask).assert_holds();
}

const CLIENTS: usize = 3;

/// The setup is the number of workers, and a call is a task that panics if it is true. Each client
/// submits all tasks.
#[test]
fn the_pool_runs_each_task_once_on_real_threads() {
    let programs = Programs {
        cases: 32,
        setups: vec![1, 2, 3, 8, 33],
        calls: any::<bool>().boxed(),
        max_calls: 100,
        rule: None,
        goals: &[],
    };
    let answer = programs.check(Sampling::from_environment(), |&workers, tasks| {
        // A failure must not drop the pool, because a second panic would abort the process.
        let pool = ManuallyDrop::new(ThreadPool::new(workers));
        let (ran, results) = mpsc::channel();
        let submit_all = |client: usize| {
            for (index, &panics) in tasks.iter().enumerate() {
                let (ran, number) = (ran.clone(), client * tasks.len() + index);
                pool.submit(move || {
                    ran.send(number).unwrap();
                    if panics {
                        panic::resume_unwind(Box::new(()));
                    }
                });
            }
        };
        thread::scope(|scope| (0..CLIENTS).for_each(|at| _ = scope.spawn(move || submit_all(at))));

        // These tasks end only if all workers have survived, and run at the same time.
        let meeting = Arc::new(Barrier::new(workers));
        for _ in 0..workers {
            let meeting = Arc::clone(&meeting);
            pool.submit(move || _ = meeting.wait());
        }
        drop(ManuallyDrop::into_inner(pool));

        let mut results: Vec<_> = results.try_iter().collect();
        results.sort_unstable();
        assert!(results.into_iter().eq(0..CLIENTS * tasks.len()), "a task did not run once");
    });
    answer.assert_holds();
}

#[test]
fn a_worker_survives_a_payload_that_panics_when_it_is_dropped() {
    struct Payload(u8);
    impl Drop for Payload {
        fn drop(&mut self) {
            if let Some(remaining) = self.0.checked_sub(1) {
                panic::resume_unwind(Box::new(Self(remaining)));
            }
        }
    }
    let (pool, (ran, results)) = (ThreadPool::new(1), mpsc::channel());
    pool.submit(|| panic::resume_unwind(Box::new(Payload(2))));
    pool.submit(move || ran.send(()).unwrap());
    drop(pool);
    assert_eq!(results.try_recv(), Ok(()));
}

#[test]
#[should_panic(expected = "at least one worker")]
fn a_pool_without_workers_is_refused() {
    ThreadPool::new(0);
}
