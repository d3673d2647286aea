//! The shipped wait group as a system under test, and the scenarios that are run on it.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;

use bisim_models::lock::wait_group::WaitGroup;
use proptest::collection::vec;
use proptest::prelude::Strategy;
use proptest::sample::select;

use super::mapping::{Call, WaitGroupAlgorithm, WaitGroupMapping};
use crate::threads::{
    Algorithm, Atomic, Check, Compared, Group, Loom, Plain, Runtime, Samples, Scenario, Shuttle,
    Std, System, TIMEOUT, Tell,
};

use Call::{AsyncWait, TimedWait, Wait, Work};

impl Algorithm for WaitGroupAlgorithm {
    type Model = WaitGroup;
    type Setup = ();
    type Call = Call;
    /// False if the deadline has passed.
    type Outcome = bool;
    type Step = Atomic;
    type Mapping = WaitGroupMapping;
    type OnLoom = Working<Loom, bisim_loom::lock::WaitGroup>;
    type OnShuttle = Working<Shuttle, bisim_shuttle::lock::WaitGroup>;

    const CALLS: &'static [Call] = &[Work, Wait, TimedWait];
    const STALLED_CASES: u32 = 3;
    const SOURCE: &'static str = "lock/wait_group.rs";

    fn groups(quick: bool) -> Vec<Group<Self>> {
        let rounds = vec![
            Scenario::new([&[Work, Work], &[Wait, Wait]]),
            Scenario::new([&[Work, Wait], &[Work, Wait]]),
            Scenario::new([&[Work, Work], &[TimedWait, Wait]]),
        ];
        let futures = vec![
            Scenario::new([&[Work], &[AsyncWait]]),
            Scenario::new([&[Work, Work], &[AsyncWait]]),
            Scenario::new([&[Work], &[AsyncWait], &[AsyncWait]]),
        ];
        let futures = Group::new("futures", futures).bounded(if quick { 2 } else { 3 });
        let mut groups = Group::usual(rounds, quick);
        groups.push(futures.compared(Compared::Steps));
        groups
    }

    fn sampled() -> Vec<Samples<Self>> {
        let calls = vec(vec(select(vec![Work, Work, Wait, TimedWait, AsyncWait]), 1..=4), 2..=4);
        let scenarios = calls.prop_map(|calls| Scenario { setup: (), calls });
        vec![Samples::new("2 to 4 threads, 1 to 4 calls each", scenarios)]
    }

    fn weakened_in() -> Vec<Group<Self>> {
        let scenarios = vec![
            Scenario::new([&[Work], &[Wait]]),
            Scenario::new([&[Work], &[Work], &[Wait]]),
            Scenario::new([&[Work], &[AsyncWait]]),
        ];
        vec![Group::new("one wait", scenarios).bounded(2)]
    }
}

/// A wait group under test: the implementation, or a mutant.
pub trait Waits: Default + Send + Sync + 'static {
    /// Begins a piece of work.
    fn add(&self);

    /// Ends a piece of work.
    fn done(&self);

    /// Runs `work` between `add` and `done`.
    fn during(group: &Arc<Self>, _thread: usize, work: impl FnOnce()) {
        group.add();
        work();
        group.done();
    }

    /// Waits until no thread works.
    fn wait(&self);

    /// Waits until no thread works or a deadline passes. Returns whether no thread works.
    fn timed_wait(&self) -> bool;

    /// Awaits a future until no thread works. The default, for a mutant without futures, blocks.
    fn async_wait(&self) {
        self.wait();
    }
}

macro_rules! waits {
    ($($copy:ident)*) => {$(
        impl Waits for $copy::lock::WaitGroup {
            fn add(&self) {
                self.add(1);
            }

            fn done(&self) {
                self.done();
            }

            /// Registers the work with `add`, `enter` or `enter_owned`, by the thread's index.
            fn during(group: &Arc<Self>, thread: usize, work: impl FnOnce()) {
                let guard = match thread % 3 {
                    0 => None,
                    1 => Some(group.enter()),
                    _ => Some(group.enter_owned()),
                };
                if guard.is_none() {
                    Self::add(group, 1);
                }
                work();
                guard.map_or_else(|| Self::done(group), drop);
            }

            fn wait(&self) {
                self.wait();
            }

            fn timed_wait(&self) -> bool {
                self.wait_for(TIMEOUT)
            }

            fn async_wait(&self) {
                $copy::task::block_on(self.wait_async());
            }
        }
    )*};
}

waits!(bisim bisim_loom bisim_shuttle);

/// The number of result slots. Each `Work` call writes the next one.
const PLACES: usize = 64;

/// A system under test whose workers write non-atomic data, which must be visible after a wait.
#[derive(Debug)]
pub struct Working<R: Runtime, G> {
    group: Arc<G>,
    work: [R::Plain; PLACES],
    /// The numbers of `Work` calls that have begun and ended, hidden from loom and shuttle.
    begun: AtomicU32,
    ended: AtomicU32,
}

impl<R: Runtime, G: Waits> System<WaitGroupAlgorithm> for Working<R, G> {
    type Runtime = R;

    fn new(_: &Scenario<Call>, _: &Tell<WaitGroupAlgorithm>) -> Self {
        let work = std::array::from_fn(|_| R::Plain::default());
        Self { group: Arc::default(), work, begun: AtomicU32::new(0), ended: AtomicU32::new(0) }
    }

    fn call(&self, thread: usize, call: Call) -> bool {
        if call == Work {
            G::during(&self.group, thread, || {
                let place = self.begun.fetch_add(1, Relaxed) as usize % PLACES;
                self.work[place].set(1);
                // Count the work before `done`, so a wait that begins from now on must see it.
                self.ended.fetch_add(1, Relaxed);
            });
            return true;
        }
        // This is a lower bound on the visible work, since more may finish during the wait.
        let ended = self.ended.load(Relaxed);
        if call == Wait {
            self.group.wait();
        } else if call == AsyncWait {
            self.group.async_wait();
        } else if !self.group.timed_wait() {
            return false;
        }
        let seen: u32 = self.work.iter().map(Plain::get).sum();
        Check::WorkUnseen
            .assert(seen >= ended.min(PLACES as u32), format_args!("{seen} of {ended}"));
        true
    }

    fn end(self, _results: &[(Call, bool)]) -> Result<(), String> {
        self.group.wait();
        Ok(())
    }
}

/// The library's wait group as a system under test on operating system threads.
pub type OnThreads = Working<Std, bisim::lock::WaitGroup>;
