//! `stand_ins::task`, and code on `bisim`'s channel, select and timers.

use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use bisim::channel::{Receiver, Sender, bounded, unbounded};
use bisim::scheduler::JoinError;
use bisim::select;
use bisim_conformance::Test;
use bisim_conformance::Verdict::{Holds, Truncated, Violated};
use bisim_conformance::ready::Channel;
use bisim_conformance::stand_ins::{sync::atomic::AtomicBool, task, time::Instant};

use super::{breaks, few_cases, returns, returns_in};
use crate::{ends, with_own_seeds};

const SECOND: Duration = Duration::from_secs(1);

type Ours = Channel<Sender<u8>, Receiver<u8>>;

fn sending() -> Ours {
    Channel::mpmc(bounded).send(async |tx, value| tx.send_async(value).await.is_ok())
}

#[test]
fn a_send_that_loses_its_value_after_a_timeout_is_found_only_with_the_import() {
    let lossy = |after: fn(Duration) -> Receiver<()>| {
        let send = async move |tx: &mut Sender<u8>, value| {
            select! {
                send(tx, value) -> sent => sent.is_ok(),
                recv(after(30 * SECOND)) => true,
            }
        };
        Channel::mpmc(bounded).send(send).recv(async |rx| rx.recv_async().await.ok()).keep_ends()
    };
    ends(&Test::new().channel(lossy(task::after)), Violated, "the timer thread fires timer");
    ends(&few_cases().ignore_timeouts_over(SECOND).channel(lossy(task::after)), Holds, "timer");
    ends(&few_cases().channel(lossy(bisim::task::after)), Holds, "were not checked; import `task`");
}

#[test]
fn a_sleep_and_a_task_that_replies_hold_with_the_import_which_the_report_names() {
    let sleeps = returns(async |(): &()| {
        let start = Instant::now();
        task::sleep(SECOND).await;
        assert!(start.elapsed() >= SECOND);
    });
    ends(&sleeps, Holds, "timer");
    ends(
        &returns(async |(): &()| task::spawn(async {}).await.unwrap()),
        Holds,
        "the code uses: task",
    );

    let import = "`task` from `bisim_conformance::stand_ins`";
    ends(&returns(async |(): &()| bisim::task::sleep(60 * SECOND).await), Truncated, import);
    let spawns = returns(async |(): &()| {
        bisim::task::spawn(bisim::task::sleep(60 * SECOND)).await.unwrap();
    });
    ends(&spawns, Truncated, import);
}

#[test]
fn a_ticker_and_an_endless_retry_end_and_hide_no_busy_loop() {
    let polls = sending().recv(async |rx| {
        let ticks = task::every(SECOND);
        loop {
            select! {
                recv(rx) -> value => return value.ok(),
                recv(ticks) => {}
                recv(task::after(2 * SECOND)) => {}
            }
        }
    });
    ends(&Test::new().cases(300).channel(polls), Holds, "timer");

    let spins = returns(async |(): &()| {
        task::spawn(async {
            let _ticks = task::every(SECOND);
            let flag = AtomicBool::new(false);
            loop {
                (0..20).for_each(|_| _ = flag.load(SeqCst));
                task::yield_now().await;
            }
        });
    });
    ends(
        &spins,
        Violated,
        "after all calls have returned, a future is woken and polled without end",
    );
}

#[test]
fn a_retry_of_many_short_sleeps_under_a_long_timeout_finishes() {
    let retries = returns_in(Test::new().cases(5), async |(): &()| {
        'retry: loop {
            let timeout = task::after(60 * SECOND);
            for _ in 0..20 {
                select! {
                    recv(timeout) => continue 'retry,
                    recv(task::after(SECOND)) => {}
                }
            }
            return;
        }
    });
    ends(&retries, Holds, "timer");
}

#[test]
fn a_timer_overtakes_only_one_that_a_delay_could_have_made_later() {
    let is_first = |older: Duration, younger: Duration| {
        returns(async move |(): &()| {
            let timer = task::after(older);
            task::sleep(younger).await;
            assert_eq!(timer.try_recv().is_ok(), older <= younger, "the order differs");
        })
    };
    ends(&is_first(SECOND, SECOND), Holds, "timer");
    ends(&is_first(60 * SECOND, SECOND), Violated, "the order differs");
    ends(&is_first(86_400 * SECOND, SECOND), Holds, "timer");
}

#[test]
fn a_lost_wake_up_behind_a_timer_is_found_on_request() {
    let polls = || {
        sending().keep_ends().recv(async |rx| {
            loop {
                let Ok(value) = rx.try_recv() else {
                    task::sleep(60 * SECOND).await;
                    continue;
                };
                return Some(value);
            }
        })
    };
    ends(&Test::new().cases(100).channel(polls()), Holds, "timer");
    let report = Test::new().ignore_timeouts_over(SECOND).channel(polls());
    breaks(&report, "starts timer 1 of 60s, which this test never fires", "waits for ever");
}

#[test]
fn the_panic_of_a_task_fails_unless_its_handle_gets_it() {
    let fails = || task::spawn(async { panic!("the job has failed") });
    ends(&returns(async move |(): &()| drop(fails())), Violated, "background task 1 panicked");
    let joins = returns(async move |(): &()| {
        let Err(JoinError::Panicked(panic)) = fails().join() else { unreachable!() };
        assert_eq!(panic.message(), Some("the job has failed"));
    });
    ends(&joins, Holds, "task");
}

#[test]
fn a_seed_repeats_the_choices_of_a_select() {
    let check = |test: Test| {
        returns_in(test, async |(): &()| {
            let ((one, first), (other, second)) = (unbounded(), unbounded());
            let mut order = Vec::new();
            for _ in 0..16 {
                _ = (one.send(1), other.send(2));
                order.push(select! { recv(first) -> it => it, recv(second) -> it => it }.unwrap());
            }
            assert!(order[..4] != [2; 4], "{order:?}");
        })
    };
    with_own_seeds(|| {
        let report = check(Test::new());
        ends(&report, Violated, "[2, 2, 2, 2");
        for _ in 0..100 {
            let again = check(Test::new().seed(report.seed().unwrap()).cases(1));
            assert_eq!(again.to_string(), report.to_string());
        }
    });
}

#[test]
fn outside_a_check_the_stand_ins_act_as_the_originals() {
    let (start, brief) = (std::time::Instant::now(), Duration::from_millis(2));
    let handle = task::spawn(async move {
        task::sleep(brief).await;
        (task::after(brief).recv_async().await, task::every(brief).recv_async().await)
    });
    assert_eq!(handle.join().unwrap(), (Ok(()), Ok(())));
    assert!(start.elapsed() >= 3 * brief);
}
