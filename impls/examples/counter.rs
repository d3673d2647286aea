//! Four counters, and the time that each takes for an addition when four threads count at once.
//! `cargo run --release --example counter`

use std::thread;
use std::time::Instant;

use bisim::counter::{ActorCounter, AtomicCounter, LockedCounter, StripedCounter};

const THREADS: u64 = 4;

/// Lets each thread add 1 so many times, and prints the time for one addition.
fn measure(name: &str, additions: u64, add: impl Fn() + Sync) {
    let began = Instant::now();
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| (0..additions).for_each(|_| add()));
        }
    });
    let each = began.elapsed().as_nanos() / u128::from(THREADS * additions);
    println!("{name:15} {each:6} ns");
}

fn main() {
    const MANY: u64 = 500_000;
    let (striped, atomic, locked) =
        (StripedCounter::new(), AtomicCounter::new(), LockedCounter::new());
    measure("StripedCounter", MANY, || striped.add(1));
    measure("AtomicCounter", MANY, || _ = atomic.add(1));
    measure("LockedCounter", MANY, || _ = locked.add(1));
    assert_eq!([striped.sum(), atomic.get(), locked.get()], [THREADS * MANY; 3]);

    // An addition is a message to the thread that owns the count, and one back.
    const FEW: u64 = 5_000;
    let actor = ActorCounter::start();
    let handle = actor.handle();
    measure("ActorCounter", FEW, || assert!(handle.add(1).is_ok()));
    assert_eq!(actor.stop(), THREADS * FEW);
}

#[test]
fn it_runs() {
    main();
}
