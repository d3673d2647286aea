//! A channel with one step for each call: its bugs are found, shrunk and explained.

use std::collections::VecDeque;
use std::time::Duration;

use bisim_conformance::Verdict::{Holds, Violated};
use bisim_conformance::stand_ins::sync::{Condvar, Mutex, mpsc};
use bisim_conformance::{Report, Test};

use super::Rules;
use crate::{ends, with_own_seeds};
use Call::{Close, Recv, RecvBriefly, Send};
use Reply::{Closed, Done, Timeout, Value};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Call {
    Send(u8),
    Recv,
    RecvBriefly,
    Close,
}

#[derive(Clone, Debug, PartialEq)]
enum Reply {
    Done,
    Value(u8),
    Closed,
    Timeout,
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct Queue {
    capacity: usize,
    values: VecDeque<u8>,
    is_closed: bool,
}

fn step(queue: &Queue, call: Call) -> Option<(Reply, Queue)> {
    let mut next = queue.clone();
    next.is_closed |= call == Close;
    let reply = match call {
        Close => Done,
        Send(_) if queue.is_closed => Closed,
        Send(value) => {
            next.values.push_back(value);
            (next.values.len() <= next.capacity).then_some(Done)?
        }
        _ if !queue.values.is_empty() => Value(next.values.pop_front()?),
        _ if queue.is_closed => Closed,
        _ => (call == RecvBriefly).then_some(Timeout)?,
    };
    Some((reply, next))
}

fn model(calls: &[Call]) -> Rules<Queue, Call> {
    let initial = [1, 2].map(|capacity| Queue { capacity, ..Queue::default() });
    Rules::new(initial.into(), calls.into(), |queue, call| Some(step(queue, call)?.1))
}

fn replies(queue: &Queue, call: &Call) -> Option<Reply> {
    Some(step(queue, *call)?.0)
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    CloseHidesValues,
    CloseWakesOne,
    IfForWhile,
    TimeoutWakesNobody,
    TimeoutLosesWakeUp,
}

struct Channel {
    queue: Mutex<Queue>,
    not_empty: Condvar,
    not_full: Condvar,
    bug: Option<Bug>,
}

impl Channel {
    fn call(&self, call: &Call) -> Reply {
        let has = |bug| self.bug == Some(bug);
        let mut queue = self.queue.lock().unwrap();
        if *call == Close {
            queue.is_closed = true;
            self.not_full.notify_all();
            if has(Bug::CloseWakesOne) {
                self.not_empty.notify_one()
            } else {
                self.not_empty.notify_all()
            }
            return Done;
        }
        if let Send(value) = *call {
            while !queue.is_closed && queue.values.len() >= queue.capacity {
                queue = self.not_full.wait(queue).unwrap();
                if has(Bug::IfForWhile) {
                    break;
                }
            }
            if queue.is_closed {
                return Closed;
            }
            queue.values.push_back(value);
            self.not_empty.notify_one();
            return Done;
        }

        let timeout = Duration::from_secs(if *call == Recv { 86_400 } else { 1 });
        let mut has_expired = false;
        while !queue.is_closed && queue.values.is_empty() && !has_expired {
            let (woken, result) = self.not_empty.wait_timeout(queue, timeout).unwrap();
            (queue, has_expired) = (woken, result.timed_out());
            if has_expired && has(Bug::TimeoutLosesWakeUp) {
                return Timeout;
            }
        }
        if queue.is_closed && (queue.values.is_empty() || has(Bug::CloseHidesValues)) {
            return Closed;
        }
        let Some(value) = queue.values.pop_front() else { return Timeout };
        if !(has_expired && has(Bug::TimeoutWakesNobody)) {
            self.not_full.notify_one();
        }
        Value(value)
    }
}

fn check(test: Test, bug: Option<Bug>) -> Report {
    let new = move |queue: &Queue| Channel {
        queue: Mutex::new(queue.clone()),
        not_empty: Condvar::new(),
        not_full: Condvar::new(),
        bug,
    };
    test.threads(&model(&[Send(0), Send(1), Recv, RecvBriefly, Close]), new, Channel::call, replies)
}

#[test]
fn a_pass_counts_the_cases_with_a_blocked_call_and_with_a_timeout() {
    let report = check(Test::new().cases(2_000), None);
    ends(&report, Holds, "of 2,000 cases,");
    ends(&report, Holds, "the code uses: condvar, mutex");
    let text = report.to_string();
    assert!(!text.contains(" 0 end with a blocked call") && !text.contains(" 0 have a timeout"));
}

#[test]
fn each_bug_shrinks_to_its_calls_and_ends_with_what_the_model_says() {
    for (bug, calls, ending) in [
        (Bug::CloseHidesValues, 3, "returns Closed, but the model allows Value("),
        (
            Bug::CloseWakesOne,
            3,
            "return Closed in the state Queue { capacity: 1, values: [], is_closed: true }",
        ),
        (Bug::IfForWhile, 2, "returns Done, but the model allows no reply yet"),
        (Bug::TimeoutWakesNobody, 3, "return Done in the state Queue { capacity: 1, values: [],"),
        (Bug::TimeoutLosesWakeUp, 3, "but the model lets Recv of thread"),
    ] {
        let report = check(Test::new(), Some(bug));
        let steps = ends(&report, Violated, ending);
        assert_eq!(steps.iter().filter(|step| step.contains(" calls ")).count(), calls, "{report}");
        assert!(steps.len() <= 20 && steps[1].contains(file!()), "{report}");
        assert!(bug == Bug::CloseWakesOne || !report.to_string().contains("coarse"), "{report}");
    }
}

#[test]
fn the_seed_of_a_failure_repeats_its_report_in_one_case() {
    with_own_seeds(|| {
        let first = check(Test::new(), Some(Bug::TimeoutWakesNobody));
        let again = Test::new().seed(first.seed().unwrap()).cases(1);
        assert_eq!(check(again, Some(Bug::TimeoutWakesNobody)).to_string(), first.to_string());
    });
}

#[test]
fn the_stand_in_for_mpsc_is_a_queue_whose_receive_can_time_out() {
    let new = |queue: &Queue| {
        let (sender, receiver) = mpsc::sync_channel(queue.capacity);
        (sender, Mutex::new(receiver))
    };
    let call = |(sender, receiver): &(mpsc::SyncSender<u8>, Mutex<mpsc::Receiver<u8>>),
                call: &Call| {
        let brief = Duration::from_secs(1);
        match *call {
            Send(value) => sender.send(value).map_or(Closed, |()| Done),
            _ => receiver.lock().unwrap().recv_timeout(brief).map_or(Timeout, Value),
        }
    };
    let report = Test::new().cases(1_000).threads(
        &model(&[Send(0), Send(1), RecvBriefly]),
        new,
        call,
        replies,
    );
    ends(&report, Holds, "have a timeout");
}
