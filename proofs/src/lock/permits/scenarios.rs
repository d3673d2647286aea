//! The permits as a system under test, and the scenarios that are run on them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};

use bisim_models::lock::permits::{Action, Permits, State};
use proptest::collection::vec;
use proptest::prelude::{Just, Strategy};
use proptest::sample::select;
use serde::{Deserialize, Serialize};

use super::mapping::{Call, PermitsAlgorithm, PermitsMapping};
use crate::lock::{excluded, refused};
use crate::threads::{
    Algorithm, Atomic, Check, Group, Loom, Plain, Runtime, Samples, Scenario, Setup, Shuttle,
    System, TIMEOUT, Tell, pairs, trios,
};

use Call::{Acquire, Timed, Try};

/// The number of permits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Total(pub(super) u8);

impl Default for Total {
    fn default() -> Self {
        Self(2)
    }
}

impl Setup for Total {
    fn describe(&self) -> String {
        format!("total {}", self.0)
    }
}

/// Returns a scenario in which a large request can time out while a small one waits behind it.
pub(super) fn large_between_small() -> Scenario<Call, Total> {
    Scenario::new([&[Acquire(1)], &[Timed(2)], &[Acquire(1)]])
}

/// Returns a scenario in which one release can serve two waiters.
pub(super) fn large_before_small() -> Scenario<Call, Total> {
    Scenario::new([&[Acquire(2)], &[Acquire(1)], &[Acquire(1)]])
}

impl Algorithm for PermitsAlgorithm {
    type Model = Permits;
    type Setup = Total;
    type Call = Call;
    /// True if the request has succeeded.
    type Outcome = bool;
    type Step = Atomic;
    type Mapping = PermitsMapping;
    type OnLoom = Guarded<Loom, Arc<bisim_loom::lock::Permits>>;
    type OnShuttle = Guarded<Shuttle, Arc<bisim_shuttle::lock::Permits>>;

    const CALLS: &'static [Call] = &[Acquire(1), Acquire(2), Try(1), Try(2), Timed(1), Timed(2)];
    const SOURCE: &'static str = "lock/eventcount.rs";
    const SCRIPTED: bool = true;
    const STALLED_CASES: u32 = 3;

    /// Takes the number of permits from the first scenario, as it is the same throughout a group.
    fn constants(scenarios: &[Scenario<Call, Total>]) -> Vec<(&'static str, usize)> {
        let threads = scenarios.iter().map(Scenario::threads).fold(2, usize::max);
        let Total(total) = scenarios.first().map(|scenario| scenario.setup).unwrap_or_default();
        vec![("threads", threads), ("total", total.into())]
    }

    fn groups(quick: bool) -> Vec<Group<Self>> {
        let pairs = Group::new("pairs", pairs(Self::CALLS));
        // loom lets the large request time out with a waiter behind it only at three preemptions.
        let times_out = Group::new("the first waiter times out", vec![large_between_small()]);
        let (preemptions, trios) = if quick {
            (2, vec![large_before_small()])
        } else {
            (4, trios(&[Acquire(1), Acquire(2), Timed(2)]))
        };
        vec![
            pairs.bounded(preemptions),
            Group::new("trios", trios).bounded(2),
            times_out.bounded(3),
        ]
    }

    fn weakened_in() -> Vec<Group<Self>> {
        vec![Group::new("pairs", pairs(&[Acquire(2)])).bounded(3)]
    }

    fn sampled() -> Vec<Samples<Self>> {
        let scenarios = (1..=4_u8).prop_flat_map(|total| {
            let calls = (1..=total).flat_map(|count| [Acquire(count), Try(count), Timed(count)]);
            (Just(Total(total)), vec(vec(select(calls.collect::<Vec<_>>()), 1..=3), 2..=5))
        });
        let scenarios = scenarios.prop_map(|(setup, calls)| Scenario { setup, calls });
        // Long queues, in which one release or one time-out can serve several waiters.
        let behind =
            select(&[Acquire(1), Acquire(1), Acquire(1), Timed(1), Acquire(2), Timed(4)][..]);
        let queues = (select(&[1, 4, 4][..]), vec(behind, 4)).prop_map(|(held, behind)| {
            let calls = std::iter::once(Acquire(held)).chain(behind).map(|call| vec![call]);
            Scenario { setup: Total(4), calls: calls.collect() }
        });
        vec![
            Samples::new("1 to 4 permits, 2 to 5 threads, 1 to 3 calls each", scenarios),
            Samples::new("4 permits, a holder and 4 requests behind it", queues),
        ]
    }

