//! The mutex, the readers-writer lock and the permits under load, beside their peers.
//!
//! An operation acquires the lock, works, and releases it. The wait lasts from the call until the
//! thread has the lock. [`bisim_benches::load`] explains the tables and the arguments.
//!
//! - *N threads*: each works for 3 µs inside the lock, alone, and for 5 µs outside.
//! - *9 of 10 shared*: the same, but only every tenth operation is exclusive.
//! - *A writer behind 3 readers*: each reader works for 10 µs inside and for 1 µs outside. The
//!   writer comes once a millisecond, and only its waits count.
//!
//! A semaphore has three permits: a shared operation takes one, and an exclusive one takes all. The
//! mutexes treat both kinds alike.

use std::hint::black_box;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::Duration;

use bisim::lock::{Mutex, Permits, RwLock, TicketLock};
use bisim_benches::load::{Figures, Subject, compare, run_each, work};
use criterion::Bencher;

/// A lock without data. Dropping a guard releases it.
trait Lock: Sync {
    fn create() -> Self;

    fn exclusive(&self) -> impl Sized;

    fn shared(&self) -> impl Sized {
        self.exclusive()
    }
}

/// Implements `Lock` with the methods of these names.
macro_rules! lock {
    ($type:ty, $exclusive:ident $(, $shared:ident)?) => {
        impl Lock for $type {
            fn create() -> Self {
                Self::default()
            }

            fn exclusive(&self) -> impl Sized {
                self.$exclusive()
            }

            $(fn shared(&self) -> impl Sized {
                self.$shared()
            })?
        }
    };
}

lock!(Mutex<()>, lock);
lock!(TicketLock<()>, lock);
lock!(std::sync::Mutex<()>, lock);
lock!(parking_lot::Mutex<()>, lock);
lock!(parking_lot::FairMutex<()>, lock);
lock!(RwLock<()>, write, read);
lock!(std::sync::RwLock<()>, write, read);
lock!(parking_lot::RwLock<()>, write, read);

const PERMITS: u32 = 3;

impl Lock for Permits {
    fn create() -> Self {
        Self::new(PERMITS.into())
    }

    fn exclusive(&self) -> impl Sized {
        self.acquire(PERMITS.into())
    }

    fn shared(&self) -> impl Sized {
        self.acquire(1)
    }
}

/// A FIFO mutex whose waiters sleep, for comparison with `TicketLock`.
struct OnePermit(Permits);

impl Lock for OnePermit {
    fn create() -> Self {
        Self(Permits::new(1))
    }

    fn exclusive(&self) -> impl Sized {
        self.0.acquire(1)
    }
}

/// tokio's semaphore is FIFO too. It needs no runtime, so the same threads can wait for it.
impl Lock for tokio::sync::Semaphore {
    fn create() -> Self {
        Self::new(PERMITS as usize)
    }

    fn exclusive(&self) -> impl Sized {
        block_on(self.acquire_many(PERMITS))
    }

    fn shared(&self) -> impl Sized {
        block_on(self.acquire())
    }
}

/// Parks this thread until a future is ready. That costs less than a runtime's `block_on`.
fn block_on<T>(future: impl Future<Output = T>) -> T {
    struct Unpark(Thread);

    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }

    thread_local!(static WAKER: Waker = Arc::new(Unpark(thread::current())).into());
    let mut future = pin!(future);
    loop {
        match WAKER.with(|waker| future.as_mut().poll(&mut Context::from_waker(waker))) {
            Poll::Ready(output) => return output,
            Poll::Pending => thread::park(),
        }
    }
}

/// Works while it holds a guard.
fn hold(guard: impl Sized, microseconds: u64) {
    work(microseconds);
    drop(guard);
}

/// Lets `threads` threads compete. One of `period` operations is exclusive.
fn contended<L: Lock>(threads: usize, period: usize) -> Figures {
    let lock = L::create();
    run_each(threads, |mut turn, meter| {
        while meter.runs() {
            if turn % period == 0 {
                hold(meter.time(|| lock.exclusive()), 3);
            } else {
                hold(meter.time(|| lock.shared()), 3);
            }
            work(5);
            meter.count(1);
            turn += 1;
        }
    })
}

fn writer_behind_readers<L: Lock>() -> Figures {
    let lock = L::create();
    run_each(4, |thread, meter| {
        while meter.runs() {
            if thread == 0 {
                thread::sleep(Duration::from_millis(1));
                hold(meter.time(|| lock.exclusive()), 1);
            } else {
                hold(lock.shared(), 10);
                work(1);
            }
            meter.count(1);
        }
    })
}

/// Returns the cases that all locks have.
fn exclusive<L: Lock>(name: &'static str) -> Subject {
    Subject::new(name)
        .load("2 threads", || contended::<L>(2, 1))
        .load("8 threads", || contended::<L>(8, 1))
        .load("a writer behind 3 readers", writer_behind_readers::<L>)
        .overhead("acquire and release", |bencher| {
            let lock = L::create();
            bencher.iter(|| drop(black_box(&lock).exclusive()))
        })
}

/// Returns the cases of a lock that threads can share.
fn shared<L: Lock>(name: &'static str) -> Subject {
    exclusive::<L>(name).load("4 threads, 9 of 10 shared", || contended::<L>(4, 10))
}

/// Times an `attempt` that fails, because the lock is held.
fn refused<L: Lock>(bencher: &mut Bencher<'_>, attempt: fn(&L) -> bool) {
    let lock = L::create();
    let _held = lock.exclusive();
    bencher.iter(|| assert!(!attempt(black_box(&lock))))
}

fn main() {
    const ZERO: Duration = Duration::ZERO;
    const REFUSED: &str = "a zero timeout";
    let mutexes = [
        exclusive::<Mutex<()>>("bisim").overhead(REFUSED, |bencher| {
            refused::<Mutex<()>>(bencher, |it| it.try_lock_for(ZERO).is_some())
        }),
        exclusive::<std::sync::Mutex<()>>("std"),
        exclusive::<parking_lot::Mutex<()>>("parking_lot").overhead(REFUSED, |bencher| {
            refused::<parking_lot::Mutex<()>>(bencher, |it| it.try_lock_for(ZERO).is_some())
        }),
        exclusive::<TicketLock<()>>("TicketLock"),
        exclusive::<parking_lot::FairMutex<()>>("FairMutex"),
        exclusive::<OnePermit>("one permit"),
    ];

    let rw_locks = [
        shared::<RwLock<()>>("bisim"),
        shared::<std::sync::RwLock<()>>("std"),
        shared::<parking_lot::RwLock<()>>("parking_lot"),
    ];

    let semaphores = [
        shared::<Permits>("bisim").overhead(REFUSED, |bencher| {
            refused::<Permits>(bencher, |it| it.acquire_for(1, ZERO).is_ok())
        }),
        // tokio has no timeout without a runtime, and offers this call instead.
        shared::<tokio::sync::Semaphore>("tokio").overhead(REFUSED, |bencher| {
            refused::<tokio::sync::Semaphore>(bencher, |it| it.try_acquire().is_ok())
        }),
    ];
    compare(&[("Mutex", &mutexes), ("RwLock", &rw_locks), ("Permits", &semaphores)]);
}
