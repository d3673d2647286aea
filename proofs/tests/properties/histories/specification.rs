//! A sequential specification as a model for `Test::threads_in_steps`.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use bisim_conformance::{Caller, Label, Test};
use stateright::Model;

pub(crate) const THREADS: usize = 3;
pub(crate) const NOW: Duration = Duration::ZERO;
/// A timeout that shuttle may let expire at any step.
pub(crate) const SOON: Duration = Duration::from_secs(1);

/// A system under test, with its sequential specification.
pub(crate) trait System: Default + Send + Sync + 'static {
    type Call: Copy + Debug + PartialEq + Send + Sync;
    type Reply: Clone + Debug + PartialEq + Send;
    /// The state of the specification.
    type State: Clone + Debug + Default + Hash + PartialEq + Send + Sync;

    /// Returns whether `thread` may make `call` next.
    fn may_call(&self, _thread: usize, _call: Self::Call) -> bool {
        true
    }

    /// Makes a call. `id` is unique in the history, and serves as the call's value or task.
    fn call(&self, thread: usize, call: Self::Call, id: u8) -> Self::Reply;

    /// Returns the replies among which [`allows`](Self::allows) chooses.
    fn replies(state: &Self::State, call: Self::Call) -> Vec<Self::Reply>;

    /// The specification: applies a call to `state`, and returns whether it may have this reply.
    fn allows(state: &mut Self::State, call: Self::Call, id: u8, reply: &Self::Reply) -> bool;

    /// Applies the effect that a call has while it waits. Returns false if none is left.
    fn arrives(_state: &mut Self::State, _call: Self::Call, _id: u8) -> bool {
        false
    }
}

/// Locks a mutex that shuttle does not see. No other thread may need it while the guard is held.
pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.try_lock().expect("no other thread holds the mutex")
}

struct Specification<S: System>(&'static [S::Call]);

impl<S: System> Model for Specification<S> {
    /// The specification's state, and the id of each thread's next call.
    type State = (S::State, [u8; THREADS]);
    type Action = Label<S::Call, S::Reply>;

    fn init_states(&self) -> Vec<Self::State> {
        vec![(S::State::default(), std::array::from_fn(|thread| thread as u8))]
    }

    fn actions(&self, (state, _): &Self::State, actions: &mut Vec<Self::Action>) {
        for &call in self.0 {
            actions.extend((0..THREADS).map(|thread| Label::Step(thread, call)));
            for reply in S::replies(state, call) {
                actions.extend((0..THREADS).map(|it| Label::Return(it, call, reply.clone())));
            }
        }
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        let (mut state, mut ids) = state.clone();
        let is_allowed = match action {
            Label::Step(thread, call) => S::arrives(&mut state, call, ids[thread]),
            Label::Return(thread, call, reply) => {
                ids[thread] += THREADS as u8;
                S::allows(&mut state, call, ids[thread] - THREADS as u8, &reply)
            }
            _ => false,
        };
        is_allowed.then_some((state, ids))
    }
}

/// Checks `cases` random histories of `calls`, and panics with one that the specification forbids.
pub(crate) fn check<S: System>(cases: u32, calls: &'static [S::Call]) {
    let thread = |system: &S, caller: Caller<'_, S::Call, S::Reply>| {
        let thread = caller.thread();
        let mut ids = (thread as u8..).step_by(THREADS);
        caller.make_calls(|&call| {
            let id = system.may_call(thread, call).then(|| ids.next())??;
            Some(system.call(thread, call, id))
        });
    };
    let (test, model) = (Test::new().cases(cases), Specification::<S>(calls));
    test.threads_in_steps(&model, |_| S::default(), thread, |_, it| it.clone()).assert_holds();
}
