//! Primitives that must pass, each with the promises that it keeps.

use std::sync::Arc;

use bisim_conformance::Test;
use bisim_conformance::ready::{Channel, Lock};
use embassy_sync::blocking_mutex::raw::CriticalSectionRawMutex as Raw;
use embassy_sync::semaphore::{FairSemaphore, Semaphore as _};
use event_listener::{Event, IntoNotification};
use tokio::sync::mpsc::error::TryRecvError;
use tokio::sync::{Mutex, RwLock, Semaphore, mpsc};

use crate::notify::{self, Call, Kind, tokio_notify};

#[test]
fn tokio_mpsc() {
    let bounded = channel!(Channel::mpsc(mpsc::channel), send, recv)
        .try_recv_or_closed(|rx| rx.try_recv().map_err(|it| it == TryRecvError::Disconnected))
        .close_by_receiver(|rx| rx.close());
    Test::new().channel(bounded.first_come().cancel_safe_send()).assert_holds();
}

#[test]
fn tokio_unbounded_mpsc() {
    let unbounded = Channel::mpsc(|_| mpsc::unbounded_channel())
        .send(async |tx, value| tx.send(value).is_ok())
        .recv(async |rx| rx.recv().await)
        .try_recv_or_closed(|rx| rx.try_recv().map_err(|it| it == TryRecvError::Disconnected))
        .close_by_receiver(|rx| rx.close());
    Test::new().channel(unbounded.capacities([usize::MAX]).exact_capacity()).assert_holds();
}

#[test]
fn tokio_mutex() {
    let mutex = Lock::new(|| Mutex::new(())).lock(|it| it.lock()).try_lock(|it| it.try_lock().ok());
    Test::new().lock(mutex.first_come()).assert_holds();
}

#[test]
fn tokio_rwlock() {
    let lock = Lock::new(|| RwLock::new(())).read(|it| it.read()).write(|it| it.write());
    let lock = lock.try_read(|it| it.try_read().ok()).try_write(|it| it.try_write().ok());
    Test::new().lock(lock.first_come()).assert_holds();
}

#[test]
fn tokio_semaphore() {
    let semaphore = Lock::with_permits(Semaphore::new)
        .acquire_many(|it, count| it.acquire_many(count as u32))
        .try_acquire_many(|it, count| it.try_acquire_many(count as u32).ok());
    Test::new().lock(semaphore.first_come()).assert_holds();
}

#[test]
fn tokio_notify() {
    tokio_notify!(Test::new(), tokio).assert_holds();
}

#[test]
fn async_channel() {
    let channel = channel!(Channel::mpmc(async_channel::bounded), send, recv, ok);
    let channel = channel.close(|tx| tx.close()).close_by_receiver(|rx| rx.close());
    let channel = channel.try_recv_or_closed(|rx| rx.try_recv().map_err(|it| it.is_closed()));
    Test::new().channel(channel.exact_capacity().cancel_safe_send()).assert_holds();
}

#[test]
fn flume() {
    let channel = channel!(Channel::mpmc(flume::bounded), send_async, recv_async, ok)
        .try_recv_or_closed(|rx| rx.try_recv().map_err(|it| it != flume::TryRecvError::Empty));
    Test::new().channel(channel).assert_holds();
}

#[test]
fn loole() {
    let channel = channel!(Channel::mpmc(loole::bounded), send_async, recv_async, ok);
    Test::new().channel(channel).assert_holds();
}

#[test]
fn tachyonix() {
    let channel = channel!(Channel::mpsc(tachyonix::channel), send, recv, ok);
    Test::new().channel(channel.exact_capacity()).assert_holds();
}

#[test]
fn futures_mutex() {
    let mutex = Lock::new(|| futures_util::lock::Mutex::new(()));
    Test::new().lock(mutex.lock(|it| it.lock()).try_lock(|it| it.try_lock())).assert_holds();
}

#[test]
fn async_lock_mutex() {
    let mutex = Lock::new(|| async_lock::Mutex::new(()));
    Test::new().lock(mutex.lock(|it| it.lock()).try_lock(|it| it.try_lock())).assert_holds();
}

#[test]
fn async_lock_semaphore_if_no_future_is_kept() {
    let semaphore = Lock::with_permits(|count| Arc::new(async_lock::Semaphore::new(count)));
    Test::new().lock(semaphore.acquire(async |it| it.acquire_arc().await)).assert_holds();
}

#[test]
fn embassy_fair_semaphore() {
    let semaphore = weighted!(FairSemaphore::<Raw, 8>::new);
    Test::new().lock(semaphore.first_come()).assert_holds();
}

/// Its waiters share one slot for a waker, and so keep waking each other.
#[test]
fn embassy_mutex_if_it_may_poll() {
    let mutex = Lock::new(|| embassy_sync::mutex::Mutex::<Raw, ()>::new(())).lock(|it| it.lock());
    Test::new().allow_polling().lock(mutex).assert_holds();
}

#[test]
fn event_listener() {
    let call = async |event: &Event, call| match call {
        Call::Wait => event.listen().await,
        _ => _ = event.notify(1.additional()),
    };
    notify::check(Test::new(), Kind::Event, Event::new, call).assert_holds();
}
