//! Checks `impls/small/counter.rs`: its properties and steps under loom, and real threads.

use std::sync::Barrier;
use std::thread;

use bisim_small::counter::Counter;
use bisim_small_harness::{Programs, Report, Sampling, check_counter};
use proptest::prelude::Strategy;

bisim_small_proofs::counter_on_stand_in!(explored);

#[test]
fn the_counter_keeps_its_properties_and_follows_its_model() {
    let ask = |question| check_counter!(explored, question, Sampling::from_environment());
    Report::of_threads("counter", ask).assert_holds();
}

const THREADS: usize = 4;

/// The setup is the limit, and a call is a signed amount. Each thread repeats all calls.
#[test]
fn the_counter_counts_each_call_of_real_threads_once() {
    let programs = Programs {
        cases: 16,
        setups: vec![5, 1_000, u64::MAX],
        calls: (-3..=3_i64).boxed(),
        max_calls: 6,
        rule: None,
        goals: &[],
    };
    let answer = programs.check(Sampling::from_environment(), |&limit, amounts| {
        let (counter, start) = (Counter::new(limit), Barrier::new(THREADS));
        let succeeds = |amount: &&i64| {
            let size = amount.unsigned_abs();
            let reply = if **amount < 0 { counter.subtract(size) } else { counter.add(size) };
            let (Ok(count) | Err(count)) = reply;
            assert!(count <= limit, "the count {count} exceeds the limit {limit}");
            reply.is_ok()
        };
        let sum_successes = || {
            start.wait();
            amounts.iter().cycle().take(20_000).filter(succeeds).sum::<i64>()
        };
        let sum: i64 = thread::scope(|scope| {
            let threads = [(); THREADS].map(|()| scope.spawn(sum_successes));
            threads.into_iter().map(|thread| thread.join().unwrap()).sum()
        });
        assert_eq!(i128::from(counter.get()), sum.into(), "the count is not the sum of the calls");
    });
    answer.assert_holds();
}
