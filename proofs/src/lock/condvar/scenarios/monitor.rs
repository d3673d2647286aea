//! The model's program as a system under test: a monitor that counts tokens.

use std::ops::Deref;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use super::super::mapping::{Call, CondvarAlgorithm, Outcome};
use super::Conditions;
use crate::threads::{Check, Loom, Plain, Runtime, Scenario, Shuttle, System, TIMEOUT, Tell, Word};

type WordOf<M> = <<M as Monitor>::Runtime as Runtime>::Word;

/// A mutex that guards a token count, and a condition variable. The count is atomic only so that
/// the conformance check observes its changes.
pub(crate) trait Monitor: Send + Sync + Sized + 'static {
    type Runtime: Runtime;
    type Guard<'a>: Deref<Target = WordOf<Self>>;

    fn new(word: WordOf<Self>) -> Self;

    fn lock(&self) -> Self::Guard<'_>;

    /// Waits once, and returns whether it was notified.
    fn wait<'a>(&'a self, guard: Self::Guard<'a>, timed: bool) -> (Self::Guard<'a>, bool);

    /// Notifies one thread or all, and returns their number.
    fn notify(&self, all: bool) -> usize;

    /// Lets the next sleep of this thread end spuriously.
    fn wake_spuriously();

    /// Waits while `condition` is true, and returns whether it has become false in time.
    fn wait_while<'a>(
        &'a self,
        _guard: Self::Guard<'a>,
        _timed: bool,
        _condition: impl FnMut(&WordOf<Self>) -> bool,
    ) -> (Self::Guard<'a>, bool) {
        unreachable!("the scenarios of a monitor with a bug do not make this call")
    }
}

/// A system under test that gives and takes tokens. Its counters are hidden from loom and shuttle.
pub(crate) struct Tokens<M: Monitor> {
    monitor: M,
    conditions: Conditions,
    /// Non-atomic data that is written just before each notification. A woken waiter must see it.
    published: <M::Runtime as Runtime>::Plain,
    /// The numbers of `notify` calls that have begun and that have returned.
    begun: AtomicUsize,
    ended: AtomicUsize,
    /// The number of waits that ended with a notification.
    received: AtomicUsize,
}

impl<M: Monitor> Tokens<M> {
    fn give(&self, call: Call) -> usize {
        let tokens = self.monitor.lock();
        tokens.fetch_add(call.tokens(), Relaxed);
        let _held = self.conditions.notifies_locked.then_some(tokens);
        self.published.set(1);
        self.begun.fetch_add(1, Relaxed);
        let notified = self.monitor.notify(call == Call::GiveTwo);
        self.ended.fetch_add(1, Relaxed);
        notified
    }

    fn take(&self, call: Call) -> Outcome {
        if self.conditions.spurious {
            M::wake_spuriously();
        }
        let (mut tokens, mut in_time) = (self.monitor.lock(), true);
        if matches!(call, Call::TakeWhile | Call::TimedTakeWhile) {
            (tokens, in_time) = self.wait_while(tokens, call.is_timed());
        } else {
            while in_time && tokens.load(Relaxed) == 0 {
                (tokens, in_time) = self.wait(tokens, call.is_timed());
            }
        }
        if !in_time {
            return Outcome::TimedOut;
        }
        tokens.fetch_add(1_u32.wrapping_neg(), Relaxed);
        Outcome::Taken
    }

