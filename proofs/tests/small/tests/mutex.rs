//! Checks `impls/small/mutex.rs`: its properties and steps under loom, and real threads.

use std::cell::Cell;
use std::{panic, thread};

use bisim_small::mutex::{Guard, Mutex};
use bisim_small_harness::{Programs, Report, Sampling, check_mutex};
use proptest::prelude::{Strategy, any};

bisim_small_proofs::mutex_on_stand_in!(explored);

#[test]
fn the_mutex_keeps_its_properties_and_follows_its_model() {
    let ask = |question| check_mutex!(explored, question, Sampling::from_environment());
    Report::of_threads("mutex", ask).assert_holds();
}

/// The calls are `lock` for true, and `try_lock` for false. Each thread repeats all of them.
#[test]
fn the_mutex_excludes_real_threads() {
    let programs = Programs {
        cases: 16,
        setups: vec![2, 3, 8],
        calls: any::<bool>().boxed(),
        max_calls: 4,
        rule: None,
        goals: &[],
    };
    let answer = programs.check(Sampling::from_environment(), |&threads, calls| {
        let mutex = Mutex::new(0);
        let count_entries = || {
            let calls = calls.iter().cycle().take(20);
            let guards = calls.filter_map(|&waits| match waits {
                true => Some(mutex.lock()),
                false => mutex.try_lock(),
            });
            guards.map(increment_slowly).count()
        };
        let entries: usize = thread::scope(|scope| {
            let threads: Vec<_> = (0..threads).map(|_| scope.spawn(count_entries)).collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).sum()
        });
        assert_eq!(*mutex.lock(), entries, "two threads held the lock at once");
    });
    answer.assert_holds();
}

/// Sleeps between its read and its write, so that other threads find the lock held.
fn increment_slowly(mut guard: Guard<'_, usize>) {
    let value = *guard;
    thread::sleep(std::time::Duration::from_micros(1));
    *guard = value + 1;
}

#[test]
fn a_panic_unlocks_the_mutex() {
    static MUTEX: Mutex<u32> = Mutex::new(0);
    let result = panic::catch_unwind(panic::AssertUnwindSafe(|| {
        let mut guard = MUTEX.try_lock().expect("a new mutex is free");
        *guard = 1;
        panic::resume_unwind(Box::new(()));
    }));
    assert!(result.is_err());
    assert_eq!(MUTEX.try_lock().as_deref(), Some(&1));
}

/// The test of properties has the converse: the traits that these types must not implement.
#[test]
fn threads_can_share_all_that_is_safe_to_share() {
    fn share<T: Send + Sync>() {}
    share::<Mutex<Cell<u8>>>();
    share::<Guard<'_, u8>>();
}
