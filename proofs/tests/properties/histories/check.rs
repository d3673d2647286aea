//! Records histories of random calls under shuttle, and checks that they are linearizable.

use std::fmt::Debug;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use shuttle::rand::{Rng, thread_rng};
use shuttle::scheduler::{PctScheduler, RandomScheduler};
use shuttle::{Config, FailurePersistence, Runner};
use stateright::semantics::{ConsistencyTester, LinearizabilityTester, SequentialSpec};

use crate::sampling::Sampling;

pub(crate) const THREADS: usize = 3;
pub(crate) const NOW: Duration = Duration::ZERO;
/// A timeout that shuttle may let expire at any step.
pub(crate) const SOON: Duration = Duration::from_secs(1);

/// A system under test, with its sequential specification.
pub(crate) trait System: Default + Send + Sync + 'static {
    type Call: Copy + Debug + Send + Sync;
    type Reply: Clone + Debug + PartialEq + Send;
    /// The state of the specification.
    type State: Clone + Default;

    /// Returns whether `thread` may make `call` next.
    fn may_call(&self, _thread: usize, _call: Self::Call) -> bool {
        true
    }

    /// Returns the call that `thread` must make before it ends, such as an unlock.
    fn last_call(&self, _thread: usize) -> Option<Self::Call> {
        None
    }

    /// Makes a call. `id` is unique in the history, and serves as the call's value or task.
    fn call(&self, thread: usize, call: Self::Call, id: u8) -> Self::Reply;

    /// The specification: applies a call to `state`, and returns whether it may have this reply.
    fn allows(state: &mut Self::State, call: Self::Call, id: u8, reply: &Self::Reply) -> bool;
}

/// Locks a mutex that shuttle does not see. No other thread may need it while the guard is held.
pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.try_lock().expect("no other thread holds the mutex")
}

/// Checks `histories` random histories of `calls`, and panics with one that is not linearizable.
pub(crate) fn check<S: System>(histories: usize, calls: &'static [S::Call]) {
    let seed = Sampling::from_environment().unwrap_or_else(|why| panic!("{why}")).seed.unwrap_or(7);
    let run = move || {
        let history = record::<S>(calls);
        assert!(
            is_linearizable(&history),
            "with BISIM_SEED={seed}, this history is not linearizable:\n{}",
            history.iter().map(Event::line).collect::<String>()
        );
    };
    let mut config = Config::new();
    config.silence_warnings = true;
    config.failure_persistence = FailurePersistence::None;
    // The first scheduler switches often. The second pauses a thread while others make whole calls.
    Runner::new(RandomScheduler::new_from_seed(seed, histories / 2), config.clone()).run(run);
    Runner::new(PctScheduler::new_from_seed(seed, 4, histories / 2), config).run(run);
}

enum Event<S: System> {
    Call { thread: usize, call: S::Call, id: u8 },
    Return { thread: usize, reply: S::Reply },
}

impl<S: System> Event<S> {
    fn line(&self) -> String {
        match self {
            Self::Call { thread, call, id } => format!("thread {thread} calls {call:?} #{id}\n"),
            Self::Return { thread, reply } => format!("thread {thread}   returns {reply:?}\n"),
        }
    }
}

/// Makes a few calls alone, to vary the initial state, and then runs all threads.
fn record<S: System>(calls: &'static [S::Call]) -> Vec<Event<S>> {
    let (system, history) = (Arc::new(S::default()), Arc::new(Mutex::new(Vec::new())));
    let script = |thread: usize| {
        let (system, history) = (Arc::clone(&system), Arc::clone(&history));
        move || {
            let perform = |call| {
                // Without this switch, each call would seem to begin when the previous one returns.
                shuttle::thread::sleep(Duration::ZERO);
                let id = locked(&history).len() as u8;
                locked(&history).push(Event::Call { thread, call, id });
                let reply = system.call(thread, call, id);
                locked(&history).push(Event::Return { thread, reply });
            };
            for _ in 0..thread_rng().gen_range(1..=3) {
                let mut possible = calls.to_vec();
                possible.retain(|call| system.may_call(thread, *call));
                perform(possible[thread_rng().gen_range(0..possible.len())]);
            }
            system.last_call(thread).into_iter().for_each(perform);
        }
    };
    script(0)();
    let threads: Vec<_> = (0..THREADS).map(script).map(shuttle::thread::spawn).collect();
    threads.into_iter().for_each(|thread| thread.join().expect("no call panics"));
    std::mem::take(&mut *locked(&history))
}

fn is_linearizable<S: System>(history: &[Event<S>]) -> bool {
    let mut tester = LinearizabilityTester::new(Specification::<S>(S::State::default()));
    for event in history {
        let recorded = match event {
            Event::Call { thread, call, id } => tester.on_invoke(*thread, (*call, *id)),
            Event::Return { thread, reply } => tester.on_return(*thread, reply.clone()),
        };
        recorded.expect("a thread makes one call at a time");
    }
    tester.is_consistent()
}

/// The adapter from [`System::allows`] to Stateright's trait.
struct Specification<S: System>(S::State);

impl<S: System> Clone for Specification<S> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<S: System> SequentialSpec for Specification<S> {
    type Op = (S::Call, u8);
    type Ret = S::Reply;

    fn invoke(&mut self, _: &Self::Op) -> Self::Ret {
        unreachable!("the tester needs this only for a call that has not returned")
    }

    fn is_valid_step(&mut self, &(call, id): &Self::Op, reply: &Self::Ret) -> bool {
        S::allows(&mut self.0, call, id, reply)
    }
}
