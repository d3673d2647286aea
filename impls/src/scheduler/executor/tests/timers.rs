//! Delayed and periodic tasks on the real clock. No test depends on how late a task runs.

use std::panic::{RefUnwindSafe, UnwindSafe, resume_unwind};
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

use crate::scheduler::testing::{PanicsWhenDropped, told};
use crate::scheduler::{Executor, JoinError, Shutdown, SubmitError, Timer};
use crate::sync::watchdog::watched;

const MILLISECOND: Duration = Duration::from_millis(1);
const DECADE: Duration = Duration::from_hours(10 * 365 * 24);

fn is_cancelled<R>(timer: Timer<R>) -> bool {
    matches!(timer.join(), Err(JoinError::Cancelled))
}

fn panic_of<R>(timer: Timer<R>) -> &'static str {
    let Err(JoinError::Panicked(panic)) = timer.join() else { panic!("the task has not panicked") };
    told(&*panic.into_inner())
}

/// Waits until the timer thread has seen a few more ticks.
fn pass_time(executor: &Executor) {
    let timer = executor.spawn_after(3 * MILLISECOND, || ()).expect("it is open");
    timer.join().expect("the task returns");
}

/// A closure that counts its runs, and owns the counter until it is dropped.
fn counting(runs: &Arc<AtomicUsize>) -> impl Fn() + Send + use<> {
    let runs = Arc::clone(runs);
    move || _ = runs.fetch_add(1, SeqCst)
}

#[test]
fn a_delayed_task_never_runs_early() {
    watched(|| {
        for workers in 0..3 {
            let executor = Executor::new(workers);
            let timers =
                [0, 1, 999, 1_001, 2_500, 70_000].map(Duration::from_micros).map(|delay| {
                    let start = Instant::now();
                    (delay, executor.spawn_after(delay, move || start.elapsed()).unwrap())
                });
            for (delay, timer) in timers {
                assert!(timer.join().unwrap() >= delay);
            }
        }
    });
}

#[test]
fn only_a_timer_starts_the_timer_thread() {
    watched(|| {
        let executor = Executor::new(2);
        executor.spawn(|| ()).unwrap().join().unwrap();
        assert_eq!(executor.threads.lock().len(), 2);
        (0..2).for_each(|_| pass_time(&executor));
        assert_eq!(executor.threads.lock().len(), 3);
    });
}

#[test]
fn distant_timers_wait_and_hold_up_neither_near_ones_nor_the_shutdown() {
    watched(|| {
        for (workers, how) in [(0, Some(Shutdown::Drain)), (1, Some(Shutdown::Cancel)), (2, None)] {
            let (executor, runs) = (Executor::new(workers), Arc::default());
            let mut timers = Vec::new();
            for distant in [DECADE, Duration::from_millis(u64::MAX), Duration::MAX] {
                timers.push(executor.spawn_after(distant, counting(&runs)).unwrap());
                timers.push(executor.spawn_every(distant, counting(&runs)).unwrap());
                pass_time(&executor);
            }
            assert!(!timers.iter().any(Timer::is_finished));
            match how {
                Some(how) => executor.shutdown(how),
                None => drop(executor),
            }
            assert_eq!((runs.load(SeqCst), Arc::strong_count(&runs)), (0, 1));
            assert!(timers.iter().all(|timer| timer.is_finished() && !timer.cancel()));
            assert!(timers.into_iter().all(is_cancelled));
        }
    });
}

#[test]
fn a_shutdown_refuses_timers() {
    watched(|| {
        let executor = Executor::new(1);
        executor.shutdown(Shutdown::Drain);
        assert_eq!(executor.spawn_after(Duration::ZERO, || 7).unwrap_err().into_inner()(), 7);
        assert!(matches!(executor.spawn_every(DECADE, || ()), Err(SubmitError::Closed(_))));
        assert!(executor.threads.lock().is_empty());
    });
}

#[test]
fn a_cancel_drops_the_closure_even_if_that_panics() {
    watched(|| {
        let (executor, runs) = (Executor::new(1), Arc::default());
        let owned = (PanicsWhenDropped, counting(&runs));
        let timer = executor.spawn_after(DECADE, move || drop(owned)).unwrap();
        assert_eq!((timer.cancel(), Arc::strong_count(&runs), timer.cancel()), (true, 1, false));
        assert!(is_cancelled(timer));
    });
}

