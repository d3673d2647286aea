//! The number of tasks that overtake a task or a due timer on one worker.

use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use crate::scheduler::{Executor, Shutdown};
use crate::sync::watchdog::{until, watched};

/// An executor with one worker, and a count of the tasks that overtake others on it.
#[derive(Clone)]
struct Race {
    executor: Arc<Executor>,
    overtakers: Arc<AtomicUsize>,
}

impl Race {
    fn new() -> Self {
        Self { executor: Arc::new(Executor::new(1)), overtakers: Arc::default() }
    }

    /// Calls `prepare` while the worker is blocked. The count starts when the worker resumes.
    fn while_blocked<R>(&self, prepare: impl FnOnce() -> R) -> R {
        let ((begins, begun), (_resume, resumed)) = (mpsc::channel(), mpsc::channel::<()>());
        drop(
            self.executor
                .spawn(move || (begins.send(()), resumed.recv()))
                .expect("the executor accepts tasks"),
        );
        begun.recv().expect("the task begins");
        self.overtakers.store(0, SeqCst);
        prepare()
    }

    /// Spawns a task that counts itself and respawns itself, until the shutdown.
    fn respawn(&self) {
        let race = self.clone();
        drop(self.executor.spawn(move || {
            race.overtakers.fetch_add(1, SeqCst);
            race.respawn();
        }));
    }

    /// Returns a task that returns the number of overtakers so far.
    fn probe(&self) -> impl Fn() -> usize + Send + use<> {
        let overtakers = Arc::clone(&self.overtakers);
        move || overtakers.load(SeqCst)
    }

    /// Waits until the timer thread has queued this number of timers.
    fn await_due(&self, timers: usize) {
        until(|| self.executor.pool.due.len() == timers);
    }
}

#[test]
fn a_due_timer_is_overtaken_by_one_task_for_each_timer_ahead_of_it() {
    watched(|| {
        let race = Race::new();
        let timers: Vec<_> = race.while_blocked(|| {
            race.respawn();
            let timer = |_| race.executor.spawn_after(Duration::ZERO, race.probe()).unwrap();
            let timers = (0..32).map(timer).collect();
            race.await_due(32);
            timers
        });
        let overtakers: Vec<_> = timers.into_iter().map(|timer| timer.join().unwrap()).collect();
        race.executor.shutdown(Shutdown::Cancel);
        assert!((1..).zip(&overtakers).all(|(most, seen)| *seen <= most), "{overtakers:?}");
    });
}

#[test]
fn due_timers_take_turns_with_other_tasks() {
    watched(|| {
        let race = Race::new();
        let tasks: Vec<_> = race.while_blocked(|| {
            for _ in 0..100 {
                let overtakers = Arc::clone(&race.overtakers);
                let timer = move || overtakers.fetch_add(1, SeqCst);
                drop(race.executor.spawn_after(Duration::ZERO, timer).unwrap());
            }
            race.await_due(100);
            (0..10).map(|_| race.executor.spawn(race.probe()).unwrap()).collect()
        });
        let most = tasks.into_iter().map(|task| task.join().unwrap()).max();
        assert!(most <= Some(10), "{most:?} timers ran first");
    });
}

#[test]
fn one_turn_frees_the_tasks_behind_a_task_that_respawns_itself() {
    watched(|| {
        for from_outside in [false, true] {
            let race = Race::new();
            let probes = || (0..32).map(|_| race.executor.spawn(race.probe()).unwrap()).collect();
            let tasks: Vec<_> = match from_outside {
                // The worker moves the probes to its deque, and then buries them.
                true => race.while_blocked(|| (race.respawn(), probes()).1),
                false => race.executor.run(|| (probes(), race.respawn()).0),
            };
            let most = tasks.into_iter().map(|task| task.join().unwrap()).max();
            race.executor.shutdown(Shutdown::Cancel);
            assert!(most <= Some(128), "{most:?} tasks ran first");
        }
    });
}

#[test]
fn the_oldest_task_from_outside_is_overtaken_by_at_most_128() {
    watched(|| {
        let race = Race::new();
        race.respawn();
        for _ in 0..10 {
            let task = race.while_blocked(|| race.executor.spawn(race.probe()).unwrap());
            let overtakers = task.join().unwrap();
            assert!(overtakers <= 128, "{overtakers} tasks ran first");
        }
        race.executor.shutdown(Shutdown::Cancel);
    });
}

#[test]
fn the_oldest_task_of_a_worker_is_overtaken_by_at_most_128_also_from_outside() {
    watched(|| {
        let race = Race::new();
        let first = race.while_blocked(|| {
            let inner = race.clone();
            let first = race.executor.spawn(move || {
                let oldest = inner.executor.spawn(inner.probe()).unwrap();
                inner.respawn();
                // These tasks reach the shared queue while the probe is the oldest in the deque.
                let flood = || (0..1_000).for_each(|_| inner.respawn());
                std::thread::scope(|threads| _ = threads.spawn(flood));
                oldest
            });
            first.unwrap()
        });
        let overtakers = first.join().unwrap().join().unwrap();
        race.executor.shutdown(Shutdown::Cancel);
        assert!(overtakers <= 128, "{overtakers} tasks ran first");
    });
}

#[test]
fn a_turn_starts_only_one_old_task_that_spawns_others() {
    watched(|| {
        let race = Race::new();
        let tasks: Vec<_> = race.executor.run(|| {
            let task = |_| {
                let inner = race.clone();
                race.executor.spawn(move || (inner.probe()(), inner.respawn()).0).unwrap()
            };
            ((0..4).map(task).collect(), race.respawn()).0
        });
        let overtakers: Vec<_> = tasks.into_iter().map(|task| task.join().unwrap()).collect();
        race.executor.shutdown(Shutdown::Cancel);
        assert!(overtakers.windows(2).all(|pair| pair[1] - pair[0] == 127), "{overtakers:?}");
    });
}

#[test]
fn new_tasks_that_yield_do_not_starve_a_woken_one() {
    /// Starts its successor and yields, until the first task of the chain has ended.
    fn link(started: Arc<AtomicUsize>, first_has_ended: Arc<AtomicUsize>) {
        if first_has_ended.load(SeqCst) == 0 && started.fetch_add(1, SeqCst) < 10_000 {
            crate::task::spawn(async move {
                link(started, first_has_ended);
                crate::task::yield_now().await;
            });
        }
    }
    watched(|| {
        let executor = Executor::new(1);
        let first = executor.spawn_async(async {
            let (started, has_ended) = (Arc::default(), Arc::default());
            link(Arc::clone(&started), Arc::clone(&has_ended));
            crate::task::yield_now().await;
            has_ended.store(1, SeqCst);
            started.load(SeqCst)
        });
        let overtakers = first.join().unwrap();
        assert!(overtakers < 100, "{overtakers} tasks have overtaken it");
    });
}
