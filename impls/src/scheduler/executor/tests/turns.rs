//! Woken tasks get their turns, beside workers that block and jobs that never end.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::sync::{Arc, Barrier, mpsc};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use crate::channel::{AsyncSelect, Receiver, bounded, rendezvous};
use crate::scheduler::{Executor, Shutdown};
use crate::sync::watchdog::{until, watched};
use crate::task::{self, JoinHandle, block_on, yield_now};

/// The ways to keep a worker busy until the shutdown.
const LOADS: [fn(&Arc<Executor>); 7] = [
    |executor| {
        let (sender, receiver) = rendezvous();
        executor.spawn_async(async move { while sender.send_async(()).await.is_ok() {} });
        executor.spawn_async(async move { while receiver.recv_async().await.is_ok() {} });
    },
    |executor| endless(executor, yield_now),
    |executor| endless(executor, || async { _ = bounded(1).0.send_async(()).await }),
    |executor| endless(executor, || async { _ = closed().recv_async().await }),
    |executor| {
        endless(executor, || async { AsyncSelect::new().recv(&closed(), drop).wait().await })
    },
    |executor| {
        endless(executor, || async {
            crate::select! { recv(closed()) => {}, default => {} }
        })
    },
    respawn,
];

fn endless<F: Future<Output = ()> + Send + 'static>(executor: &Executor, round: fn() -> F) {
    executor.spawn_async(async move {
        loop {
            round().await;
        }
    });
}

fn closed() -> Receiver<()> {
    bounded(1).1
}

fn respawn(executor: &Arc<Executor>) {
    let again = Arc::clone(executor);
    _ = executor.spawn(move || respawn(&again));
}

/// Spawns a task that ends in its second poll. Returns its waker once it is parked.
fn parked(executor: &Executor) -> (Waker, JoinHandle<()>) {
    let (sender, wakers) = mpsc::channel();
    let mut sender = Some(sender);
    let handle = executor.spawn_async(poll_fn(move |context| {
        let Some(sender) = sender.take() else { return Poll::Ready(()) };
        sender.send(context.waker().clone()).expect("the test waits");
        Poll::Pending
    }));
    let waker = wakers.recv().expect("the task begins");
    // Each worker has left its poll when all meet here.
    let barrier = Arc::new(Barrier::new(executor.workers()));
    let meetings = vec![barrier; executor.workers()].into_iter();
    let meetings =
        Vec::from_iter(meetings.map(|it| executor.spawn(move || it.wait()).expect("it is open")));
    meetings.into_iter().for_each(|meeting| _ = meeting.join());
    (waker, handle)
}

#[test]
fn no_load_starves_a_closure_a_timer_or_a_task() {
    for load in LOADS {
        watched(move || {
            let executor = Arc::new(Executor::new(1));
            let (waker, woken_by_worker) = parked(&executor);
            load(&executor);
            executor.spawn_async(task::sleep(Duration::from_millis(2))).join().unwrap();
            executor.spawn_after(Duration::ZERO, || ()).unwrap().join().unwrap();
            executor.spawn(|| waker.wake()).unwrap().join().unwrap();
            woken_by_worker.join().unwrap();
            executor.shutdown(Shutdown::Drain);
        });
    }
}

#[test]
fn the_tasks_of_a_blocked_worker_run_on_an_idle_or_a_busy_one() {
    for load in LOADS.into_iter().map(Some).chain([None]) {
        watched(move || {
            let executor = Arc::new(Executor::new(2));
            let [queued, in_slot] = [(); 2].map(|()| parked(&executor));
            let (outer, (blocks, blocked)) = (Arc::clone(&executor), rendezvous());
            let closure = executor.spawn(move || {
                // The other worker takes the load, between these two sends.
                (0..2).for_each(|_| blocks.send(()).unwrap());
                let (wakers, mut handles): (Vec<_>, Vec<_>) = [queued, in_slot].into_iter().unzip();
                wakers.into_iter().for_each(Waker::wake);
                handles.push(outer.spawn_async(async {}));
                handles.into_iter().try_for_each(JoinHandle::join)
            });
            blocked.recv().unwrap();
            load.inspect(|load| load(&executor));
            executor.run(|| ());
            blocked.recv().unwrap();
            closure.unwrap().join().unwrap().unwrap();
            executor.shutdown(Shutdown::Drain);
        });
    }
}

#[test]
fn a_worker_runs_the_task_that_it_woke_last_before_older_ones() {
    watched(|| {
        let (executor, (log, order)) = (Executor::new(1), mpsc::channel());
        let wakes = [1, 2, 3].map(|number| {
            let ((wake, woken), log) = (bounded::<()>(1), log.clone());
            executor.spawn_async(async move {
                (log.send(0), woken.recv_async().await, log.send(number))
            });
            wake
        });
        assert!(order.iter().take(3).eq([0; 3]));
        executor.run(|| drop(wakes));
        // A streak begins with the oldest task.
        assert_eq!(Vec::from_iter(order.iter().take(3)), [1, 3, 2]);
    });
}

#[test]
fn a_task_that_polls_futures_itself_is_not_stopped_by_its_time_slice() {
    watched(|| {
        let executor = Executor::new(1);
        let task = executor.spawn_async(async {
            let (sender, receiver) = bounded(1);
            let mut context = Context::from_waker(Waker::noop());
            // Poll until the slice is over, without returning to the worker.
            while pin!(sender.send_async(0)).poll(&mut context).is_ready() {
                receiver.recv().unwrap();
            }
            while pin!(sender.send_async(7)).poll(&mut context).is_pending() {}
            block_on(receiver.recv_async())
        });
        assert_eq!(task.join().unwrap(), Ok(7));
    });
}

#[test]
fn a_future_that_uses_up_each_time_slice_does_not_starve_its_timeout() {
    watched(|| {
        let executor = Executor::new(1);
        let task = executor.spawn_async(async {
            let mut work = pin!(async { while closed().recv_async().await.is_err() {} });
            let mut timeout = pin!(task::sleep(Duration::from_millis(2)));
            poll_fn(|context| {
                assert!(work.as_mut().poll(context).is_pending());
                timeout.as_mut().poll(context)
            })
            .await;
        });
        task.join().unwrap();
    });
}

#[test]
fn a_wake_up_during_a_poll_causes_exactly_one_more() {
    watched(|| {
        let (executor, polls) = (Executor::new(2), Arc::new(AtomicU32::new(0)));
        let (counter, is_polled) = (Arc::clone(&polls), AtomicBool::new(false));
        executor.spawn_async(poll_fn(move |context| {
            assert!(!is_polled.swap(true, SeqCst));
            if counter.fetch_add(1, SeqCst) < 1_000 {
                (0..3).for_each(|_| context.waker().wake_by_ref());
            }
            is_polled.store(false, SeqCst);
            Poll::<()>::Pending
        }));
        until(|| polls.load(SeqCst) > 1_000);

        // The workers stop napping, although the task is not finished.
        until(|| executor.pool.run_queues.is_at_rest());
        assert_eq!(polls.load(SeqCst), 1_001);
    });
}
