//! The first programs of a Go tutorial, with tasks in place of goroutines.
//! `cargo run --release --example goroutines`

use std::sync::Arc;

use bisim::channel::{Receiver, Sender, bounded, rendezvous};
use bisim::counter::LockedCounter;
use bisim::lock::{TokenLock, WaitGroup};
use bisim::task;

/// Ten tasks increment a counter a hundred times each.
async fn count_under_a_mutex() -> u64 {
    let (counter, group) = (Arc::new(LockedCounter::new()), Arc::new(WaitGroup::new()));
    for _ in 0..10 {
        let counter = Arc::clone(&counter);
        group.spawn(async move {
            for _ in 0..100 {
                counter.add(1);
            }
        });
    }
    // Without this line, the result could be anything from 0 to 1,000.
    group.wait_async().await;
    counter.get()
}

/// Ten tasks take turns, under a lock that is a channel with room for one token.
async fn take_turns() -> Vec<u64> {
    let (lock, (log, entries)) = (Arc::new(TokenLock::new()), bounded(1));
    for number in 0..10 {
        let (lock, log) = (Arc::clone(&lock), log.clone());
        task::spawn(async move {
            // Unlike a mutex's guard, the token may be held while the task waits.
            let _token = lock.wait_async().await;
            log.send_async(number).await?;
            log.send_async(number).await
        });
    }
    drop(log);
    collect(entries).await
}

/// One task owns a count. The others send it an addition, and a channel for the new count.
async fn count_by_channel() -> Vec<u64> {
    let (owner, additions) = rendezvous::<(u64, Sender<u64>)>();
    task::spawn(async move {
        let mut count = 0;
        while let Ok((addition, reply)) = additions.recv_async().await {
            count += addition;
            _ = reply.send_async(count).await;
        }
    });

    let (reply, counts) = rendezvous();
    for _ in 0..10 {
        let (owner, reply) = (owner.clone(), reply.clone());
        task::spawn(async move { owner.send_async((1, reply)).await });
    }
    drop(reply);
    collect(counts).await
}

/// Three executors take jobs from one queue, and send back the results.
async fn square_in_a_pool() -> u64 {
    let ((queue, jobs), (done, results)) = (bounded::<u64>(4), rendezvous());
    for (jobs, done) in vec![(jobs, done); 3] {
        task::spawn(async move {
            while let Ok(job) = jobs.recv_async().await {
                _ = done.send_async(job * job).await;
            }
        });
    }
    task::spawn(async move {
        for job in 1..=10 {
            _ = queue.send_async(job).await;
        }
    });
    collect(results).await.iter().sum()
}

/// Returns the first `count` primes. Each has a task that drops its multiples from the numbers.
async fn sieve(count: usize) -> Vec<u64> {
    let (numbers, mut candidates) = rendezvous();
    // Go would leave these tasks behind. Here a send fails once its receiver is dropped.
    task::spawn(async move {
        let mut number = 2_u64;
        while numbers.send_async(number).await.is_ok() {
            number += 1;
        }
    });

    let mut primes = Vec::new();
    while primes.len() < count {
        let prime = candidates.recv_async().await.expect("the numbers do not end");
        primes.push(prime);
        let (survivors, next) = rendezvous();
        task::spawn(async move {
            while let Ok(number) = candidates.recv_async().await {
                if !number.is_multiple_of(prime) && survivors.send_async(number).await.is_err() {
                    break;
                }
            }
        });
        candidates = next;
    }
    primes
}

/// Receives values until the last sender is dropped.
async fn collect(receiver: Receiver<u64>) -> Vec<u64> {
    let mut values = Vec::new();
    while let Ok(value) = receiver.recv_async().await {
        values.push(value);
    }
    values
}

fn main() {
    task::block_on(async {
        println!("count under a mutex: {}", count_under_a_mutex().await);
        println!("turns under a lock: {:?}", take_turns().await);
        println!("counts by channel: {:?}", count_by_channel().await);
        println!("sum of ten squares: {}", square_in_a_pool().await);
        println!("primes: {:?}", sieve(10).await);
    });
}

#[test]
fn each_program_has_its_result() {
    task::block_on(async {
        assert_eq!(count_under_a_mutex().await, 1_000);
        let turns = take_turns().await;
        assert!(turns.len() == 20 && turns.chunks(2).all(|turn| turn[0] == turn[1]), "{turns:?}");
        assert_eq!(count_by_channel().await, Vec::from_iter(1..=10));
        assert_eq!(square_in_a_pool().await, 385);
        assert_eq!(sieve(100).await.last(), Some(&541));
    });
}
