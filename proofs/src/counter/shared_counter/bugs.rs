//! The known bugs of the shared counters. Each mutant of the code wraps a counter of the library.

mod steps;

use bisim_models::common::Spec as _;
use bisim_models::counter::shared::{Action, Call, Reply, SharedCounter, State, Thread};

use super::mapping::counters::{BOUND, Counter, Kind, Wrapper, shipped};
use super::mapping::{Calls, REPLY, SharedAlgorithm};
use super::scenarios::{Explored, Makes, Shipped};
use crate::checker::Mutation;
use crate::evidence::{Bug, Mutant, deviates, explored, known};
use crate::sequences::Sequences;
use crate::threads::{Check, SampledMutant};

const LATEST: &str = "a reply has the latest count";

pub(super) fn bugs() -> Vec<Bug> {
    vec![
        check_then_add(),
        reply_outside_lock(),
        half_a_word(),
        sum_wraps(),
        refusal_resets(),
        stale_sum(),
    ]
}

/// A counter whose calls the function `F` intercepts, to seed a bug.
struct Wrapped<F>(Box<dyn Counter>, F);

impl<F: Fn(&dyn Counter, Call) -> Reply + Send + Sync> Counter for Wrapped<F> {
    fn call(&self, call: Call) -> Reply {
        (self.1)(&*self.0, call)
    }
}

fn wrapped(
    counter: Box<dyn Counter>,
    call: impl Fn(&dyn Counter, Call) -> Reply + Send + Sync + 'static,
) -> Box<dyn Counter> {
    Box::new(Wrapped(counter, call))
}

fn scheduled<M: Makes>() -> Mutant {
    SampledMutant::<SharedAlgorithm, Explored<M>>::failing(Check::Divergence)
}

fn one_at_a_time(wrapper: Wrapper) -> Mutant {
    Sequences::<Calls>::mutant(wrapper, REPLY)
}

/// A bounded counter that adds with an unconditional `fetch_add`.
struct CheckThenAdd;

impl Makes for CheckThenAdd {
    fn make(kind: Kind) -> Box<dyn Counter> {
        if kind != Kind::Bounded {
            return Shipped::make(kind);
        }
        Box::new(Unconditional(bisim_shuttle::counter::AtomicCounter::new()))
    }
}

struct Unconditional(bisim_shuttle::counter::AtomicCounter);

impl Counter for Unconditional {
    fn call(&self, call: Call) -> Reply {
        match (call, self.0.get()) {
            (Call::Add(amount), count) if count.wrapping_add(amount) <= BOUND => {
                Ok(self.0.add(amount))
            }
            (Call::Subtract(amount), count) if amount <= count => {
                Ok(self.0.add(amount.wrapping_neg()))
            }
            (Call::Get, count) => Ok(count),
            (_, count) => Err(count),
        }
    }
}

fn check_then_add() -> Bug {
    let model = Mutation::remembering(steps::check_then_add).with_flags(&["fitted"]);
    known("counter/check-then-add", "own")
        .title(
            "an add checks the bound and updates the count in separate steps, so the count can \
             exceed the bound",
        )
        .source("textbook check-then-act")
        .killed_by([
            explored(model, "the count never passes its bound"),
            scheduled::<CheckThenAdd>(),
        ])
}

struct ReplyOutsideLock;

impl Makes for ReplyOutsideLock {
    fn make(kind: Kind) -> Box<dyn Counter> {
        wrapped(Shipped::make(kind), move |counter, call| match (counter.call(call), call) {
            (_, Call::Add(_)) if kind == Kind::Locked => counter.call(Call::Get),
            (reply, _) => reply,
        })
    }
}

fn reply_outside_lock() -> Bug {
    let model = Mutation::new(|model: &SharedCounter, state: &State, action| {
        let Action::Return { thread, .. } = *action else { return None };
        let mut reread = state.clone();
        let progress = &mut reread.threads[usize::from(thread)];
        let Thread::Applied(Call::Add(_), Ok(result)) = progress else { return None };
        *result = state.value;
        Some(model.step(&reread, action))
    });
    let model = model.offering(|_, state, _, actions| {
        for (thread, progress) in (0..).zip(&state.threads) {
            if matches!(*progress, Thread::Applied(Call::Add(_), Ok(it)) if it != state.value) {
                actions.push(Action::Return { thread, reply: Ok(state.value) });
            }
        }
    });
    known("counter/reply-outside-lock", "own")
        .title(
            "an add releases the lock before it reads its result, which can then include other \
             adds",
        )
        .source("textbook atomicity violation")
        .killed_by([explored(model, LATEST), scheduled::<ReplyOutsideLock>()])
}

fn half_a_word() -> Bug {
    let code = one_at_a_time(|kind, bound| {
        wrapped(shipped(kind, bound), |counter, call| match call {
            Call::Add(amount) => counter.call(Call::Add(amount & u64::from(u32::MAX))),
            _ => counter.call(call),
        })
    });
    known("counter/half-a-word", "own")
        .title("an add truncates its 64-bit amount to 32 bits")
        .source("textbook")
        .killed_by([code])
}

fn sum_wraps() -> Bug {
    let code = one_at_a_time(|kind, bound| {
        wrapped(shipped(kind, bound), move |counter, call| match (call, counter.call(call)) {
            (Call::Add(amount), Err(count)) if count.wrapping_add(amount) <= bound => {
                counter.call(Call::Subtract(amount.wrapping_neg()))
            }
            (_, reply) => reply,
        })
    });
    known("counter/sum-wraps", "own")
        .title("an add checks the bound after the sum has overflowed and wrapped around")
        .source("textbook integer overflow")
        .killed_by([code])
}

fn refusal_resets() -> Bug {
    let code = one_at_a_time(|kind, bound| {
        wrapped(shipped(kind, bound), move |counter, call| {
            let reply = counter.call(call);
            if let (Kind::Actor, Call::Subtract(_), Err(count)) = (kind, call, reply) {
                _ = counter.call(Call::Subtract(count));
                if count > 0 {
                    deviates("a correct counter refuses this call, and keeps its count");
                }
            }
            reply
        })
    });
    known("counter/refusal-resets", "own")
        .title("the actor resets its count to 0 when it refuses an update")
        .source("textbook")
        .killed_by([code])
}

/// The first mutant reads the cache only if an add has already returned a greater count.
fn stale_sum() -> Bug {
    let [visible, always] = [false, true].map(|is_always| {
        Mutation::remembering(move |model: &SharedCounter, state: &State, action, returned| {
            if !is_always
                && let Action::Return { thread, reply: Ok(count) } = *action
                && let Thread::Applied(Call::Add(_), _) = state.threads[usize::from(thread)]
            {
                return Some(model.step(state, action).map(|next| (next, count)));
            }
            let Action::Apply { thread } = *action else { return None };
            let mut next = state.clone();
            let progress = &mut next.threads[usize::from(thread)];
            let Thread::Invoked(Call::Get) = progress else { return None };
            *progress = Thread::Applied(Call::Get, Ok(state.acknowledged));
            (is_always || state.acknowledged < returned).then_some(Ok((next, returned)))
        })
    });
    known("counter/stale-sum", "own")
        .title("a read returns a cached sum, which other calls update only when they return")
        .source("textbook stale cache")
        .killed_by([explored(visible, LATEST), explored(always, LATEST)])
}
