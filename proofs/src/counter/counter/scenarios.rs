//! The shipped counters of one number as systems under test, and the scenarios that are run on
//! them under loom. A load may be stale there, so they are judged by the results of their calls.

use std::marker::PhantomData;

use bisim_loom::counter::{AtomicCounter, BoundedCounter, LockedCounter, RwLockedCounter};
use bisim_models::counter::Counter;
use serde::{Deserialize, Serialize};

use crate::shared::exclusion::excluded;
use crate::threads::{
    Absent, Algorithm, Atomic, Compared, Group, Loom, Plain, Runtime, Samples, Scenario, Setup,
    Shuttle, System, Tell, Unmapped,
};

use Call::{Enter, Get, Increment};

/// The counters of one number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[expect(missing_docs, reason = "they are described where they are made")]
pub enum Kind {
    #[default]
    AtomicCounter,
    /// A bounded counter with room for two.
    BoundedCounter,
    /// A bounded counter with room for one: a thread that has entered is alone until it leaves.
    Place,
    LockedCounter,
    RwLockedCounter,
}

impl Setup for Kind {
    fn describe(&self) -> String {
        format!("{self:?}")
    }
}

/// The calls of a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Call {
    /// Add one. The outcome is the sum, or 0 if there is no room.
    Increment,
    /// Read the count.
    Get,
    /// Enter a [place](Kind::Place) and leave it. The outcome is 0 if it was taken.
    Enter,
}

/// The counters of one number.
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
        // A lock makes all interleavings too many.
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

/// Additions and looks of two threads, and additions of three.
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

/// A counter that adds one at a time.
pub trait Counts: Send + Sync {
    /// Adds one. Returns the sum, or none if it would be too large.
    fn add(&self) -> Option<u32>;

    /// The count.
    fn get(&self) -> u32;

    /// The largest count.
    fn most(&self) -> u32 {
        u32::MAX
    }

    /// Subtracts one, if the counter can.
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

/// Code that makes counters: the shipped code, or code with a bug.
pub trait Makes: Send + Sync + 'static {
    /// Makes a counter.
    fn make(kind: Kind) -> Box<dyn Counts>;
}

/// The shipped counters.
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

/// A counter, judged as one number: additions that succeed return 1, 2, 3, each once; the looks of
/// a thread do not go back, also after its own additions.
pub struct Judged<M> {
    counter: Box<dyn Counts>,
    /// Memory that a place protects.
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
                assert!(one <= other && other <= most, "count: {one}, and then {other}");
                one
            }
            Increment => {
                let made = self.counter.add().unwrap_or(0);
                let seen = self.counter.get();
                assert!(seen >= made, "count: {seen} after an addition that made {made}");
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
        Err(format!("count: additions made {made:?}, and in the end it is {count}"))
    }
}
