//! The shipped mutex as a system under test, and the scenarios that are run on it.

use bisim_models::lock::mutex::{Action, Call, Mutex, Pc, State};

use super::mapping::{MutexAlgorithm, MutexMapping};
use crate::lock::{excluded, refused};
use crate::threads::{
    Algorithm, Atomic, Group, Loom, Scenario, Shuttle, Std, System, TIMEOUT, Tell, pairs,
};

use Call::{Lock, TimedLock, TryLock};

impl Algorithm for MutexAlgorithm {
    type Model = Mutex;
    type Setup = ();
    type Call = Call;
    /// True if the lock was taken (and is free again).
    type Outcome = bool;
    type Step = Atomic;
    type Mapping = MutexMapping;
    type OnLoom = bisim_loom::lock::Mutex<u32>;
    type OnShuttle = bisim_shuttle::lock::Mutex<u32>;

    const CALLS: &'static [Call] = &Call::ALL;
    const STALLED_CASES: u32 = 3;

    fn groups(quick: bool) -> Vec<Group<Self>> {
        Group::usual(rounds(), quick)
    }

    fn weakened_in() -> Vec<Group<Self>> {
        vec![Group::new("pairs", pairs(&Call::ALL)), Group::new("rounds", rounds())]
    }

    fn reason(group: &Group<Self>, state: &State, action: &Action) -> Option<&'static str> {
        let Action::Fail { thread, .. } = *action else { return None };
        // The model lets a spinning thread fail again at any time. The code retries only after it
        // sees the lock free, so a second failure needs two calls by other threads.
        let others = (0..).zip(&state.threads).filter(|(other, _)| *other != thread);
        let begun: usize =
            others.map(|(_, other)| group.rounds() - usize::from(other.rounds)).sum();
        (state.thread(thread).pc == Pc::Spinning && begun < 2)
            .then_some("while Spinning, a retry needs a free lock, which takes two other calls")
    }
}

/// Returns scenarios in which two threads lock repeatedly, so later calls see earlier calls' state.
pub fn rounds() -> Vec<Scenario<Call>> {
    vec![
        Scenario::new([&[Lock, Lock], &[Lock, Lock]]),
        Scenario::new([&[Lock, TimedLock], &[TryLock, TimedLock]]),
        Scenario::new([&[TryLock, TimedLock], &[Lock, TryLock]]),
        Scenario::new([&[TimedLock, Lock], &[TimedLock, TimedLock]]),
    ]
}

macro_rules! shipped {
    ($($copy:ident $runtime:ident)*) => {$(
        impl System<MutexAlgorithm> for $copy::lock::Mutex<u32> {
            type Runtime = $runtime;

            fn new(_: &Scenario<Call>, _: &Tell<MutexAlgorithm>) -> Self {
                Self::default()
            }

            fn call(&self, _thread: usize, call: Call) -> bool {
                let guard = match call {
                    TryLock => self.try_lock(),
                    TimedLock => self.try_lock_for(TIMEOUT),
                    Lock => Some(self.lock()),
                };
                guard.map(|mut count| *count += 1).is_some()
            }

            fn end(self, results: &[(Call, bool)]) -> Result<(), String> {
                let guard = self.try_lock().ok_or_else(refused)?;
                excluded(*guard, results.iter().map(|(_, taken)| *taken))
            }
        }
    )*};
}

shipped!(bisim Std bisim_loom Loom bisim_shuttle Shuttle);
