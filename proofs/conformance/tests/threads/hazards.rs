//! Code that panics, spins, hangs or uses no stand-in, and models that check nothing.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use bisim_conformance::Test;
use bisim_conformance::Verdict::{Holds, Truncated, Vacuous, Violated};
use bisim_conformance::stand_ins::sync::atomic::AtomicBool;
use bisim_conformance::stand_ins::sync::{Barrier, Mutex, RwLock, RwLockWriteGuard, mpsc};
use bisim_conformance::stand_ins::time::Instant;
use bisim_conformance::stand_ins::{parking_lot, thread};

use super::{Rules, check, check_with, counter, settle};
use crate::ends;

struct LocksOnDrop<'a>(&'a Mutex<()>);

impl Drop for LocksOnDrop<'_> {
    fn drop(&mut self) {
        drop(self.0.lock().unwrap());
    }
}

fn panics_under_a_lock(mutex: &Mutex<()>) {
    let (_cleanup, _guard) = (LocksOnDrop(mutex), mutex.lock());
    panic!("the job has failed");
}

#[test]
fn a_panic_under_a_lock_is_reported_unless_the_code_catches_it() {
    ends(&check(panics_under_a_lock), Violated, "the job has failed");
    let caught = check(|mutex| _ = catch_unwind(AssertUnwindSafe(|| panics_under_a_lock(mutex))));
    ends(&caught, Holds, "calls");

    // Here the destructor runs first, so it waits for its own thread.
    let stuck = check(|mutex: &Mutex<()>| {
        let (_guard, _cleanup) = (mutex.lock(), LocksOnDrop(mutex));
        panic!("the job has failed");
    });
    ends(&stuck, Violated, "the job has failed while it unwinds, a destructor never returns");
}

#[test]
fn the_panic_of_a_background_thread_fails_unless_it_is_joined_or_allowed() {
    let detaches = |(): &()| drop(thread::spawn(|| panic!("the job has failed")));
    ends(&check(detaches), Violated, "no thread has joined it");
    ends(&check_with(Test::new().cases(100).allow_caught_panics(), detaches), Holds, "calls");
    let joins = |(): &()| assert!(thread::spawn(|| panic!("the job has failed")).join().is_err());
    ends(&check(joins), Holds, "calls");
}

#[test]
fn a_destructor_that_never_returns_fails() {
    #[derive(Default)]
    struct Parks(AtomicBool);

    impl Drop for Parks {
        fn drop(&mut self) {
            while !self.0.load(SeqCst) {
                thread::park();
            }
        }
    }

    ends(
        &check(|code: &Parks| code.0.store(false, SeqCst)),
        Violated,
        "a destructor will never return",
    );
}

#[test]
fn a_loop_fails_only_if_it_never_ends() {
    let spins = |flag: &AtomicBool| while flag.swap(true, SeqCst) {};
    let steps = ends(&check(spins), Violated, "the threads loop without end");
    assert!(steps.len() <= 8, "{steps:?}");
    let is_slow = |flag: &AtomicBool| (0..400).for_each(|_| flag.store(true, SeqCst));
    ends(&check_with(Test::new().cases(3), is_slow), Holds, "calls");
    let polls = |(): &()| {
        let start = Instant::now();
        while start.elapsed() < Duration::from_secs(600) {
            thread::sleep(Duration::from_millis(1));
        }
    };
    ends(&check_with(Test::new().cases(3), polls), Holds, "calls");
}

#[test]
fn an_unpark_that_comes_first_is_kept_and_a_lost_one_blocks() {
    fn hands_over(unparks: bool) {
        let (flag, waiter) = (Arc::new(AtomicBool::new(false)), thread::current());
        let shared = Arc::clone(&flag);
        thread::spawn(move || {
            shared.store(true, SeqCst);
            unparks.then(|| waiter.unpark());
        });
        while !flag.load(SeqCst) {
            thread::park();
        }
    }
    ends(&check(|(): &()| hands_over(true)), Holds, "calls");
    ends(&check(|(): &()| hands_over(false)), Violated, "parks");
}

#[test]
fn a_thread_can_be_preempted_just_after_it_has_published_a_flag() {
    let report = check(|(is_ready, plain): &(AtomicBool, std::sync::OnceLock<()>)| {
        if is_ready.swap(true, SeqCst) {
            plain.get().expect("the value is there");
        } else {
            plain.set(()).unwrap();
        }
    });
    ends(&report, Violated, "the value is there");
}

#[test]
fn a_weak_exchange_may_fail_and_the_report_says_so() {
    let report = check(|flag: &AtomicBool| {
        flag.compare_exchange_weak(false, false, SeqCst, SeqCst).unwrap();
    });
    ends(&report, Violated, "fails spuriously in a weak exchange on atomic 1");
}

#[test]
fn a_second_read_lock_waits_behind_a_writer() {
    let report = check(|lock: &RwLock<()>| {
        drop((lock.read(), lock.read()));
        drop(lock.write());
    });
    ends(&report, Violated, "waits for RwLock 1");
}

