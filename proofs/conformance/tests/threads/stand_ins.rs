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
