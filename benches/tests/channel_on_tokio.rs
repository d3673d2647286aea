//! The channel's futures on tokio, whose `select!` drops the futures that lose.

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::Duration;

use bisim::channel::{Receiver, Sender, bounded, rendezvous, unbounded};
use bisim::lock::{TokenLock, WaitGroup};
use bisim::task::{after, block_on};
use tokio::runtime::{Builder, Runtime};
use tokio::task::yield_now;
use tokio_stream::StreamExt as _;

fn runtime() -> Runtime {
    Builder::new_multi_thread().worker_threads(2).build().expect("the system has threads")
}

#[test]
fn a_retried_send_delivers_each_value_once_and_in_order() {
    const VALUES: u32 = 100_000;
    for (sender, receiver) in [bounded(1), bounded(64), unbounded()] {
        let (poke, pokes) = bounded(1);
        let runtime = runtime();
        let received = runtime.spawn(async move {
            let mut values = Vec::new();
            while let Ok(value) = receiver.recv_async().await {
                values.push(value);
                _ = poke.try_send(());
            }
            values
        });
        runtime.spawn(async move {
            let mut next = 0;
            while next < VALUES {
                tokio::select! {
                    _ = sender.send_async(next) => next += 1,
                    _ = pokes.recv_async() => {}
                }
            }
        });
        assert!(block_on(received).unwrap().into_iter().eq(0..VALUES));
    }
}

/// Lets four workers drain 16 jobs, and aborts three of them, each after a random job is sent.
/// Returns the jobs that were done.
async fn drain(capacity: usize, random: &mut fastrand::Rng) -> Vec<u8> {
    let ((jobs, queue), (report, done)) = (bounded(capacity), unbounded());
    let workers = [(); 4].map(|()| {
        let (queue, report): (Receiver<u8>, Sender<u8>) = (queue.clone(), report.clone());
        tokio::spawn(async move {
            while let Ok(job) = queue.recv_async().await {
                report.try_send(job).expect("the channel is unbounded");
            }
        })
    });

    let ends = [(); 3].map(|()| random.u8(..16));
    for job in 0..16 {
        yield_now().await;
        jobs.send_async(job).await.expect("a receiver is left");
        workers.iter().zip(ends).filter(|(_, end)| *end == job).for_each(|(it, _)| it.abort());
    }
    drop((jobs, report));
    done.into_stream().collect().await
}

#[test]
fn a_pool_whose_workers_are_cancelled_loses_no_job() {
    let rounds = async {
        let mut random = fastrand::Rng::with_seed(0);
        for capacity in [0, 1, 4].repeat(500) {
            let mut done = drain(capacity, &mut random).await;
            done.sort_unstable();
            assert_eq!(done, Vec::from_iter(0..16), "at capacity {capacity}");
        }
    };
    block_on(runtime().spawn(rounds)).unwrap();
}

/// Sends on a rendezvous until 100,000 sends have returned `Ok`, and stops each `worker` after a
/// random number of them. A worker returns the number of jobs that it has handled.
fn handles_every_acknowledged_job<F>(worker: fn(Receiver<()>, Receiver<()>) -> F)
where
    F: Future<Output = u32> + Send + 'static,
{
    let rounds = async move {
        let (mut random, mut total) = (fastrand::Rng::with_seed(0), 0);
        while total < 100_000 {
            let ((jobs, queue), (stop, stopped)) = (rendezvous(), rendezvous());
            let worker = tokio::spawn(worker(queue, stopped));
            let (last, mut acknowledged) = (random.u32(1..8), 0);
            while jobs.send_async(()).await.is_ok() {
                acknowledged += 1;
                if acknowledged == last {
                    stop.close();
                }
            }
            assert_eq!(worker.await.expect("it does not panic"), acknowledged);
            total += acknowledged;
        }
    };
    block_on(runtime().spawn(rounds)).expect("no job is left in its channel");
}

#[test]
fn a_worker_that_stops_in_our_select_leaves_no_acknowledged_job() {
    handles_every_acknowledged_job(|jobs, stop| async move {
        let mut handled = 0;
        loop {
            bisim::select! {
                recv(jobs) -> job => if job.is_ok() { handled += 1 } else { break handled },
                recv(stop) => break handled,
            }
        }
    });
}

#[test]
fn a_worker_that_closes_and_drains_leaves_no_acknowledged_job() {
    handles_every_acknowledged_job(|jobs, stop| async move {
        let mut handled = 0;
        loop {
            tokio::select! {
                Ok(()) = jobs.recv_async() => handled += 1,
                _ = stop.recv_async() => break,
            }
        }
        jobs.close();
        while jobs.recv_async().await.is_ok() {
            handled += 1;
        }
        handled
    });
}

#[test]
fn a_dropped_stream_passes_its_value_on() {
    for capacity in [0, 1] {
        let (sender, receiver) = bounded(capacity);
        let mut stream = receiver.clone().into_stream();
        let next = receiver.recv_async();
        let received = block_on(async {
            let mut next = std::pin::pin!(next);
            tokio::select! {
                biased;
                _ = stream.next() => unreachable!(),
                _ = &mut next => unreachable!(),
                sent = sender.send_async(7) => sent.unwrap(),
            }
            drop(stream);
            sender.close();
            next.await
        });
        assert_eq!(received, Ok(7));
    }
}

#[test]
fn threads_and_tasks_all_get_turns() {
    // The channel is a semaphore. Each user competes, without ever yielding, until the slowest has
    // had its turns.
    static TURNS: [AtomicU32; 6] = [const { AtomicU32::new(0) }; 6];
    let is_over = || TURNS.iter().all(|turns| turns.load(Relaxed) >= 100);
    let ((sender, receiver), runtime) = (bounded(1), runtime());
    let tasks = [0, 1, 2].map(|user| {
        let (sender, receiver) = (sender.clone(), receiver.clone());
        runtime.spawn(async move {
            while !is_over() {
                bisim::select! {
                    send(sender, ()) -> _ => TURNS[user].fetch_add(1, Relaxed),
                    recv(after(Duration::from_secs(60))) => panic!("task {user} starves"),
                };
                receiver.recv_async().await.unwrap();
            }
        })
    });
    std::thread::scope(|scope| {
        for turns in &TURNS[3..] {
            scope.spawn(|| {
                while !is_over() {
                    sender.send_timeout((), Duration::from_secs(60)).expect("it gets its turn");
                    turns.fetch_add(1, Relaxed);
                    receiver.recv().unwrap();
                }
            });
        }
    });
    tasks.into_iter().for_each(|task| block_on(task).unwrap());
}

#[test]
fn tasks_hold_a_token_across_an_await_and_a_group_awaits_them() {
    static GROUP: WaitGroup = WaitGroup::new();
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let (lock, runtime) = (std::sync::Arc::new(TokenLock::new()), runtime());
    for _ in 0..100 {
        let (working, lock) = (GROUP.enter(), lock.clone());
        runtime.spawn(async move {
            let _token = lock.wait_async().await;
            let count = COUNT.load(Relaxed);
            yield_now().await;
            COUNT.store(count + 1, Relaxed);
            drop(working);
        });
    }
    block_on(runtime.spawn(GROUP.wait_async())).unwrap();
    assert_eq!(COUNT.load(Relaxed), 100);
}
