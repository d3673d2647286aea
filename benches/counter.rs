//! The counters beside a number under parking_lot's mutex.
//!
//! An addition has no work inside, so all rows are empty loops. In the contended row, the time is
//! that of one thread's addition while a second thread adds too. [`bisim_benches::load`] explains
//! the table and the arguments.

use std::hint::black_box;
use std::thread;

use bisim::counter::{ActorCounter, AtomicCounter, LockedCounter, RwLockedCounter, StripedCounter};
use bisim_benches::load::{Subject, compare, empty_loop};

const ADD: &str = "add";

/// Returns the cases of a counter, given its constructor and its two calls.
macro_rules! cases {
    ($name:literal, $new:expr, |$counter:ident| $add:expr, $read:expr) => {
        Subject::new($name)
            .overhead(ADD, || {
                let $counter = black_box($new);
                empty_loop(|| $add)
            })
            .overhead("add, contended", || {
                let $counter = black_box($new);
                thread::scope(|scope| {
                    scope.spawn(|| empty_loop(|| $add));
                    empty_loop(|| $add)
                })
            })
            .overhead("read", || {
                let $counter = black_box($new);
                empty_loop(|| $read)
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
        Subject::new("actor").overhead(ADD, || {
            let counter = ActorCounter::start();
            let handle = counter.handle();
            empty_loop(|| handle.add(1))
        }),
    ];
    compare("counters", &subjects);
}
