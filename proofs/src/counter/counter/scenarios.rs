//! The atomic, bounded and locked counters as systems under test, and their scenarios for loom.
//! loom lets a load return a stale value, so only the results of the calls are checked.

use std::marker::PhantomData;

use bisim_loom::counter::{AtomicCounter, BoundedCounter, LockedCounter, RwLockedCounter};
use bisim_models::counter::Counter;
use serde::{Deserialize, Serialize};

use crate::shared::exclusion::excluded;
use crate::threads::{
    Absent, Algorithm, Atomic, Check, Compared, Group, Loom, Plain, Runtime, Samples, Scenario,
    Setup, Shuttle, System, Tell, Unmapped,
};

use Call::{Enter, Get, Increment};

/// The counter implementation that a scenario tests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[expect(missing_docs, reason = "they are described where they are made")]
pub enum Kind {
    #[default]
    AtomicCounter,
    /// A bounded counter whose maximum is 2.
    BoundedCounter,
    /// A bounded counter whose maximum is 1, used as a lock: adding acquires, subtracting releases.
    Place,
    LockedCounter,
    RwLockedCounter,
}

impl Setup for Kind {
    fn describe(&self) -> String {
        format!("{self:?}")
    }
}

/// A call that a thread makes in a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Call {
    /// Adds 1. The outcome is the new count, or 0 if the counter is at its maximum.
    Increment,
    /// Reads the count.
    Get,
    /// Acquires and releases a [counter used as a lock](Kind::Place). The outcome is 0 if another
    /// thread holds it.
    Enter,
}

/// The check of the atomic, bounded and locked counters under loom's interleavings.
#[derive(Clone, Copy, Debug)]
pub struct CounterAlgorithm;

impl Algorithm for CounterAlgorithm {
    type Model = Counter;
    type Setup = Kind;
    type Call = Call;
    type Outcome = u32;
    type Step = Atomic;
    type Mapping = Unmapped;
    type OnLoom = Judged<Shipped>;
    type OnShuttle = Absent<Shuttle>;

    const CALLS: &'static [Call] = &[Increment, Get];

    fn constants(_: &[Scenario<Call, Kind>]) -> Vec<(&'static str, usize)> {
        Vec::new()
    }

    fn groups(quick: bool) -> Vec<Group<Self>> {
        // Bound the preemptions for the locked counters, which have too many interleavings.
        let locked = if quick { 1 } else { 2 };
        vec![
            group("AtomicCounter", Kind::AtomicCounter, quick),
            group("BoundedCounter", Kind::BoundedCounter, quick),
            group("BoundedCounter as a lock", Kind::Place, quick),
            group("LockedCounter", Kind::LockedCounter, quick).bounded(locked),
            group("RwLockedCounter", Kind::RwLockedCounter, quick).bounded(locked),
        ]
    }

    fn weakened_in() -> Vec<Group<Self>> {
        let groups = Self::groups(false).into_iter().filter(|group| group.preemptions.is_none());
        groups.map(|group| group.bounded(2)).collect()
    }

    fn sampled() -> Vec<Samples<Self>> {
        Vec::new()
    }
}

/// Returns the scenarios of two or three threads for a counter, or only the first if `quick`.
fn group(name: &'static str, kind: Kind, quick: bool) -> Group<CounterAlgorithm> {
    let mut scenarios = if kind == Kind::Place {
        vec![
            Scenario::with(kind, [&[Enter], &[Enter]]),
            Scenario::with(kind, [&[Enter, Enter], &[Enter, Enter]]),
        ]
    } else {
        vec![
            Scenario::with(kind, [&[Increment], &[Increment, Get]]),
            Scenario::with(kind, [&[Increment, Increment], &[Increment]]),
            Scenario::with(kind, [&[Increment], &[Increment], &[Increment]]),
        ]
    };
    scenarios.truncate(if quick { 1 } else { 3 });
    Group::new(name, scenarios).compared(Compared::Results)
}

/// A counter under test, which changes in steps of 1.
pub trait Counts: Send + Sync {
    /// Adds 1 and returns the new count, or `None` if the counter is at its maximum.
    fn add(&self) -> Option<u32>;

