//! An executor that splits work among its threads, and keeps the panic of a task to that task.
//! `cargo run --release --example scheduler`

use std::time::Instant;

use bisim::scheduler::Executor;

/// Counts the primes in a range. Halves of it are subtasks, which idle threads steal.
fn primes(executor: &Executor, from: u32, to: u32) -> usize {
    if to - from < 1_000 {
        let is_prime =
            |n: &u32| *n > 1 && (2..).take_while(|d| d * d <= *n).all(|d| !n.is_multiple_of(d));
        return (from..to).filter(is_prime).count();
    }
    let middle = from + (to - from) / 2;
    let halves = executor.join(|| primes(executor, from, middle), || primes(executor, middle, to));
    halves.0 + halves.1
}

fn main() {
    for workers in [1, 2, 4] {
        let (executor, began) = (Executor::new(workers), Instant::now());
        let count = executor.run(|| primes(&executor, 0, 1_000_000));
        println!("workers: {workers}, primes below a million: {count}, {:.0?}", began.elapsed());
        assert_eq!(count, 78_498);
    }
    // The panic of a task reaches the thread that waits for it, and no other task.
    let executor = Executor::new(1);
    let spawn = |divisor: u32| executor.spawn(move || 10 / divisor).expect("it accepts tasks");
    for task in [spawn(0), spawn(5)] {
        match task.join() {
            Ok(quotient) => println!("a task returned {quotient}"),
            Err(why) => println!("a task failed: {why}"),
        }
    }
}

#[test]
fn it_runs() {
    main();
}
