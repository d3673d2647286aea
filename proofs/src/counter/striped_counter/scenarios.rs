//! The shipped striped counter as a system under test, and the scenarios that are run on it.
//!
//! Each addition adds a distinct power of two, as in the model, so a sum shows which additions it
//! includes. A sum uses relaxed loads, which may be stale under loom, so loom checks only its
//! result. Under shuttle each load is a step of the model.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;

use bisim_models::counter::striped::StripedCounter;
use proptest::collection::vec;
use proptest::prelude::Strategy;

use super::mapping::{Call, StripedAlgorithm, StripedMapping};
use crate::threads::{
    Algorithm, Atomic, Check, Compared, Group, Loom, Runtime, Samples, Scenario, Shuttle, System,
    Tell,
};

use Call::{Get, Increment};

/// The maximum number of additions per thread.
const EACH: usize = 2;
/// The maximum number of threads in a scenario.
const THREADS: usize = 4;
/// The number of stripes that the counter has under loom and shuttle.
const STRIPES: usize = 2;

impl Algorithm for StripedAlgorithm {
    type Model = StripedCounter;
    type Setup = ();
    type Call = Call;
    /// The sum, or 0 for an addition.
    type Outcome = u32;
    type Step = Atomic;
    type Mapping = StripedMapping;
    type OnLoom = PowersOfTwo<bisim_loom::counter::StripedCounter>;
    type OnShuttle = PowersOfTwo<bisim_shuttle::counter::StripedCounter>;

    const CALLS: &'static [Call] = &[Increment, Get];

    fn constants(scenarios: &[Scenario<Call>]) -> Vec<(&'static str, usize)> {
        let threads = scenarios.iter().map(Scenario::threads).max().unwrap_or(1);
        vec![("threads", threads), ("stripes", STRIPES), ("increments", EACH)]
    }

    /// Does not require every model step to be covered, since only additions are mapped under loom.
    fn groups(quick: bool) -> Vec<Group<Self>> {
        let two = vec![
            Scenario::new([&[Increment], &[Increment]]),
            Scenario::new([&[Increment, Increment], &[Increment, Increment]]),
        ];
        let three = vec![Scenario::new([&[Increment], &[Increment], &[Increment]])];
        let two = Group::new("additions", two).compared(Compared::Steps);
        let three = Group::new("additions of three", three).compared(Compared::Steps);
        [Some(two), (!quick).then_some(three), Some(looks())].into_iter().flatten().collect()
    }

    fn weakened_in() -> Vec<Group<Self>> {
        vec![looks()]
    }

    fn sampled() -> Vec<Samples<Self>> {
        let additions = vec(0..=EACH, 2..=THREADS);
        let scenarios = (additions, 0..THREADS, 0..=EACH);
        let scenarios = scenarios.prop_map(|(additions, thread, place)| {
            let mut calls: Vec<_> = additions.iter().map(|&many| vec![Increment; many]).collect();
            let threads = calls.len();
            let looks = &mut calls[thread % threads];
            looks.insert(place.min(looks.len()), Get);
            Scenario { setup: (), calls }
        });
        vec![Samples::new(
            "2 to 4 threads, up to 2 additions each, and one read of the sum",
            scenarios,
        )]
    }
}

/// Returns scenarios that read the sum during other threads' additions, or after their own.
fn looks() -> Group<StripedAlgorithm> {
    let scenarios = vec![
        Scenario::new([&[Get, Get], &[Increment, Increment]]),
        Scenario::new([&[Increment, Get], &[Increment, Get]]),
        Scenario::new([&[Increment, Get], &[Increment, Increment], &[Increment]]),
    ];
    Group::new("looks", scenarios).bounded(3).compared(Compared::Results)
}

/// A striped counter under test: the library's implementation, or a mutant.
pub trait Stripes: Default + Send + Sync + 'static {
    /// The runtime that provides the counter's atomics: std, loom or shuttle.
    type Runtime: Runtime;

    /// Adds `summand` to the counter.
    fn add(&self, summand: u64);

    /// Returns the sum of all stripes.
    fn sum(&self) -> u64;
}

macro_rules! shipped {
    ($($copy:ident $runtime:ident)*) => {$(
        impl Stripes for $copy::counter::StripedCounter {
            type Runtime = $runtime;

            fn add(&self, summand: u64) {
                self.add(summand);
            }

            fn sum(&self) -> u64 {
                self.sum()
            }
        }
    )*};
}

shipped!(bisim_loom Loom bisim_shuttle Shuttle);

/// A system under test that adds distinct powers of two to the striped counter `C`. It checks that
/// a sum includes every completed addition, and no addition that has not begun.
#[derive(Debug, Default)]
pub struct PowersOfTwo<C> {
    counter: C,
    /// For each thread, the bit set of its completed additions.
    ended: [AtomicU32; THREADS],
    /// The bit set of all additions that have begun.
    begun: AtomicU32,
}

impl<C: Stripes> System<StripedAlgorithm> for PowersOfTwo<C> {
    type Runtime = C::Runtime;

    fn new(_: &Scenario<Call>, _: &Tell<StripedAlgorithm>) -> Self {
        Self::default()
    }

    fn call(&self, thread: usize, call: Call) -> u32 {
        if call == Increment {
            let made = self.ended[thread].load(Relaxed).count_ones() as usize;
            let addition = 1 << (thread * EACH + (EACH - 1 - made));
            self.begun.fetch_or(addition, Relaxed);
            self.counter.add(addition.into());
            self.ended[thread].fetch_or(addition, Relaxed);
            return 0;
        }
        // The sum must include this thread's additions. It may miss those of other threads.
        let before = self.ended[thread].load(Relaxed);
        let sum = self.counter.sum() as u32;
        let begun = self.begun.load(Relaxed);
        Check::Count.assert(
            sum & before == before,
            format_args!("{sum:b} without {before:b}, which was there"),
        );
        Check::Count.assert(
            sum & begun == sum,
            format_args!("{sum:b}, where no more than {begun:b} had begun"),
        );
        sum
    }

    fn end(self, _: &[(Call, u32)]) -> Result<(), String> {
        let (sum, begun) = (self.counter.sum() as u32, self.begun.load(Relaxed));
        if sum == begun {
            return Ok(());
        }
        Err(Check::Count.fails(format_args!("{sum:b} in the end, after the additions {begun:b}")))
    }
}
