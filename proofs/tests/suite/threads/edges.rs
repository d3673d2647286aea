//! The production build on the kernel's futex, at values that no explorer reaches: time-outs of
//! whole seconds, many sleepers, and counts past a byte or a word. A lost wake-up hangs.

use std::thread;
use std::time::{Duration, Instant};

use bisim::channel::{self, Select};
use bisim::lock::{Mutex, RawRwLock, RwLock, Semaphore, TicketLock, TokenLock, WaitGroup};

/// More than 16 bits can count.
const MANY: u32 = 70_000;

/// A call with a time-out, and its name. It returns whether it has succeeded.
type TimedCall<'a> = (&'static str, &'a (dyn Fn(Duration) -> bool + Sync));

/// Each call is made twice while it cannot succeed. The call whose time-out has seconds and a
/// fraction must fail, and not early. Then the way is cleared, and the call with an hour succeeds.
#[test]
fn a_time_out_of_whole_seconds_does_not_end_early() {
    let (mutex, rw_lock, token) = (Mutex::new(()), RwLock::new(()), TokenLock::new());
    let (semaphore, group) = (Semaphore::new(0), WaitGroup::new());
    let ((to_empty, empty), (full, from_full)) = (channel::unbounded(), channel::rendezvous());
    let calls: [TimedCall<'_>; 9] = [
        ("mutex", &|timeout| mutex.try_lock_for(timeout).is_some()),
        ("read", &|timeout| rw_lock.try_read_for(timeout).is_some()),
        ("write", &|timeout| rw_lock.try_write_for(timeout).is_some()),
        ("token", &|timeout| token.wait_for(timeout).is_some()),
        ("semaphore", &|timeout| semaphore.acquire_for(timeout)),
        ("wait group", &|timeout| group.wait_for(timeout)),
        ("send", &|timeout| full.send_timeout((), timeout).is_ok()),
        ("recv", &|timeout| empty.recv_timeout(timeout).is_ok()),
        ("select", &|timeout| Select::new().recv(&empty, |_| ()).wait_timeout(timeout).is_some()),
    ];
    let held = (mutex.lock(), rw_lock.write(), token.wait(), group.enter());
    let (short, long) = (Duration::from_millis(1_200), Duration::from_hours(1));
    thread::scope(|scope| {
        let start = |timeout| {
            calls.map(|(name, call)| {
                scope.spawn(move || {
                    let begun = Instant::now();
                    (name, call(timeout), begun.elapsed())
                })
            })
        };
        let patient = start(long);
        let expired = start(short).map(|thread| thread.join().expect("no call panics"));
        drop(held);
        semaphore.release();
        assert_eq!([to_empty.send(()), to_empty.send(())], [Ok(()); 2]);
        let receives = scope.spawn(|| from_full.recv());
        let served = patient.map(|thread| thread.join().expect("no call panics"));
        full.close();
        for (name, succeeded, waited) in expired {
            assert!(!succeeded && waited >= short, "{name}: {succeeded} after {waited:?}");
        }
        assert!(served.iter().all(|(_, succeeded, _)| *succeeded), "{served:?}");
        assert_eq!(receives.join().expect("no call panics"), Ok(()));
    });
}

#[test]
fn every_one_of_many_sleepers_is_woken() {
    const THREADS: u32 = 300;
    let (gate, lock, semaphore) = (WaitGroup::new(), RwLock::new(()), Semaphore::new(0));
    let (sender, receiver) = channel::bounded::<()>(1);
    let arrived = [(); 4].map(|()| WaitGroup::new());
    let waits: [&(dyn Fn() + Sync); 4] =
        [&|| gate.wait(), &|| drop(lock.read()), &|| semaphore.acquire(), &|| {
            assert!(receiver.recv().is_err())
        }];
    arrived.iter().for_each(|group| group.add(THREADS));
    let (working, writing) = (gate.enter(), lock.write());
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                for (arrived, wait) in arrived.iter().zip(waits) {
                    arrived.done();
                    wait();
                }
            });
        }
        arrived[0].wait();
        drop(working);
        arrived[1].wait();
        drop(writing);
        arrived[2].wait();
        (0..THREADS).for_each(|_| semaphore.release());
        arrived[3].wait();
        drop(sender);
    });
    assert!(!semaphore.try_acquire() && lock.try_write().is_some());
}

#[test]
fn the_locks_count_past_sixteen_bits() {
    let (lock, group, ticket) = (RawRwLock::new(), WaitGroup::new(), TicketLock::new(()));
    for _ in 0..MANY {
        assert!(lock.try_read() && !lock.try_write());
        let _turn = ticket.lock();
        assert!(ticket.try_lock().is_none());
    }
    group.add(MANY);
    for left in (1..=MANY).rev() {
        assert!(!lock.try_write());
        assert!(!left.is_power_of_two() || !group.wait_for(Duration::ZERO));
        lock.unlock_read();
        group.done();
    }
    assert!(lock.try_write() && group.wait_for(Duration::ZERO) && ticket.try_lock().is_some());

    let semaphore = Semaphore::new(0);
    let most = Semaphore::MOST_PERMITS as usize;
    assert_eq!((0..MANY).filter(|_| semaphore.try_release()).count(), most);
    assert_eq!((0..MANY).filter(|_| semaphore.try_acquire()).count(), most);
}

/// The values take 4 MiB, so that the buffer grows and shrinks again.
#[test]
fn a_long_buffer_keeps_its_order_and_its_bound() {
    let (sender, receiver) = channel::bounded(MANY as usize);
    assert!((0..MANY).all(|number| sender.try_send([number; 16]).is_ok()));
    assert!(sender.try_send([0; 16]).is_err());
    assert!(receiver.try_iter().eq((0..MANY).map(|number| [number; 16])));
}

#[test]
fn a_select_among_many_channels_names_the_one_that_serves_it() {
    let channels: Vec<_> = (0..300).map(|_| channel::rendezvous()).collect();
    for chosen in [0, 127, 128, 255, 256, 299] {
        thread::scope(|scope| {
            // The attempt succeeds only when the select waits in the queue.
            scope.spawn(|| {
                while channels[chosen].0.try_send(chosen).is_err() {
                    thread::yield_now();
                }
            });
            let cases = channels.iter().enumerate();
            let select = cases.fold(Select::new(), |select, (case, (_, receiver))| {
                select.recv(receiver, move |value| (case, value))
            });
            assert_eq!(select.wait(), (chosen, Ok(chosen)));
        });
    }
}