#[test]
fn a_cancel_waits_for_no_run_and_a_join_does() {
    watched(|| {
        let executor = Executor::new(2);
        for is_periodic in [false, true] {
            let ((begins, begun), (resume, resumed)) = (mpsc::channel(), mpsc::channel::<()>());
            let task = move || _ = (begins.send(()), resumed.recv());
            let timer = match is_periodic {
                true => executor.spawn_every(Duration::ZERO, task).unwrap(),
                false => executor.spawn_after(Duration::ZERO, task).unwrap(),
            };
            begun.recv().unwrap();
            pass_time(&executor);
            assert_eq!((timer.cancel(), timer.is_finished()), (is_periodic, false));
            drop(resume);
            assert_eq!(is_cancelled(timer), is_periodic);
            assert_eq!(begun.try_recv(), Err(mpsc::TryRecvError::Disconnected), "it ran once");
        }
    });
}

#[test]
fn a_periodic_task_runs_on_without_its_handle() {
    watched(|| {
        for period in [Duration::ZERO, 2 * MILLISECOND] {
            let (executor, start, (sender, times)) =
                (Executor::new(2), Instant::now(), mpsc::channel());
            drop(executor.spawn_every(period, move || _ = sender.send(start.elapsed())).unwrap());
            for run in 1..=5 {
                assert!(times.recv().unwrap() >= run * period.max(MILLISECOND));
            }
        }
    });
}

#[test]
fn a_panic_ends_its_timer_and_no_other() {
    watched(|| {
        for workers in 0..2 {
            let (executor, runs) = (Executor::new(workers), Arc::new(AtomicUsize::new(0)));
            let counted = Arc::clone(&runs);
            let third_panics = move || {
                if counted.fetch_add(1, SeqCst) == 2 {
                    resume_unwind(Box::new("third"));
                }
            };
            let periodic = executor.spawn_every(Duration::ZERO, third_panics).unwrap();
            let delayed = executor.spawn_after(Duration::ZERO, || resume_unwind(Box::new("once")));
            drop(executor.spawn_after(Duration::ZERO, || PanicsWhenDropped));
            assert_eq!((panic_of::<()>(delayed.unwrap()), panic_of(periodic)), ("once", "third"));
            pass_time(&executor);
            assert_eq!((runs.load(SeqCst), Arc::strong_count(&runs)), (3, 1));
        }
    });
}

#[test]
fn a_task_cancels_itself_and_schedules_another() {
    watched(|| {
        for workers in 0..2 {
            let executor = Arc::new(Executor::new(workers));
            let ((give, own), (report, reports)) = (mpsc::channel::<Timer<()>>(), mpsc::channel());
            let shared = Arc::clone(&executor);
            let timer = executor.spawn_every(Duration::ZERO, move || {
                let cancelled = own.recv().unwrap().cancel();
                report.send(shared.spawn_after(MILLISECOND, move || cancelled).unwrap()).unwrap();
            });
            give.send(timer.unwrap()).unwrap();
            assert_eq!(reports.iter().map(|next| next.join().unwrap()).collect::<Vec<_>>(), [true]);
        }
    });
}

#[test]
fn a_timer_drops_its_own_executor_which_still_drains() {
    watched(|| {
        for workers in 0..2 {
            let executor = Executor::new(workers);
            let ((give, own), (sender, spawned)) = (mpsc::channel::<Executor>(), mpsc::channel());
            let timer = executor.spawn_after(Duration::ZERO, move || {
                let executor = own.recv().unwrap();
                drop(executor.spawn(move || sender.send(7)).unwrap());
            });
            give.send(executor).unwrap();
            timer.unwrap().join().unwrap();
            assert_eq!(spawned.recv(), Ok(7));
        }
    });
}

#[test]
#[ignore = "long: .ci/run runs it"]
fn long_each_of_a_million_timers_runs_once_or_is_cancelled() {
    watched(|| {
        let (executor, runs) = (Executor::new(2), Arc::new(AtomicUsize::new(0)));
        let delay =
            |timer: u32| if timer.is_multiple_of(2) { timer % 200 * MILLISECOND } else { DECADE };
        let schedule = |timer| executor.spawn_after(delay(timer), counting(&runs)).unwrap();
        let timers: Vec<_> = (0..1_000_000).map(schedule).collect();
        let mut ran = 0;
        for (number, timer) in timers.into_iter().enumerate().rev() {
            let cancelled = number % 4 != 0 && timer.cancel();
            assert_eq!(is_cancelled(timer), cancelled);
            ran += usize::from(!cancelled);
        }
        assert!((250_000..=500_000).contains(&ran), "{ran}");
        assert_eq!((runs.load(SeqCst), Arc::strong_count(&runs)), (ran, 1));
    });
}

#[test]
fn a_timer_can_be_shared() {
    watched(|| {
        fn is_shared<T: Send + Sync + Unpin + UnwindSafe + RefUnwindSafe>(timer: &T) -> &T {
            timer
        }
        let executor = Executor::new(1);
        let timer = executor.spawn_after(DECADE, || std::cell::Cell::new(0)).unwrap();
        assert!(std::thread::scope(|scope| scope
            .spawn(|| is_shared(&timer).cancel())
            .join()
            .unwrap()));
    });
}
