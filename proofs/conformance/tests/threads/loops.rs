//! Code that spins, retries or polls.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use bisim_conformance::Verdict::{Holds, Violated};
use bisim_conformance::stand_ins::sync::atomic::AtomicBool;
use bisim_conformance::stand_ins::sync::{Condvar, Mutex, mpsc};
use bisim_conformance::stand_ins::thread;
use bisim_conformance::{Report, Test};

use super::{Gate, check_with, gate};
use crate::ends;

const SECOND: Duration = Duration::from_secs(1);

#[derive(Default)]
struct Flags {
    atomic: AtomicBool,
    locked: Mutex<bool>,
    opened: Condvar,
}

impl Flags {
    fn open(&self) {
        self.atomic.store(true, SeqCst);
        *self.locked.lock().unwrap() = true;
    }
}

/// Checks a gate whose wait tries `is_open` up to `spins` times, and then takes its `slow_path`.
fn spinning(spins: usize, is_open: fn(&Flags) -> bool, slow_path: fn(&Flags)) -> Report {
    gate(Test::new().cases(400), move |flags: &Flags, call| match call {
        Gate::Open => flags.open(),
        Gate::Wait if (0..spins).any(|_| is_open(flags)) => {}
        Gate::Wait => slow_path(flags),
    })
}

#[test]
fn the_slow_path_behind_a_long_spin_is_reached() {
    let spins: [fn(&Flags) -> bool; 3] = [
        |it| it.atomic.load(SeqCst),
        |it| it.atomic.compare_exchange(true, true, SeqCst, SeqCst).is_ok(),
        |it| it.locked.try_lock().is_ok_and(|is_open| *is_open),
    ];
    for is_open in spins {
        let unnotified =
            |it: &Flags| drop(it.opened.wait_while(it.locked.lock().unwrap(), |it| !*it));
        let report = spinning(200, is_open, unnotified);
        let steps = ends(&report, Violated, "will never return");
        assert!(steps.iter().any(|step| step.ends_with(" further steps, not shown")), "{report}");

        ends(&spinning(512, is_open, |_| ()), Violated, "the call must wait");
        let polls = |it: &Flags| {
            while !it.atomic.load(SeqCst) {
                thread::yield_now();
            }
        };
        ends(&spinning(200, is_open, polls), Holds, "calls");
    }
}

#[test]
fn a_request_that_is_repeated_after_a_timeout_is_answered_in_the_end() {
    let report = check_with(Test::new().cases(100), |(): &()| {
        loop {
            let (reply, replies) = mpsc::channel();
            let server = thread::spawn(move || {
                (0..20).for_each(|_| thread::yield_now());
                _ = reply.send(());
            });
            let is_answered = replies.recv_timeout(SECOND).is_ok();
            server.join().unwrap();
            if is_answered {
                break;
            }
        }
    });
    ends(&report, Holds, "calls");
}

#[test]
fn a_polling_worker_leaves_its_static_mutex_unlocked() {
    static POLLS: Mutex<u64> = Mutex::new(0);
    let report = gate(Test::new().cases(200), |flags: &Arc<Flags>, call| {
        if *call == Gate::Open {
            return flags.open();
        }
        let flags = Arc::clone(flags);
        let worker = thread::spawn(move || {
            while !flags.atomic.load(SeqCst) {
                let mut polls = POLLS.lock().unwrap();
                thread::yield_now();
                *polls += 1;
                drop(polls);
                thread::sleep(SECOND);
            }
        });
        worker.join().unwrap();
    });
    ends(&report, Holds, "calls");
}

#[test]
fn a_wake_up_that_is_lost_behind_a_timeout_fails_only_if_that_timeout_is_ignored() {
    let safety_net = |flags: &Flags, call: &Gate| {
        if *call == Gate::Open {
            return flags.open();
        }
        let mut is_open = flags.locked.lock().unwrap();
        while !*is_open {
            is_open = flags.opened.wait_timeout(is_open, 60 * SECOND).unwrap().0;
        }
    };
    let test = Test::new().cases(200);
    ends(&gate(test, safety_net), Holds, "calls");
    ends(&gate(test.ignore_timeouts_over(60 * SECOND), safety_net), Holds, "calls");
    ends(&gate(test.ignore_timeouts_over(SECOND), safety_net), Violated, "will never return");
}
