//! Each row of the task guide's table of crates, and the limits that the guide states.

use std::future::pending;
use std::hint::black_box;
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::pin::pin;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use async_io::Async;
use bisim::channel::{bounded, rendezvous};
use bisim::lock::WaitGroup;
use bisim::scheduler::Executor;
use bisim::select;
use bisim::task::{after, block_on, every, sleep, spawn, yield_now};
use futures::future::{Aborted, abortable, join_all};
use futures::{AsyncReadExt, AsyncWriteExt, StreamExt, TryStreamExt, poll, stream};
use futures_lite::future::or;
use tokio_util::sync::CancellationToken;

const SHORT: Duration = Duration::from_millis(2);

/// Runs `test` on a single worker, so that a call that blocks it makes the test fail.
fn on_one_worker(test: impl Future<Output = ()> + Send + 'static) {
    // The executor is leaked, because its drop would wait for a blocked worker.
    let task = Box::leak(Box::new(Executor::new(1))).spawn_async(test);
    let outcome = block_on(within(Duration::from_mins(1), task));
    outcome.expect("the test does not hang").unwrap();
}

async fn within<T>(timeout: Duration, future: impl Future<Output = T>) -> Option<T> {
    let expires = async {
        sleep(timeout).await;
        None
    };
    or(async { Some(future.await) }, expires).await
}

#[test]
fn a_blocking_call_leaves_the_worker_free() {
    on_one_worker(async {
        let (sender, receiver) = mpsc::channel();
        spawn(async move { sender.send(7) });
        assert_eq!(blocking::unblock(move || receiver.recv()).await, Ok(7));
    });
}

#[test]
fn a_token_cancels_its_children_but_not_its_parent() {
    on_one_worker(async {
        let parent = CancellationToken::new();
        let children = [parent.child_token(), parent.child_token()];
        let [first, second] =
            children.clone().map(|it| spawn(it.run_until_cancelled_owned(pending::<()>())));
        children[0].cancel();
        assert_eq!(first.await.unwrap(), None);
        assert!(!parent.is_cancelled() && !second.is_finished());
        parent.cancel();
        assert_eq!(second.await.unwrap(), None);
    });
}

#[test]
fn an_error_group_keeps_its_limit_and_stops_at_the_first_error() {
    on_one_worker(async {
        let (running, most) = (&AtomicU32::new(0), &AtomicU32::new(0));
        let jobs = stream::iter(0..100).map(Ok).try_for_each_concurrent(3, |job| async move {
            most.fetch_max(running.fetch_add(1, Relaxed) + 1, Relaxed);
            yield_now().await;
            running.fetch_sub(1, Relaxed);
            if job >= 10 { Err(job) } else { Ok(()) }
        });
        assert_eq!((jobs.await, most.load(Relaxed)), (Err(10), 3));
    });
}

#[test]
fn an_abort_ends_a_task_that_waits() {
    on_one_worker(async {
        let (sender, receiver) = rendezvous();
        let (future, abort) =
            abortable(async move { while receiver.recv_async().await.is_ok() {} });
        let task = spawn(future);
        sender.send_async(()).await.unwrap();
        abort.abort();
        assert_eq!(task.await.unwrap(), Err(Aborted));
        assert!(sender.is_closed());
    });
}

#[test]
fn a_timeout_ends_the_wait_for_a_handle_a_group_or_a_channel() {
    on_one_worker(async {
        let (group, (open, gate)) = (Arc::new(WaitGroup::new()), rendezvous::<()>());
        select! {
            recv(gate) => panic!("the gate is open"),
            recv(after(SHORT)) => {}
        }
        let working = group.enter_owned();
        let mut task = spawn(async move { drop((gate.recv_async().await, working)) });
        assert!(within(SHORT, &mut task).await.is_none());
        assert!(within(SHORT, group.wait_async()).await.is_none());

        drop(open);
        assert!(within(Duration::MAX, group.wait_async()).await.is_some());
        assert!(within(Duration::MAX, task).await.is_some());
    });
}

#[test]
fn tasks_hold_a_permit_and_a_lock_while_they_wait() {
    on_one_worker(async {
        let shared = Arc::new((async_lock::Semaphore::new(3), async_lock::Mutex::new(0)));
        let tasks = vec![shared.clone(); 20].into_iter().map(|shared| async move {
            let _permit = shared.0.acquire().await;
            let mut count = shared.1.lock().await;
            let before = *count;
            sleep(SHORT).await;
            *count = before + 1;
        });
        join_all(tasks.map(spawn)).await;
        assert_eq!(*shared.1.lock().await, 20);
    });
}

#[test]
fn a_server_and_its_client_share_one_worker() {
    on_one_worker(async {
        let listener = Async::<TcpListener>::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let address = listener.get_ref().local_addr().unwrap();
        spawn(async move {
            let (socket, _) = listener.accept().await?;
            futures::io::copy(&socket, &mut &socket).await
        });
        let (mut socket, mut echo) = (Async::<TcpStream>::connect(address).await.unwrap(), [0; 4]);
        socket.write_all(b"ping").await.unwrap();
        socket.read_exact(&mut echo).await.unwrap();
        assert_eq!(&echo, b"ping");
    });
}

#[test]
fn only_a_rendezvous_delivers_a_cancelled_send() {
    block_on(async {
        for capacity in [0, 1] {
            let ((sender, receiver), token) = (bounded(capacity), CancellationToken::new());
            _ = sender.try_send("earlier");
            let mut send = pin!(or(token.cancelled(), async {
                _ = sender.send_async("cancelled").await;
                panic!("the send has returned");
            }));
            assert!(poll!(&mut send).is_pending());
            token.cancel();
            let delivered = Vec::from_iter(receiver.try_iter());
            send.await;
            assert_eq!(delivered, [if capacity == 0 { "cancelled" } else { "earlier" }]);
        }
    });
}

#[test]
fn sends_under_buffer_unordered_wait_for_their_consumer() {
    block_on(async {
        let (sender, receiver) = bounded(1);
        let mut sends = stream::iter([1, 2]).map(|it| sender.send_async(it)).buffer_unordered(2);
        sends.next().await;
        assert!(poll!(sends.next()).is_pending());
        assert_eq!(receiver.recv_async().await, Ok(1));
        assert_eq!(within(SHORT, receiver.recv_async()).await, None);
    });
}

#[test]
fn idle_receivers_accept_a_burst_only_on_a_rendezvous() {
    block_on(async {
        for (capacity, expected) in [(1, 1), (0, 8)] {
            let (sender, receiver) = bounded(capacity);
            let mut idle = join_all((0..8).map(|_| receiver.recv_async()));
            assert!(poll!(&mut idle).is_pending());
            assert_eq!((0..20).filter(|job| sender.try_send(*job).is_ok()).count(), expected);
        }
    });
}

#[test]
fn the_stream_of_a_ticker_ticks() {
    on_one_worker(async { assert_eq!(every(SHORT).into_stream().take(3).count().await, 3) });
}

#[test]
fn a_group_runs_a_future_of_128_kibibytes() {
    on_one_worker(async {
        let (group, (sender, receiver)) = (Arc::new(WaitGroup::new()), bounded(1));
        group.spawn(async move {
            let buffer = [1_u8; 128 << 10];
            yield_now().await;
            _ = sender.try_send(black_box(&buffer).len());
        });
        group.wait_async().await;
        assert_eq!(receiver.try_recv(), Ok(128 << 10));
    });
}
