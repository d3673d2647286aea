//! The shipped semaphore as a system under test, and the scenarios that are run on it.

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

use bisim_models::lock::mutex::Call;
use bisim_models::lock::semaphore::{Action, Pc, Semaphore, State};
use proptest::collection::vec;
use proptest::prelude::Strategy;
use proptest::sample::select;
use serde::{Deserialize, Serialize};

use super::mapping::{SemaphoreAlgorithm, SemaphoreMapping};
use crate::lock::{RawLock, excluded};
use crate::threads::{
    Algorithm, Atomic, Check, Group, Loom, Plain, Runtime, Samples, Scenario, Setup, Shuttle,
    System, TIMEOUT, Tell,
};

use Call::{Lock, TimedLock};

/// The initial number of permits in a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Permits(pub u8);

impl Default for Permits {
    fn default() -> Self {
        Self(1)
    }
}

impl Setup for Permits {
    fn describe(&self) -> String {
        format!("permits {}", self.0)
    }
}

impl Algorithm for SemaphoreAlgorithm {
    type Model = Semaphore;
    type Setup = Permits;
    type Call = Call;
    /// Whether the call acquired a permit.
    type Outcome = bool;
    type Step = Atomic;
    type Mapping = SemaphoreMapping;
    type OnLoom = Guarded<Loom, bisim_loom::lock::Semaphore>;
    type OnShuttle = Guarded<Shuttle, bisim_shuttle::lock::Semaphore>;

    const CALLS: &'static [Call] = &Call::ALL;
    const STALLED_CASES: u32 = 3;

    fn constants(scenarios: &[Scenario<Call, Permits>]) -> Vec<(&'static str, usize)> {
        let most = |of: fn(&Scenario<Call, Permits>) -> usize| scenarios.iter().map(of).max();
        let permits = most(|scenario| scenario.setup.0.into());
        let (threads, rounds) = (most(Scenario::threads), most(Scenario::rounds));
        let constants = [("threads", threads), ("rounds", rounds), ("permits", permits)];
        constants.map(|(name, value)| (name, value.unwrap_or(1))).into()
    }

    fn groups(quick: bool) -> Vec<Group<Self>> {
        let rounds = vec![Scenario::new([&[Lock, TimedLock], &[Lock]])];
        let two = Scenario::with(Permits(2), [&[Lock], &[Lock], &[Lock], &[Lock]]);
        let two = Group::new("two permits", vec![two]).bounded(if quick { 1 } else { 2 });
        Group::usual(rounds, quick).into_iter().chain([two]).collect()
    }

    fn sampled() -> Vec<Samples<Self>> {
        let script = |(permits, calls)| Scenario { setup: Permits(permits), calls };
        let one = (1..=1_u8, vec(vec(select(Self::CALLS), 1..=4), 2..=4));
        let several = (2..=3_u8, vec(vec(select(Self::CALLS), 1..=3), 4..=5));
        vec![
            Samples::new("2 to 4 threads, 1 to 4 calls each", one.prop_map(script)),
            Samples::new("2 or 3 permits, 4 or 5 threads, 1 to 3 calls", several.prop_map(script)),
        ]
    }

    fn reason(_: &Group<Self>, state: &State, action: &Action) -> Option<&'static str> {
        let looks = matches!(action, Action::Look { .. });
        (looks && state.threads[usize::from(action.thread())].pc == Pc::Entering)
            .then_some("a thread reloads the state only if another thread has changed it")
    }
}

/// A system under test that checks that the semaphore `S` admits no more threads than it has
/// permits. With one permit, the threads also update non-atomic data.
pub struct Guarded<R: Runtime, S> {
    semaphore: S,
    permits: u32,
    /// The number of threads that hold a permit. It is a std atomic, so loom and shuttle ignore it.
    inside: AtomicU32,
    count: R::Plain,
}

impl<R: Runtime, S: RawLock + From<Permits>> System<SemaphoreAlgorithm> for Guarded<R, S> {
    type Runtime = R;

    fn new(scenario: &Scenario<Call, Permits>, _: &Tell<SemaphoreAlgorithm>) -> Self {
        let (semaphore, permits) = (scenario.setup.into(), scenario.setup.0.into());
        Self { semaphore, permits, inside: AtomicU32::new(0), count: R::Plain::default() }
    }

    fn call(&self, _thread: usize, call: Call) -> bool {
        let acquired = self.semaphore.take(call);
        if acquired {
            let inside = self.inside.fetch_add(1, Relaxed) + 1;
            Check::MutualExclusion
                .assert(inside <= self.permits, format_args!("{inside} threads are inside"));
            if self.permits == 1 {
                self.count.set(self.count.get() + 1);
            }
            self.inside.fetch_sub(1, Relaxed);
            self.semaphore.unlock();
        }
        acquired
    }

    fn end(self, results: &[(Call, bool)]) -> Result<(), String> {
        let acquired = results.iter().map(|(_, acquired)| *acquired && self.permits == 1);
        excluded(self.count.get(), acquired)
    }
}

macro_rules! shipped {
    ($($copy:ident)*) => {$(
        impl From<Permits> for $copy::lock::Semaphore {
            fn from(Permits(permits): Permits) -> Self {
                Self::new(permits.into())
            }
        }

        impl RawLock for $copy::lock::Semaphore {
            fn lock(&self) {
                self.acquire();
            }

            fn try_lock(&self) -> bool {
                self.try_acquire()
            }

            fn timed_lock(&self) -> bool {
                self.acquire_for(TIMEOUT)
            }

            fn unlock(&self) {
                self.release();
            }
        }
    )*};
}

shipped!(bisim bisim_loom bisim_shuttle);