#[test]
fn a_downgraded_lock_admits_no_writer() {
    let report = check(|lock: &RwLock<u8>| {
        let mut written = lock.write().unwrap();
        *written += 1;
        let (own, read) = (*written, RwLockWriteGuard::downgrade(written));
        assert_eq!(*read, own);
    });
    ends(&report, Holds, "the code uses: RwLock");
}

#[test]
fn a_report_names_the_origin_of_each_object_and_shows_each_spawn() {
    struct Pool(AtomicBool, Arc<Mutex<()>>);

    impl Default for Pool {
        fn default() -> Self {
            Self(AtomicBool::new(false), Arc::default())
        }
    }

    let created = line!() - 4;
    let report = check(|pool: &Pool| {
        drop(pool.1.lock());
        (0..4).for_each(|_| drop(thread::spawn(|| ())));
        (0..7).for_each(|_| pool.0.store(true, SeqCst));
        panic!("the pool has failed");
    });
    let steps = ends(&report, Violated, &format!("atomic 1 is created at {}:{created}:", file!()));
    ends(&report, Violated, &format!("mutex 1 is first used at {}:{}:", file!(), created + 6));
    ends(&report, Violated, "... 5 further steps, not shown");
    assert_eq!(steps.iter().filter(|step| step.contains(" spawns ")).count(), 4, "{report}");
}

#[test]
fn a_test_without_calls_or_without_overlap_is_vacuous() {
    let empty = Rules::<u8, ()>::new(vec![0], Vec::new(), |_, ()| None);
    ends(&Test::new().threads(&empty, |_| (), |(), ()| (), |_, ()| [()]), Vacuous, "no call");
    let unswapped = check(|mutex: &std::sync::Mutex<()>| drop(mutex.lock()));
    ends(&unswapped, Vacuous, "no two calls overlap");
    ends(&unswapped, Vacuous, "the code uses: none");
}

#[test]
fn an_invariant_is_evaluated_on_the_states_that_the_calls_reach() {
    let model = Rules { invariant: |count| *count < 2, ..counter() };
    let report = Test::new().threads(&model, |_| (), |(), ()| (), |_, ()| [()]);
    ends(&report, Violated, "\"the rule\" is violated in the state 2");
}

#[test]
#[ignore = "long: .ci/run runs it"]
fn long_a_wait_for_stds_own_mutex_ends_the_check_with_its_cure() {
    let report = check(|(mutex, flag): &(std::sync::Mutex<()>, AtomicBool)| {
        let _guard = mutex.lock();
        flag.store(true, SeqCst);
    });
    let steps = ends(&report, Truncated, "in one of std's own locks");
    assert!(steps.last().unwrap().ends_with("calls ()"), "{report}");
}

#[test]
fn a_real_thread_that_ends_a_wait_is_not_accused() {
    fn is_truncated(call: fn(&())) {
        ends(&check_with(Test::new().cases(1), call), Truncated, "Import `thread`");
    }

    /// Runs `body` on a real thread. The check cannot tell its wake-up from one that comes later.
    fn really(body: impl FnOnce() + Send + 'static) {
        std::thread::spawn(body).join().unwrap();
    }

    is_truncated(|()| {
        let (sender, receiver) = mpsc::channel();
        let other = sender.clone();
        really(move || other.send(()).unwrap());
        receiver.iter().for_each(drop);
    });
    is_truncated(|()| {
        let barrier = Arc::new(Barrier::new(2));
        let other = Arc::clone(&barrier);
        std::thread::spawn(move || (other.wait(), other.wait(), other.wait()));
        (0..4).for_each(|_| _ = barrier.wait());
    });
    is_truncated(|()| {
        let shared = Arc::new((parking_lot::Mutex::new(()), parking_lot::Condvar::new()));
        let other = Arc::clone(&shared);
        really(move || _ = other.1.notify_one());
        shared.1.wait(&mut shared.0.lock());
    });
    is_truncated(|()| {
        let own = thread::current();
        really(move || own.unpark());
        thread::park();
    });
}

#[test]
fn a_reader_may_pass_a_waiting_writer_when_the_lock_becomes_free() {
    let report = check(|(): &()| {
        let lock = RwLock::new(0);
        thread::scope(|scope| {
            let guard = lock.write().unwrap();
            let writer = scope.spawn(|| *lock.write().unwrap() += 1);
            settle();
            drop(guard);
            assert_eq!(*lock.read().unwrap(), 1, "the reader has passed");
            writer.join().unwrap();
        });
    });
    ends(&report, Violated, "the reader has passed");
}

#[test]
fn a_real_thread_or_timer_that_no_call_awaits_changes_no_verdict() {
    fn use_real_threads() {
        let ((sender, receiver), own) = (mpsc::channel(), thread::current());
        sender.send(()).unwrap();
        std::thread::spawn(move || (receiver.recv(), own.unpark())).join().unwrap().0.unwrap();
        drop(bisim::task::after(Duration::from_secs(60)));
    }

    ends(&check(|(): &()| use_real_threads()), Holds, "calls");
    let deadlocks = check_with(Test::new().cases(1), |mutex: &Mutex<()>| {
        use_real_threads();
        drop((mutex.lock(), mutex.lock()));
    });
    ends(&deadlocks, Violated, "waits for mutex 1");
}
