//! The promises of parking_lot, which its stand-ins keep in a check.

use std::time::Duration;

use bisim_conformance::Label::Arrive;
use bisim_conformance::Test;
use bisim_conformance::Verdict::{Holds, Violated};
use bisim_conformance::stand_ins::parking_lot::{
    Condvar, Mutex, MutexGuard, RwLock, RwLockUpgradableReadGuard, RwLockWriteGuard,
};
use bisim_conformance::stand_ins::thread;

use super::poison::fails_under;
use super::semaphores::{fair, holding};
use super::{Gate, check, check_with, gate, settle};
use crate::ends;

const SECOND: Duration = Duration::from_secs(1);

fn test() -> Test {
    Test::new().cases(1_000)
}

#[test]
fn a_wait_ends_only_with_a_notification() {
    let waits_once = |wakes_all: bool| {
        gate(test(), move |(is_open, opened): &(Mutex<bool>, Condvar), call| {
            let mut is_open = is_open.lock();
            match call {
                Gate::Wait if *is_open => {}
                Gate::Wait => opened.wait(&mut is_open),
                Gate::Open if wakes_all => _ = opened.notify_all(),
                Gate::Open => _ = opened.notify_one(),
            }
            *is_open = true;
        })
    };
    ends(&waits_once(true), Holds, "the code uses: condvar, mutex");
    ends(&waits_once(false), Violated, "will never return");
}

#[test]
fn a_notification_reaches_the_first_waiter_and_is_never_reported_as_a_timeout() {
    // The mutex holds the waiters in order, and those that a notification has counted.
    type Waiters = Mutex<(Vec<thread::ThreadId>, Vec<thread::ThreadId>)>;
    let report = check_with(test(), |(waiters, condvar): &(Waiters, Condvar)| {
        let (mut waiters, own) = (waiters.lock(), thread::current().id());
        if condvar.notify_one() {
            let first = waiters.0.remove(0);
            waiters.1.push(first);
            return;
        }
        waiters.0.retain(|_| false);
        waiters.0.push(own);
        let has_timed_out = condvar.wait_for(&mut waiters, SECOND).timed_out();
        assert_eq!(waiters.1.extract_if(.., |it| *it == own).count() == 0, has_timed_out);
    });
    ends(&report, Holds, "have a timeout");

    let in_order = fair(test(), Arrive, |(is_held, freed): &(Mutex<bool>, Condvar), caller| {
        holding(caller, |_| {
            let mut guard = is_held.lock();
            if std::mem::replace(&mut *guard, true) {
                freed.wait(&mut guard);
            }
            OnDrop(Some(|| {
                let mut guard = is_held.lock();
                *guard = freed.notify_one();
            }))
        });
    });
    ends(&in_order, Holds, "calls");
}

struct OnDrop<F: FnOnce()>(Option<F>);

impl<F: FnOnce()> Drop for OnDrop<F> {
    fn drop(&mut self) {
        self.0.take().unwrap()();
    }
}

#[test]
fn only_a_fair_unlock_hands_the_mutex_to_the_first_waiter() {
    let unlocks_fairly = fair(test(), Arrive, |mutex: &Mutex<()>, caller| {
        holding(caller, |_| {
            let guard = mutex.lock();
            OnDrop(Some(|| MutexGuard::unlock_fair(guard)))
        });
    });
    ends(&unlocks_fairly, Holds, "calls");
    let drops = fair(test(), Arrive, |mutex: &Mutex<()>, caller| holding(caller, |_| mutex.lock()));
    ends(&drops, Violated, "has overtaken");
}

#[test]
fn a_timed_lock_may_fail_and_a_panic_leaves_the_lock_usable() {
    let report = check(|mutex: &Mutex<()>| drop(mutex.try_lock_for(SECOND).expect("it is slow")));
    ends(&report, Violated, "wakes because its timeout has expired");

    let report = check(|mutex: &Mutex<(u8, u8)>| {
        fails_under(|| mutex.lock());
        let mut guard = mutex.lock();
        fails_under(|| MutexGuard::unlocked(&mut guard, || panic!("the callback has failed")));
        let mut part = MutexGuard::map(guard, |it| &mut it.0);
        *part = 1;
        assert!(mutex.is_locked() && std::mem::take(&mut *part) == 1);
    });
    ends(&report, Holds, "calls");
}

#[test]
fn an_upgrade_and_a_downgrade_admit_no_writer() {
    let report = check_with(test(), |lock: &RwLock<u8>| {
        drop((lock.try_write_for(SECOND), thread::yield_now()));
        drop((lock.read(), thread::yield_now()));
        let read = lock.upgradable_read();
        let before = *read;
        let mut written = RwLockUpgradableReadGuard::try_upgrade_for(read, SECOND)
            .unwrap_or_else(RwLockUpgradableReadGuard::upgrade);
        *written += 1;
        assert!(lock.is_locked_exclusive());
        assert_eq!(*RwLockWriteGuard::downgrade(written), before + 1);
    });
    ends(&report, Holds, "the code uses: RwLock");

    let upgrades_past_its_own_reader = check(|lock: &RwLock<()>| {
        let _own = lock.read();
        lock.upgradable_read().with_upgraded(|()| ());
    });
    ends(&upgrades_past_its_own_reader, Violated, "waits for RwLock 1");
}

#[test]
fn a_fair_unlock_serves_a_reader_before_a_later_writer() {
    let report = check(|(): &()| {
        let lock = RwLock::new(0);
        thread::scope(|scope| {
            let guard = lock.write();
            scope.spawn(|| assert_eq!(*lock.read(), 0));
            settle();
            scope.spawn(|| *lock.write() += 1);
            settle();
            RwLockWriteGuard::unlock_fair(guard);
        });
    });
    ends(&report, Holds, "calls");
}

#[test]
fn a_race_between_two_sections_of_one_mutex_is_found() {
    let report = check(|mutex: &Mutex<u8>| {
        let before = *mutex.lock();
        assert_eq!(std::mem::replace(&mut *mutex.lock(), before + 1), before, "an update is lost");
    });
    ends(&report, Violated, "an update is lost");
}
