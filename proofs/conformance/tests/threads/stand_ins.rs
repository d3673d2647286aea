//! Outside a check, the same code gives the same results on the stand-ins and on std.

macro_rules! observations {
    ($($root:ident)::*) => {{
        use std::time::Duration;

        use $($root)::*::sync::atomic::{AtomicU8, Ordering::SeqCst};
        use $($root)::*::sync::{Arc, Condvar, Mutex, RwLock, mpsc};
        use $($root)::*::{thread, time::Instant};

        let (brief, start) = (Duration::from_millis(2), Instant::now());
        let mut seen = Vec::new();
        let mut see = |value: &dyn std::fmt::Debug| seen.push(format!("{value:?}"));

        let shared = Arc::new((Mutex::new(0), Condvar::new()));
        let guard = shared.0.lock().unwrap();
        let waited = shared.1.wait_timeout_while(guard, brief, |_| true).unwrap();
        see(&(waited.1.timed_out(), start.elapsed() >= brief, shared.0.try_lock().is_err()));
        let (other, waiter) = (Arc::clone(&shared), thread::current());
        let handle = thread::Builder::new().name("setter".to_owned()).spawn(move || {
            *other.0.lock().unwrap() = 7;
            other.1.notify_one();
            waiter.unpark();
            thread::current().name().map(str::to_owned)
        });
        see(&shared.1.wait_while(waited.0, |value| *value == 0).unwrap());
        see(&handle.unwrap().join().unwrap());

        let lock = RwLock::new(1);
        see(&(lock.read().unwrap(), lock.try_read().is_ok(), lock.try_write().is_err()));
        let poisons = || {
            let _guard = lock.write();
            panic!("the writer has failed");
        };
        see(&(thread::scope(|it| it.spawn(poisons).join().is_err()), lock.read().is_err()));

        let number = AtomicU8::new(255);
        see(&number.fetch_add(2, SeqCst));
        see(&number.try_update(SeqCst, SeqCst, |it| it.checked_sub(2)));

        for capacity in [0, 1] {
            let (sender, receiver) = mpsc::sync_channel(capacity);
            see(&(receiver.recv_timeout(brief), sender.try_send(1), sender.try_send(2)));
            let sends = thread::spawn(move || (3..9).map(|it| sender.send(it).is_ok()).last());
            see(&receiver.iter().take(3).collect::<Vec<_>>());
            drop(receiver);
            see(&sends.join().unwrap());
        }
        let (sender, receiver) = mpsc::channel();
        see(&(receiver.try_recv(), sender.clone().send(1)));
        drop(sender);
        see(&(receiver.recv(), receiver.recv()));
        seen
    }};
}

#[test]
fn outside_a_check_the_stand_ins_act_as_stds() {
    assert_eq!(observations!(bisim_conformance::stand_ins), observations!(std));
}

#[expect(deprecated, reason = "old code calls these")]
mod rare_items {
    macro_rules! observations {
        ($($root:ident)::*) => {{
            use std::cell::Cell;

            use $($root)::*::sync::atomic::{self, AtomicPtr, Ordering::SeqCst};
            use $($root)::*::sync::{Barrier, Condvar, LazyLock, Mutex, Once, OnceLock};
            use $($root)::*::{hint, thread, thread_local};

            hint::spin_loop();
            atomic::spin_loop_hint();
            thread::sleep_ms(0);
            thread::park_timeout_ms(0);
            let (number, pointer) = (atomic::ATOMIC_USIZE_INIT, AtomicPtr::<u32>::default());
            let swapped = (number.compare_and_swap(0, 1, SeqCst), number.as_ptr().is_aligned());
            pointer.fetch_ptr_add(2, SeqCst);
            pointer.fetch_or(1, SeqCst);

            let (once, mutex) = (Once::default(), Mutex::new(()));
            once.call_once_force(|_| ());
            once.wait_force();
            let is_notified = Condvar::new().wait_timeout_ms(mutex.lock().unwrap(), 0).unwrap().1;
            let mut lazy: LazyLock<u8> = LazyLock::from(1);
            *LazyLock::force_mut(&mut lazy) += 1;
            thread_local!(static LOCAL: Cell<u8> = const { Cell::new(3) });
            LOCAL.update(|it| it + 1);
            let is_leader = Barrier::new(0).wait().is_leader();
            let cells = (OnceLock::from(1).clone(), lazy, LOCAL.get(), is_leader);
            format!("{swapped:?} {number:?} {pointer:p} {is_notified} {cells:?}")
        }};
    }

    #[test]
    fn outside_a_check_they_act_as_stds() {
        assert_eq!(observations!(bisim_conformance::stand_ins), observations!(std));
    }
}

macro_rules! observations_of_parking_lot {
    ($($root:ident)::*) => {{
        use $($root)::*::{Condvar, Mutex, RwLock, RwLockReadGuard, RwLockUpgradableReadGuard};

        let brief = std::time::Duration::from_millis(2);
        let (mutex, condvar, lock) = (Mutex::new(0), Condvar::new(), RwLock::new((1, 2)));
        let mut guard = mutex.lock();
        let waited = condvar.wait_while_for(&mut guard, |_| true, brief).timed_out();
        let locked = (waited, mutex.try_lock_for(brief).is_some(), mutex.is_locked());
        let woken = std::thread::scope(|scope| {
            let notifier = scope.spawn(|| {
                *mutex.lock() = 1;
                condvar.notify_all()
            });
            condvar.wait(&mut guard);
            notifier.join().unwrap()
        });
        let part = RwLockReadGuard::map(lock.read(), |it| &it.1);
        let upgrade = RwLockUpgradableReadGuard::try_upgrade(lock.upgradable_read());
        format!("{locked:?} {woken} {guard} {part} {upgrade:?} {lock:?}")
    }};
}

#[test]
fn outside_a_check_the_stand_ins_act_as_parking_lots() {
    assert_eq!(
        observations_of_parking_lot!(bisim_conformance::stand_ins::parking_lot),
        observations_of_parking_lot!(parking_lot)
    );
}
