//! `block_on`, the tasks of a wait group, and the timers on the real clock.

use std::future::poll_fn;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::task::Poll;
use std::time::{Duration, Instant};

use super::{after, block_on, every, sleep};
use crate::channel::{Closed, Receiver, TryRecvError, rendezvous};
use crate::lock::WaitGroup;
use crate::scheduler::JoinError;
use crate::sync::watchdog::watched;

const SHORT: Duration = Duration::from_millis(3);

#[test]
fn block_on_answers_a_wake_up_during_a_poll_also_if_it_is_nested() {
    watched(|| {
        let mut polls = 0;
        block_on(poll_fn(|context| {
            polls += 1;
            context.waker().wake_by_ref();
            block_on(sleep(Duration::from_nanos(1)));
            if polls < 3 { Poll::Pending } else { Poll::Ready(()) }
        }));
        assert_eq!(polls, 3);
    });
}

#[test]
fn no_timer_fires_early() {
    watched(|| {
        let start = Instant::now();
        block_on(sleep(SHORT));
        assert!(start.elapsed() >= SHORT);
        assert_eq!(every(SHORT).iter().take(3).count(), 3);
        assert!(start.elapsed() >= 4 * SHORT);
    });
}

#[test]
fn after_fires_once_and_then_stays_silent() {
    watched(|| {
        let alarm = after(SHORT);
        assert_eq!(block_on(alarm.recv_async()), Ok(()));
        // The timer thread has ended that timer before it fires a later one.
        block_on(sleep(SHORT));
        assert_eq!(alarm.try_recv(), Err(TryRecvError::Empty));
    });
}

#[test]
fn a_zero_delay_has_passed_at_once() {
    let alarm = after(Duration::ZERO);
    assert_eq!([alarm.try_recv(), alarm.try_recv()], [Ok(()), Err(TryRecvError::Empty)]);
}

#[test]
fn a_group_waits_for_its_tasks_until_they_end_or_panic() {
    watched(|| {
        let (group, (open, gate)) = (Arc::new(WaitGroup::new()), rendezvous::<()>());
        let ends = group.spawn(async move { gate.recv_async().await });
        let panics = group.spawn(async { resume_unwind(Box::new("failed")) });
        assert!(matches!(panics.join(), Err::<(), _>(JoinError::Panicked(_))));
        assert!(!group.wait_for(SHORT));
        drop(open);
        group.wait();
        assert_eq!(ends.join().unwrap(), Err(Closed));
    });
}

#[test]
fn dropping_the_last_clone_of_an_alarm_stops_its_timer() {
    // A timer that still existed would keep its sender, and so the channel open.
    for alarm in [after(Duration::MAX), every(Duration::MAX)] {
        let (receiver, last) = (Receiver::clone(&alarm), alarm.clone());
        drop(alarm);
        assert_eq!(last.try_recv(), Err(TryRecvError::Empty));
        drop(last);
        assert!(receiver.is_closed());
        assert_eq!(receiver.recv(), Err(Closed));
    }
}
