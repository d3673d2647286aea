//! The checks of the one-file counter.
//!
//! Its property is linearizability: the calls, taken one at a time in some order that respects real
//! time, give the replies that the threads have seen.

mod mapping;

use std::sync::Arc;

pub use bisim_models::counter::shared::Call;
use bisim_models::counter::shared::Reply;
use proptest::prelude::{Just, Strategy, prop_oneof};
use proptest::sample::select;

use crate::lockstep::{Follower, Unseen};
use crate::run::{reach, record, violate};
use crate::{Answer, Programs, Question, Sampling, explore, schedule, step};
use mapping::{ACTIONS, BOUND, Mapping};

const CASES: u32 = 192;
const THREADS: u8 = 4;
const REFUSAL: &str = "a call that is refused";

/// A counter under test, as a function that makes a call.
pub type Subject = Box<dyn Fn(Call) -> Reply + Send + Sync>;

/// Answers a [`Question`] about the counter in a module that was compiled against the stand-in.
#[macro_export]
macro_rules! check_counter {
    ($file:ident, $question:expr, $sampling:expr) => {{
        let new: fn(u64) -> $crate::counter::Subject = |limit| {
            let counter = $file::Counter::new(limit);
            Box::new(move |call| match call {
                $crate::counter::Call::Add(amount) => counter.add(amount),
                $crate::counter::Call::Subtract(amount) => counter.subtract(amount),
                _ => Ok(counter.get()),
            })
        };
        $crate::counter::check(new, $question, $sampling)
    }};
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Setup {
    limit: u64,
    /// The amount that thread 0 adds before it starts the other threads.
    first: u64,
    spurious: bool,
}

/// Checks programs in which up to three threads change a counter that is near 0 or near its limit.
pub fn check(new: fn(u64) -> Subject, question: Question, sampling: Sampling) -> Answer {
    let starts = [(2, 1), (2, 0), (3, 2), (0, 0), (u64::MAX, u64::MAX - 1), (u64::MAX, 1)];
    let setups = starts
        .into_iter()
        .flat_map(|(limit, first)| [false, true].map(|spurious| Setup { limit, first, spurious }));
    let amount = || select(&[1, 1, 1, 2, 2, 0, 1 << 32, u64::MAX][..]);
    let call = prop_oneof![
        1 => Just(Call::Get),
        2 => amount().prop_map(Call::Add),
        2 => amount().prop_map(Call::Subtract),
    ];
    let programs = Programs {
        cases: CASES,
        setups: setups.collect(),
        calls: (1..THREADS, call).boxed(),
        max_calls: 4,
        rule: (question == Question::Steps).then_some(BOUND),
        goals: if question == Question::Steps { ACTIONS } else { &[REFUSAL] },
    };
    programs.check(sampling, move |&setup, calls| {
        let calls = calls.to_vec();
        explore::explore(setup.spurious, move || run(new, question, setup, &calls));
    })
}

/// A call that has returned.
#[derive(Clone, Copy)]
struct Completed {
    call: Call,
    reply: Reply,
    /// The number of calls that had returned when this one began.
    after: usize,
}

/// Runs one schedule of a program.
fn run(new: fn(u64) -> Subject, question: Question, setup: Setup, calls: &[(u8, Call)]) {
    let Setup { limit, first, .. } = setup;
    let mapping = Follower::new(question, || Mapping::new(limit), Mapping::step);
    record(format!("thread 0 creates a counter with the limit {limit}"));
    let counter = Arc::new(new(limit));

    let history = Unseen::new(Vec::new());
    let completed = history.clone();
    let make = move |thread: u8, call: Call| {
        step::begin_work(match call {
            Call::Add(amount) => format!("thread {thread} calls add({amount})"),
            Call::Subtract(amount) => format!("thread {thread} calls subtract({amount})"),
            _ => format!("thread {thread} calls get()"),
        });
        mapping.with(|it| it.invoke(thread, call));
        let after = completed.get().len();
        let reply = counter(call).inspect_err(|_| reach(REFUSAL));
        record(format!("thread {thread} returns {}", shown(call, reply)));
        mapping.with(|it| it.finish(thread, call, reply));
        completed.get().push(Completed { call, reply, after });
    };
    make(0, if first == 0 { Call::Get } else { Call::Add(first) });
    let join = schedule::start(calls, make.clone());
    join();
    make(0, Call::Get);

    if !is_linearizable(&history.get(), 0, 0, limit) {
        violate("not linearizable: no order of the calls gives these replies".to_owned());
    }
}

/// Returns whether the remaining calls of a history have an order that explains their replies.
///
/// The history is in the order of the returns. `done` has a bit for each call that has already
/// taken effect, and those calls have led to `count`.
fn is_linearizable(history: &[Completed], done: u32, count: u64, limit: u64) -> bool {
    let oldest = done.trailing_ones() as usize;
    let can_be_next = |(index, &Completed { call, reply, after }): (usize, &Completed)| {
        let new = match call {
            Call::Add(amount) => count.checked_add(amount).filter(|&sum| sum <= limit),
            Call::Subtract(amount) => count.checked_sub(amount),
            _ => Some(count),
        };
        done & 1 << index == 0
            && after <= oldest
            && reply == new.ok_or(count)
            && is_linearizable(history, done | 1 << index, new.unwrap_or(count), limit)
    };
    oldest == history.len() || history.iter().enumerate().any(can_be_next)
}

/// Writes a reply as the file returns it.
fn shown(call: Call, reply: Reply) -> String {
    match (call, reply) {
        (Call::Get, Ok(count)) => count.to_string(),
        _ => format!("{reply:?}"),
    }
}
