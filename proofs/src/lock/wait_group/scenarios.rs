//! The shipped wait group as a system under test, and the scenarios that are run on it.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;

use bisim_models::lock::wait_group::WaitGroup;

use super::mapping::{Call, WaitGroupAlgorithm, WaitGroupMapping};
use crate::threads::{
    Algorithm, Atomic, Check, Group, Loom, Plain, Runtime, Scenario, Shuttle, Std, System, TIMEOUT,
    Tell,
};

use Call::{TimedWait, Wait, Work};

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

    fn groups(quick: bool) -> Vec<Group<Self>> {
        let rounds = vec![
            Scenario::new([&[Work, Work], &[Wait, Wait]]),
            Scenario::new([&[Work, Wait], &[Work, Wait]]),
            Scenario::new([&[Work, Work], &[TimedWait, Wait]]),
        ];
        Group::usual(rounds, quick)
    }

    fn weakened_in() -> Vec<Group<Self>> {
        let two = Scenario::new([&[Work], &[Wait]]);
        vec![Group::new("one wait", vec![two, Scenario::new([&[Work], &[Work], &[Wait]])])]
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