    fn begins(_: &State, action: &Action) -> Option<usize> {
        let begins =
            matches!(action, Action::Take { .. } | Action::Fail { .. } | Action::Join { .. });
        begins.then_some(action.thread().into())
    }

    fn is_first(call: Call, _: &State, action: &Action) -> bool {
        match *action {
            Action::Take { count, .. } => call.count() == count,
            Action::Fail { count, .. } => call == Try(count),
            Action::Join { count, timed: true, .. } => call == Timed(count),
            Action::Join { count, timed: false, .. } => call == Acquire(count),
            _ => false,
        }
    }
}

/// A weighted semaphore under test: the implementation, or a mutant.
pub(super) trait Weighted: Send + Sync + 'static {
    fn with_total(total: u64) -> Self;

    /// Makes a request, and runs `section` while it holds the permits. Returns none if it fails.
    fn holding(&self, thread: usize, call: Call, section: &dyn Fn() -> u8) -> Option<u8>;
}

/// A system under test in which a holder of more than half of the permits updates non-atomic data.
pub(super) struct Guarded<R: Runtime, P> {
    permits: P,
    total: u8,
    /// The number of permits now held. It is a std atomic, so loom and shuttle ignore it.
    held: AtomicU8,
    /// The number of critical sections that ran with more than half of the permits.
    exclusive: R::Plain,
}

impl<R: Runtime, P> Guarded<R, P> {
    fn is_exclusive(&self, call: Call) -> bool {
        2 * call.count() > self.total
    }

    /// Runs the critical section. Returns how many permits all threads held just after it began.
    fn section(&self, call: Call) -> u8 {
        let held = self.held.fetch_add(call.count(), Relaxed) + call.count();
        // The scheduler may switch threads at this read, so that critical sections can overlap.
        let sections = self.exclusive.get();
        if self.is_exclusive(call) {
            self.exclusive.set(sections + 1);
        }
        self.held.fetch_sub(call.count(), Relaxed);
        held
    }
}

impl<R: Runtime, P: Weighted> System<PermitsAlgorithm> for Guarded<R, P> {
    type Runtime = R;

    fn new(scenario: &Scenario<Call, Total>, _: &Tell<PermitsAlgorithm>) -> Self {
        let Total(total) = scenario.setup;
        let permits = P::with_total(total.into());
        Self { permits, total, held: AtomicU8::new(0), exclusive: R::Plain::default() }
    }

    fn call(&self, thread: usize, call: Call) -> bool {
        let Some(held) = self.permits.holding(thread, call, &|| self.section(call)) else {
            return false;
        };
        Check::MutualExclusion.assert(held <= self.total, format_args!("{held} permits are held"));
        true
    }

    fn end(self, results: &[(Call, bool)]) -> Result<(), String> {
        let gets = |count| self.permits.holding(0, Try(count), &|| 0);
        gets(0).and(gets(self.total)).ok_or_else(refused)?;
        if gets(self.total + 1).is_some() {
            return Err("a request above the total succeeds".to_owned());
        }
        let exclusive = results.iter().map(|&(call, acquired)| acquired && self.is_exclusive(call));
        excluded(self.exclusive.get(), exclusive)
    }
}

macro_rules! implemented {
    ($($copy:ident)*) => {$(
        impl Weighted for Arc<$copy::lock::Permits> {
            fn with_total(total: u64) -> Self {
                Self::new($copy::lock::Permits::new(total))
            }

            /// Uses owned guards on odd-numbered threads, and borrowed guards on the others.
            fn holding(&self, thread: usize, call: Call, section: &dyn Fn() -> u8) -> Option<u8> {
                let count: u64 = call.count().into();
                let section = |held: u64| {
                    let why = format_args!("the guard of {count} permits holds {held}");
                    Check::Count.assert(held == count, why);
                    section()
                };
                if thread % 2 == 1 {
                    let guard = match call {
                        Acquire(_) => self.acquire_owned(count),
                        Try(_) => self.try_acquire_owned(count),
                        Timed(_) => self.acquire_owned_for(count, TIMEOUT),
                    };
                    return guard.ok().map(|guard| section(guard.count()));
                }
                let guard = match call {
                    Acquire(_) => self.acquire(count),
                    Try(_) => self.try_acquire(count),
                    Timed(_) => self.acquire_for(count, TIMEOUT),
                };
                guard.ok().map(|guard| section(guard.count()))
            }
        }
    )*};
}

implemented!(bisim_loom bisim_shuttle);
