//! One interface for the shipped counters, in the production build and on shuttle's types.

use std::panic;

use bisim::counter::ActorCounter;
use bisim_models::counter::shared::{Call, Reply, SharedCounter};
use serde::{Deserialize, Serialize};

use crate::threads::Setup;

/// The bound of a bounded counter under shuttle.
pub(in super::super) const BOUND: u64 = 3;

/// Returns the calls to sample from. The last subtracts `amount`, or adds it if `kind` cannot.
pub(in super::super) fn calls(kind: Kind, amount: u64) -> [Call; 4] {
    let other = if kind.wraps() { Call::Add(amount) } else { Call::Subtract(amount) };
    [Call::Get, Call::Add(amount), Call::Add(amount), other]
}

/// Makes a counter of the production build with a bug, given its kind and its bound.
pub(in super::super) type Wrapper = fn(Kind, u64) -> Box<dyn Counter>;

/// The library's implementations of a shared counter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) enum Kind {
    #[default]
    Atomic,
    Bounded,
    Locked,
    RwLocked,
    Actor,
}

impl Kind {
    pub(in super::super) const ALL: [Self; 5] =
        [Self::Atomic, Self::Bounded, Self::Locked, Self::RwLocked, Self::Actor];

    /// Returns whether the count wraps on overflow. Other kinds refuse the add, and can subtract.
    pub(in super::super) fn wraps(self) -> bool {
        !matches!(self, Self::Bounded | Self::Actor)
    }

    /// Returns the model of this kind of counter. Only the bounded counter uses `bound`.
    pub(in super::super) fn model(self, threads: u8, bound: u64) -> SharedCounter {
        let largest = if self == Self::Bounded { bound } else { u64::MAX };
        SharedCounter::of(threads, largest, self.wraps())
    }
}

impl Setup for Kind {
    fn describe(&self) -> String {
        format!("{self:?}Counter")
    }
}

/// A counter under test: the implementation, or a mutant.
pub(in super::super) trait Counter: Send + Sync {
    /// Makes a call and returns its reply. A counter that cannot subtract refuses `Subtract`.
    fn call(&self, call: Call) -> Reply;

    /// Ends the counter, and returns its count.
    fn stop(self: Box<Self>) -> u64 {
        self.call(Call::Get).unwrap_or_else(|count| count)
    }
}

/// Implements [`Counter`] for the counters in `$copy`, the production or the shuttle build.
macro_rules! counters {
    ($copy:ident) => {
        counters!($copy: AtomicCounter LockedCounter RwLockedCounter);

        impl Counter for $copy::counter::BoundedCounter {
            fn call(&self, call: Call) -> Reply {
                match call {
                    Call::Add(amount) => self.add(amount).map_err(|refused| refused.value),
                    Call::Subtract(amount) => {
                        self.subtract(amount).map_err(|refused| refused.value)
                    }
                    _ => Ok(self.get()),
                }
            }
        }
    };
    ($copy:ident: $($counter:ident)*) => {$(
        impl Counter for $copy::counter::$counter {
            fn call(&self, call: Call) -> Reply {
                match call {
                    Call::Add(amount) => Ok(self.add(amount)),
                    Call::Get => Ok(self.get()),
                    _ => Err(self.get()),
                }
            }
        }
    )*};
}

counters!(bisim);
counters!(bisim_shuttle);

impl Counter for ActorCounter {
    /// Subtracts with `update`. On underflow its closure returns `None` for an odd amount and
    /// panics for an even one. The actor must treat both as a refusal.
    fn call(&self, call: Call) -> Reply {
        let handle = self.handle();
        let reply = match call {
            Call::Add(amount) => handle.add(amount),
            Call::Subtract(amount) => handle.update(move |count| match count.checked_sub(amount) {
                // This panic does not call the hook, so nothing is printed.
                None if amount.is_multiple_of(2) => panic::resume_unwind(Box::new(())),
                difference => difference,
            }),
            _ => handle.get().map(Ok),
        };
        reply.expect("the owner runs until it is stopped")
    }

    fn stop(self: Box<Self>) -> u64 {
        let handle = self.handle();
        let count = ActorCounter::stop(*self);
        assert!(handle.add(1).is_err() && handle.get().is_err(), "a stopped owner has replied");
        count
    }
}

/// Creates a counter of `$kind` from the crate `$copy`. `Kind::Actor` evaluates `$actor`.
macro_rules! make {
    ($copy:ident, $kind:ident, $bound:ident, $actor:expr) => {
        match $kind {
            Kind::Atomic => Box::new($copy::counter::AtomicCounter::new()),
            Kind::Bounded => Box::new($copy::counter::BoundedCounter::new($bound)),
            Kind::Locked => Box::new($copy::counter::LockedCounter::new()),
            Kind::RwLocked => Box::new($copy::counter::RwLockedCounter::new()),
            Kind::Actor => $actor,
        }
    };
}

/// Creates a counter of the production build.
pub(in super::super) fn shipped(kind: Kind, bound: u64) -> Box<dyn Counter> {
    make!(bisim, kind, bound, Box::new(ActorCounter::start()))
}

/// Creates a counter that runs under shuttle.
pub(in super::super) fn explored(kind: Kind, bound: u64) -> Box<dyn Counter> {
    make!(bisim_shuttle, kind, bound, panic!("the actor does not run under shuttle"))
}
