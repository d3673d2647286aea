//! Everything that threads do, under all interleavings, under chosen ones, and at full speed.
//!
//! An [`Algorithm`] names its model, the calls that threads make, the steps that can be observed,
//! and the [scenarios](Scenario) that are run. A [`System`] is the shipped code, or code with a
//! bug, on one of three [runtimes](Runtime): the operating system's threads, loom ([`explore()`])
//! or shuttle ([`sample()`]). Under the explorers each step is an [`Event`] at the moment when it
//! happens, and an [`Observer`] sees it; the observer [`Lockstep`] takes the same step on the model
//! and compares, through the algorithm's [`Mapping`]. All reports on an algorithm come from these
//! ([`Threads`]).
//!
//! # Limits
//!
//! loom treats a `SeqCst` access as `AcqRel` and does not reorder a load with a later store;
//! shuttle is sequentially consistent. Both bound the number of threads and calls. A wait is
//! emulated: compare and sleep are one step, the longest sleeper is woken first, and a wake-up is
//! spurious only where a system asks its copy's `probe` for one. A run that was cut says so.

mod algorithm;
mod bounds;
mod conform;
mod counterexample;
mod coverage;
mod event;
mod explore;
mod failure;
mod group;
mod lockstep;
mod mutant;
mod observed;
mod orderings;
mod recorded;
mod recorder;
mod run;
mod runtime;
mod sample;
mod scenario;
mod sequential;
mod shipped;
mod stalls;
mod weaken;

pub use algorithm::{
    Absent, Algorithm, At, Mapping, Samples, Survivor, System, Tell, Unmapped, model_of,
};
pub use bounds::Bounds;
pub use conform::{Threads, conform_group};
#[doc(hidden)]
pub use counterexample::counterexample;
pub use coverage::{Possible, possible};
pub use event::{Event, What, trace_of};
pub use explore::{Exploration, explore};
pub use failure::Failure;
pub use group::{Compared, Group, pairs, trios};
pub use lockstep::Lockstep;
pub use mutant::{CodeMutant, SampledMutant, interleaved, relaxed};
pub use observed::{
    Atomic, ChannelSeen, ChannelStep, Noted, Observed, Operation, Step, same, same_sleepers,
};
pub use orderings::{Ordered, orderings};
pub use recorded::{Recorded, Schedule};
pub use recorder::{Observer, Taken, Tally, Unobserved};
pub use run::stress;
pub use runtime::{Body, Loom, Plain, Runtime, Shuttle, Std, TIMEOUT, Watch, Word};
pub use sample::{Choices, Sampled, sample, sampled};
pub use scenario::{Scenario, Setup};
pub use shipped::ShippedConstants;
pub use weaken::weaken;

/// The events of an algorithm.
pub type EventOf<A> =
    Event<<A as Algorithm>::Call, <A as Algorithm>::Step, <A as Algorithm>::Outcome>;
/// The scenarios of an algorithm.
pub type ScenarioOf<A> = Scenario<<A as Algorithm>::Call, <A as Algorithm>::Setup>;
/// The states of the model of an algorithm.
pub type StateOf<A> = <<A as Algorithm>::Model as bisim_models::common::Model>::State;
/// The actions of the model of an algorithm.
pub type ActionOf<A> = <<A as Algorithm>::Model as bisim_models::common::Model>::Action;