    /// Returns the current count.
    fn get(&self) -> u32;

    /// Returns the maximum count that the counter allows.
    fn most(&self) -> u32 {
        u32::MAX
    }

    /// Subtracts 1. The default, for a counter that cannot subtract, does nothing.
    fn subtract(&self) {}
}

macro_rules! counts {
    ($($counter:ident)*) => {$(
        impl Counts for $counter {
            fn add(&self) -> Option<u32> {
                Some(self.add(1) as u32)
            }

            fn get(&self) -> u32 {
                self.get() as u32
            }
        }
    )*};
}

counts!(AtomicCounter LockedCounter RwLockedCounter);

impl Counts for BoundedCounter {
    fn add(&self) -> Option<u32> {
        self.add(1).ok().map(|sum| sum as u32)
    }

    fn get(&self) -> u32 {
        self.get() as u32
    }

    fn most(&self) -> u32 {
        self.bound() as u32
    }

    fn subtract(&self) {
        self.subtract(1).expect("this thread has entered");
    }
}

/// A factory for counters under test: the library's implementations, or mutants.
pub trait Makes: Send + Sync + 'static {
    /// Creates a counter of the given kind.
    fn make(kind: Kind) -> Box<dyn Counts>;
}

/// The factory for the library's own counters, without a seeded bug.
#[derive(Clone, Copy, Debug)]
pub struct Shipped;

impl Makes for Shipped {
    fn make(kind: Kind) -> Box<dyn Counts> {
        match kind {
            Kind::AtomicCounter => Box::new(AtomicCounter::default()),
            Kind::BoundedCounter => Box::new(BoundedCounter::new(2)),
            Kind::Place => Box::new(BoundedCounter::new(1)),
            Kind::LockedCounter => Box::new(LockedCounter::default()),
            Kind::RwLockedCounter => Box::new(RwLockedCounter::default()),
        }
    }
}

/// A system under test that checks a counter from the factory `M`. Successful increments must
/// return 1, 2, 3 and so on, once each. A thread must never read less than it has seen before.
pub struct Judged<M> {
    counter: Box<dyn Counts>,
    /// The number of successful `Enter` calls. Only the counter, used as a lock, protects it.
    entered: <Loom as Runtime>::Plain,
    made_by: PhantomData<M>,
}

impl<M: Makes> System<CounterAlgorithm> for Judged<M> {
    type Runtime = Loom;

    fn new(scenario: &Scenario<Call, Kind>, _: &Tell<CounterAlgorithm>) -> Self {
        let counter = M::make(scenario.setup);
        Self { counter, entered: Default::default(), made_by: PhantomData }
    }

    fn call(&self, _thread: usize, call: Call) -> u32 {
        match call {
            Get => {
                let (one, other) = (self.counter.get(), self.counter.get());
                let most = self.counter.most();
                Check::Count
                    .assert(one <= other && other <= most, format_args!("{one}, and then {other}"));
                one
            }
            Increment => {
                let made = self.counter.add().unwrap_or(0);
                let seen = self.counter.get();
                Check::Count.assert(
                    seen >= made,
                    format_args!("{seen} after an addition that made {made}"),
                );
                made
            }
            Enter => {
                let entered = self.counter.add().is_some();
                if entered {
                    self.entered.set(self.entered.get() + 1);
                    self.counter.subtract();
                }
                entered.into()
            }
        }
    }

    fn end(self, results: &[(Call, u32)]) -> Result<(), String> {
        let of = |kind| results.iter().filter(move |(call, _)| *call == kind).map(|(_, r)| *r);
        excluded(self.entered.get(), of(Enter).map(|entered| entered == 1))?;
        let mut made: Vec<_> = of(Increment).collect();
        made.sort_unstable();
        let refused = made.iter().filter(|made| **made == 0).count();
        let in_turn = (1..).zip(&made[refused..]).all(|(n, made)| n == *made);
        let (most, count) = (made.len().min(self.counter.most() as usize), self.counter.get());
        if in_turn && made.len() - refused == most && count as usize == most {
            return Ok(());
        }
        Err(Check::Count
            .fails(format_args!("additions made {made:?}, and in the end it is {count}")))
    }
}
