//! The condition variable under load, beside those of the standard library and of parking_lot.
//!
//! Each waits with the mutex of its own library, and notifies while it holds the lock. The wait is
//! the time that a thread needs to get the lock with its condition true.
//! [`bisim_benches::load`] explains the tables and the arguments.
//!
//! An operation passes one value from a producer to a consumer, as in `BlockingQueue`. Each of them
//! works for 1 µs inside the lock.
//!
//! - *Ping-pong*: the buffer holds one value, so two threads take turns. Each works for 3 µs
//!   outside the lock.
//! - *4 to 4*: four producers and four consumers share a buffer of 4. Each works for 5 µs outside.

use std::hint::black_box;
use std::ops::DerefMut;

use bisim_benches::load::{Figures, Subject, compare, run_each, work};

/// The data under the mutex.
#[derive(Default)]
struct Buffer {
    values: usize,
    /// Whether a thread has seen the end of the round. No thread waits after that.
    is_closed: bool,
}

/// A condition variable, with the mutex of its library.
trait Condition: Default + Sync {
    type Mutex: Default + Sync;

    /// Locks the mutex, and waits while `blocked` returns `true`.
    fn lock_when<'a>(
        &self,
        mutex: &'a Self::Mutex,
        blocked: impl FnMut(&mut Buffer) -> bool,
    ) -> impl DerefMut<Target = Buffer> + 'a;

    fn one(&self);

    fn all(&self);
}

/// Implements `Condition` for a library, given its way to wait.
macro_rules! condition {
    ($($library:ident)::+, |$condvar:ident, $mutex:ident, $blocked:ident| $wait:expr) => {
        impl Condition for $($library)::+::Condvar {
            type Mutex = $($library)::+::Mutex<Buffer>;

            fn lock_when<'a>(
                &self,
                $mutex: &'a Self::Mutex,
                $blocked: impl FnMut(&mut Buffer) -> bool,
            ) -> impl DerefMut<Target = Buffer> + 'a {
                let $condvar = self;
                $wait
            }

            fn one(&self) {
                self.notify_one();
            }

            fn all(&self) {
                self.notify_all();
            }
        }
    };
}

condition!(bisim::lock, |condvar, mutex, blocked| {
    let mut guard = mutex.lock();
    condvar.wait_while(&mut guard, blocked);
    guard
});
condition!(parking_lot, |condvar, mutex, blocked| {
    let mut guard = mutex.lock();
    condvar.wait_while(&mut guard, blocked);
    guard
});
condition!(std::sync, |condvar, mutex, blocked| {
    let guard = mutex.lock().and_then(|guard| condvar.wait_while(guard, blocked));
    guard.expect("no thread panics under the lock")
});

/// Runs `pairs` producers and as many consumers. Each value counts as one operation.
fn buffer<C: Condition>(capacity: usize, pairs: usize, outside: u64) -> Figures {
    let (mutex, not_full, not_empty) = (C::Mutex::default(), C::default(), C::default());
    run_each(2 * pairs, |thread, meter| {
        let produces = thread < pairs;
        let (own, other, limit) =
            if produces { (&not_full, &not_empty, capacity) } else { (&not_empty, &not_full, 0) };
        loop {
            let blocked = |buffer: &mut Buffer| buffer.values == limit && !buffer.is_closed;
            let mut buffer = meter.time(|| own.lock_when(&mutex, blocked));
            if buffer.is_closed || !meter.runs() {
                buffer.is_closed = true;
                return [own, other].into_iter().for_each(C::all);
            }
            work(1);
            buffer.values = if produces { buffer.values + 1 } else { buffer.values - 1 };
            other.one();
            drop(buffer);
            work(outside);
            meter.count(produces.into());
        }
    })
}

fn cases<C: Condition>(name: &'static str) -> Subject {
    Subject::new(name)
        .load("ping-pong", || buffer::<C>(1, 1, 3))
        .load("4 to 4", || buffer::<C>(4, 4, 5))
        .overhead("a notification without a waiter", |bencher| {
            let condvar = C::default();
            bencher.iter(|| black_box(&condvar).one())
        })
}

fn main() {
    let subjects = [
        cases::<bisim::lock::Condvar>("bisim"),
        cases::<std::sync::Condvar>("std"),
        cases::<parking_lot::Condvar>("parking_lot"),
    ];
    compare(&[("Condvar", &subjects)]);
}
