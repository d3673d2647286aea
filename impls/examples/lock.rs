//! A deadlock of two threads that lock two accounts in different orders, and the order that avoids
//! it. `cargo run --example lock`

use std::sync::Barrier;
use std::thread;
use std::time::Duration;

use bisim::lock::Mutex;

/// Locks the account that pays, and then the other. Returns whether that was possible.
fn locks_both(from: &Mutex<i64>, to: &Mutex<i64>, other_thread: &Barrier) -> bool {
    let _from = from.lock();
    other_thread.wait();
    let to = to.try_lock_for(Duration::from_millis(50));
    other_thread.wait();
    to.is_some()
}

/// Transfers one coin. Every thread locks the account with the smaller number first, so that no
/// thread waits for one that waits for it.
fn transfer(accounts: &[Mutex<i64>], from: usize, to: usize) {
    let mut first = accounts[from.min(to)].lock();
    let mut second = accounts[from.max(to)].lock();
    let (payer, payee) =
        if from < to { (&mut *first, &mut *second) } else { (&mut *second, &mut *first) };
    *payer -= 1;
    *payee += 1;
}

fn main() {
    let accounts = [100, 100, 100].map(Mutex::new);
    let [a, b, _] = &accounts;
    let both = &Barrier::new(2);
    let locked = thread::scope(|scope| {
        let other = scope.spawn(|| locks_both(b, a, both));
        (locks_both(a, b, both), other.join().expect("no thread panics"))
    });
    println!("a to b and b to a, in different orders: {locked:?}, each waits for the other");
    assert_eq!(locked, (false, false));

    let accounts = &accounts;
    thread::scope(|scope| {
        for (from, to) in [(0, 1), (1, 0), (1, 2), (2, 1), (2, 0), (0, 2)] {
            scope.spawn(move || (0..100_000).for_each(|_| transfer(accounts, from, to)));
        }
    });
    let balances = accounts.each_ref().map(|account| *account.lock());
    println!("600000 transfers in one order: {balances:?}, 300 in all");
    assert_eq!(balances, [100; 3]);
}

#[test]
fn it_runs() {
    main();
}