    /// Lets the condition variable wait for a token, and checks its result. No loop surrounds this
    /// call, because a loop would repair a wait that ends too early.
    fn wait_while<'a>(&'a self, tokens: M::Guard<'a>, timed: bool) -> (M::Guard<'a>, bool) {
        let mut tests = 0_usize;
        let (tokens, in_time) = self.monitor.wait_while(tokens, timed, |tokens| {
            tests += 1;
            tokens.load(Relaxed) == 0
        });
        let (found, ends) = (tokens.load(Relaxed), if in_time { "succeeds" } else { "times out" });
        Check::Divergence.assert(
            in_time == (found > 0),
            format_args!("a wait for a token {ends} with {found} tokens"),
        );
        if !timed {
            // Without a deadline, every test of the condition but the first follows a notification.
            self.received.fetch_add(tests.saturating_sub(1), Relaxed);
        }
        (tokens, in_time)
    }

    /// Waits once. If the wait reports a notification, asserts that a `notify` call overlapped it.
    fn wait<'a>(&'a self, tokens: M::Guard<'a>, timed: bool) -> (M::Guard<'a>, bool) {
        let earlier = self.ended.load(Relaxed);
        let (tokens, is_notified) = self.monitor.wait(tokens, timed);
        if is_notified {
            let is_new = self.begun.load(Relaxed) > earlier;
            Check::FalseNotification.assert(is_new, "none has come since the wait began");
            Check::WorkUnseen
                .assert(self.published.get() == 1, "the waiter misses an earlier write");
            self.received.fetch_add(1, Relaxed);
        }
        (tokens, is_notified)
    }
}

impl<M: Monitor> System<CondvarAlgorithm> for Tokens<M> {
    type Runtime = M::Runtime;

    fn new(scenario: &Scenario<Call, Conditions>, _: &Tell<CondvarAlgorithm>) -> Self {
        let [begun, ended, received] = [0; 3].map(AtomicUsize::new);
        let (monitor, published) = (M::new(Word::new(0)), Default::default());
        Self { monitor, conditions: scenario.setup, published, begun, ended, received }
    }

    fn call(&self, _thread: usize, call: Call) -> Outcome {
        if call.tokens() > 0 { Outcome::Notified(self.give(call)) } else { self.take(call) }
    }

    fn end(self, results: &[(Call, Outcome)]) -> Result<(), String> {
        let sent = results.iter().map(|(_, outcome)| match outcome {
            Outcome::Notified(threads) => *threads,
            Outcome::Taken | Outcome::TimedOut => 0,
        });
        let (sent, received) = (sent.sum::<usize>(), self.received.into_inner());
        // Skip the comparison for `wait_while_for`, whose notifications cannot be counted.
        if sent == received || results.iter().any(|(call, _)| *call == Call::TimedTakeWhile) {
            return Ok(());
        }
        Err(Check::LostNotification.fails(format_args!("{sent} sent, {received} received")))
    }
}

macro_rules! shipped {
    ($name:ident, $runtime:ident, $copy:ident) => {
        /// A monitor made of the library's mutex and condition variable.
        pub(crate) struct $name($copy::lock::Mutex<$copy::sync::AtomicU32>, $copy::lock::Condvar);

        impl Monitor for $name {
            type Runtime = $runtime;
            type Guard<'a> = $copy::lock::MutexGuard<'a, $copy::sync::AtomicU32>;

            fn new(word: WordOf<Self>) -> Self {
                Self($copy::lock::Mutex::new(word), $copy::lock::Condvar::new())
            }

            fn lock(&self) -> Self::Guard<'_> {
                self.0.lock()
            }

            fn wait<'a>(
                &'a self,
                mut guard: Self::Guard<'a>,
                timed: bool,
            ) -> (Self::Guard<'a>, bool) {
                if !timed {
                    self.1.wait(&mut guard);
                }
                let timed_out = timed && self.1.wait_for(&mut guard, TIMEOUT).timed_out();
                (guard, !timed_out)
            }

            fn notify(&self, all: bool) -> usize {
                if all { self.1.notify_all() } else { self.1.notify_one().into() }
            }

            fn wake_spuriously() {
                $copy::sync::probe::wake_spuriously();
            }

            fn wait_while<'a>(
                &'a self,
                mut guard: Self::Guard<'a>,
                timed: bool,
                mut condition: impl FnMut(&WordOf<Self>) -> bool,
            ) -> (Self::Guard<'a>, bool) {
                if !timed {
                    self.1.wait_while(&mut guard, |word| condition(word));
                    return (guard, true);
                }
                let result = self.1.wait_while_for(&mut guard, |word| condition(word), TIMEOUT);
                (guard, !result.timed_out())
            }
        }
    };
}

shipped!(OnLoom, Loom, bisim_loom);
shipped!(OnShuttle, Shuttle, bisim_shuttle);
