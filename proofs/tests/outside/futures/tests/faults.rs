//! Releases that must fail. `plain.rs` shows the faults of the latest releases without Bisim.

use std::sync::Arc;

use bisim_conformance::ready::{Channel, Lock};
use bisim_conformance::{Report, Test, Verdict};

use crate::notify::{self, Call, Kind, tokio_notify};

/// Asserts that `check` fails from each of five seeds, and that some report says `symptom`.
#[track_caller]
pub fn finds(symptom: &str, check: impl Fn(Test) -> Report) {
    let mut texts = Vec::new();
    for seed in (0..5).map(|seed| seed * 1_000_000) {
        let report = check(Test::new().seed(seed));
        assert_eq!(report.verdict(), Verdict::Violated, "{report}");
        println!("from seed {seed}, case {} fails", report.seed().unwrap() - seed + 1);
        texts.push(report.to_string());
    }
    let says = |text: &&String| Vec::from_iter(text.split_whitespace()).join(" ").contains(symptom);
    println!("{}", texts.iter().find(says).unwrap_or_else(|| panic!("{}", texts.join("\n"))));
}

fn async_lock_rwlock() -> Lock<async_lock::RwLock<()>> {
    Lock::new(|| async_lock::RwLock::new(()))
}

#[test]
fn thingbuf_loses_the_wake_up_of_a_dropped_send() {
    let new = thingbuf::mpsc::channel::<u8>;
    finds("both wait for ever", |test| test.channel(channel!(Channel::mpsc(new), send, recv)));
}

#[test]
fn async_lock_rwlock_hangs_beside_a_finished_write() {
    finds("keeps its finished future", |test| {
        test.lock(async_lock_rwlock().read(|it| it.read()).write(|it| it.write()))
    });
}

#[test]
fn async_lock_readers_wake_each_other() {
    finds("polled without end", |test| {
        let lock = async_lock_rwlock().read(async |it| it.read().await);
        test.lock(lock.write(async |it| it.write().await))
    });
}

#[test]
fn async_lock_semaphore_hangs_beside_a_finished_acquire() {
    finds("keeps its finished future", |test| {
        test.lock(Lock::with_permits(async_lock::Semaphore::new).acquire(|it| it.acquire()))
    });
}

#[test]
fn futures_intrusive_wakes_nobody_behind_a_dropped_waiter() {
    let fair = |permits| futures_intrusive::sync::Semaphore::new(true, permits);
    finds("drops its pending future", |test| test.lock(weighted!(fair)));
}

#[test]
fn kanal_keeps_the_first_waker_of_a_send() {
    let kanal = || {
        Channel::mpmc(kanal::bounded_async)
            .send(async |tx, value| tx.send(value).await.is_ok())
            .recv(async |rx| rx.recv().await.ok())
    };
    finds("call `may_lose_values`", |test| test.channel(kanal()));
    finds("wakes an old waker", |test| test.channel(kanal().may_lose_values()));
}

#[test]
fn flume_exceeds_its_capacity() {
    finds("more values than its capacity", |test| {
        let channel = channel!(Channel::mpmc(flume::bounded), send_async, recv_async, ok);
        test.channel(channel.exact_capacity())
    });
}

#[test]
fn old_channels() {
    finds("wakes an old waker", |test| {
        test.channel(channel!(Channel::mpmc(loole_04::bounded), send_async, recv_async, ok))
    });
    finds("is the oldest value", |test| {
        test.channel(channel!(Channel::mpmc(flume_09::bounded), send_async, recv_async, ok))
    });
}

#[test]
fn old_locks() {
    use embassy_sync_08::blocking_mutex::raw::CriticalSectionRawMutex as Raw;
    use embassy_sync_08::semaphore::{FairSemaphore, Semaphore as _};

    finds("the lock is free", |test| {
        test.lock(Lock::new(|| tokio_02::sync::Mutex::new(())).lock(|it| it.lock()))
    });
    finds("could be served", |test| test.lock(weighted!(FairSemaphore::<Raw, 8>::new)));
}

#[test]
fn old_notifications() {
    use event_listener_1::Event;

    finds("will never return", |test| tokio_notify!(test, tokio_03));
    finds("wakes an old waker", |test| {
        notify::check(test, Kind::Event, Event::new, async |event, call| match call {
            Call::Wait => event.listen().await,
            _ => event.notify_additional(1),
        })
    });
}

/// Nothing tells an endless poll from a slow one. This poll keeps a core busy until the process
/// ends, so the script runs it alone.
#[test]
#[ignore = "it leaves a thread spinning"]
fn deep_old_async_lock_never_leaves_a_poll() {
    let semaphore = Lock::with_permits(|count| Arc::new(async_lock_2::Semaphore::new(count)));
    let report = Test::new().lock(semaphore.acquire(|it| it.acquire_arc()));
    assert_eq!(report.verdict(), Verdict::Truncated, "{report}");
    assert!(report.to_string().contains("has not returned from a poll"), "{report}");
    println!("{report}");
}
