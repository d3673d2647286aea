//! The counters beside a number under parking_lot's mutex.
//!
//! An addition has no work inside, so all rows are empty loops. In the contended row, the time is
//! that of one thread's addition while a second thread adds too. [`bisim_benches::load`] explains
//! the arguments.

use std::hint::black_box;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread;

use bisim::counter::{ActorCounter, AtomicCounter, LockedCounter, RwLockedCounter, StripedCounter};
use bisim_benches::load::{Subject, compare};
use criterion::Bencher;

const ADD: &str = "add";

/// Times `add` while a second thread calls it too.
fn contended<R>(bencher: &mut Bencher<'_>, add: impl Fn() -> R + Sync) {
    let is_adding = AtomicBool::new(false);
    thread::scope(|scope| {
        scope.spawn(|| {
            is_adding.store(true, Relaxed);
            while is_adding.load(Relaxed) {
                // The flag may share a cache line with the counter, so it is read seldom.
                (0..1_000).for_each(|_| _ = black_box(add()));
            }
        });
        while !is_adding.load(Relaxed) {
            thread::yield_now();
        }
        bencher.iter(&add);
        is_adding.store(false, Relaxed);
    });
}

/// Returns the cases of a counter, given its constructor and its two calls.
macro_rules! cases {
    ($name:literal, $new:expr, |$counter:ident| $add:expr, $read:expr) => {
        Subject::new($name)
            .overhead(ADD, |bencher| {
                let $counter = black_box($new);
                bencher.iter(|| $add)
            })
            .overhead("add, contended", |bencher| {
                let $counter = black_box($new);
                contended(bencher, || $add);
            })
            .overhead("read", |bencher| {
                let $counter = black_box($new);
                bencher.iter(|| $read)
            })
    };
}

fn main() {
    let subjects = [
        cases!("striped", StripedCounter::new(), |it| it.add(1), it.sum()),
        cases!("atomic", AtomicCounter::new(), |it| it.add(1), it.get()),
        cases!("locked", LockedCounter::new(), |it| it.add(1), it.get()),
        cases!("rw-locked", RwLockedCounter::new(), |it| it.add(1), it.get()),
        cases!("parking_lot", parking_lot::Mutex::new(0_u64), |it| *it.lock() += 1, *it.lock()),
        Subject::new("actor").overhead(ADD, |bencher| {
            let counter = ActorCounter::start();
            let handle = counter.handle();
            bencher.iter(|| handle.add(1))
        }),
    ];
    compare(&[("counters", &subjects)]);
}
