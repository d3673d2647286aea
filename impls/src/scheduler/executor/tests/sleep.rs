//! The eventcount on which workers sleep.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::thread;

use crate::scheduler::Sleep;
use crate::sync::watchdog::watched;

#[test]
fn an_event_after_the_announcement_is_not_slept_through() {
    watched(|| {
        let sleep = Sleep::new();
        let epoch = sleep.announce();
        sleep.notify_one();
        sleep.sleep(epoch);
        sleep.retire();
        // Nobody is idle: this is no event.
        sleep.notify_one();
        let epoch = sleep.announce();
        sleep.notify_all();
        sleep.sleep(epoch);
        sleep.retire();
    });
}

#[test]
fn a_sleeper_misses_nothing() {
    watched(|| {
        let (sleep, tasks) = (Arc::new(Sleep::new()), Arc::new(AtomicU32::new(0)));
        let worker = {
            let (sleep, tasks) = (Arc::clone(&sleep), Arc::clone(&tasks));
            thread::spawn(move || {
                for seen in 0..10_000 {
                    while tasks.load(SeqCst) == seen {
                        let epoch = sleep.announce();
                        if tasks.load(SeqCst) == seen {
                            sleep.sleep(epoch);
                        }
                        sleep.retire();
                    }
                }
            })
        };
        for _ in 0..10_000 {
            tasks.fetch_add(1, SeqCst);
            sleep.notify_one();
        }
        worker.join().unwrap();
    });
}
