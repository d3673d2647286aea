//! The shipped deque as a system under test, and the scenarios that are run on it. The first thread
//! is the owner, the others are thieves.

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

use bisim_models::scheduler::work_stealing::WorkStealing;
use proptest::collection::vec;
use proptest::prelude::{Just, Strategy};
use proptest::sample::select;

use super::mapping::{Call, DequeAlgorithm, DequeMapping};
use crate::threads::{
    Algorithm, Atomic, Check, Compared, Group, Loom, Samples, Scenario, Shuttle, Std, Survivor,
    System, Tell,
};

use Call::{Push, Steal, Take};

impl Algorithm for DequeAlgorithm {
    type Model = WorkStealing;
    type Setup = ();
    type Call = Call;
    /// The number of the task that the call took, counted from 1, or 0 if it took none.
    type Outcome = u32;
    type Step = Atomic;
    type Mapping = DequeMapping;
    type OnLoom = DequeOnLoom;
    type OnShuttle = DequeOnShuttle;

    const CALLS: &'static [Call] = &[Push, Take, Steal];
    const SURVIVORS: &'static [Survivor] = &[
        (
            "Acquire of top.load in push, scheduler/deque/mod.rs",
            "it orders a thief's load of a slot before the owner's next store to that slot; a \
             violation needs load buffering, which loom does not explore",
        ),
        (
            "Acquire of top.load in steal, scheduler/deque/mod.rs",
            "the fence after the load also has Acquire ordering; the paper uses both",
        ),
        (
            "AcqRel of top.compare_exchange in raise, scheduler/deque/mod.rs",
            "the compare-and-swap alone decides which thread gets the task, and the fences order \
             the rest; the paper's proof uses SeqCst, which loom treats as AcqRel",
        ),
    ];

    fn constants(scenarios: &[Scenario<Call>]) -> Vec<(&'static str, usize)> {
        let pushes = |s: &Scenario<_>| s.calls.iter().flatten().filter(|c| **c == Push).count();
        let thieves = scenarios.iter().map(|scenario| scenario.threads().saturating_sub(1)).max();
        let most = |count: Option<usize>| count.unwrap_or(1).max(1);
        let tasks = scenarios.iter().map(pushes).max();
        vec![("tasks", most(tasks)), ("thieves", most(thieves)), ("capacity", 1)]
    }

    fn groups(quick: bool) -> Vec<Group<Self>> {
        let two = vec![
            Scenario::new([&[Push, Take], &[Steal]]),
            Scenario::new([&[Push, Push, Take], &[Steal]]),
            Scenario::new([&[Push, Take, Push], &[Steal]]),
        ];
        let rounds = vec![
            Scenario::new([&[Push, Push, Take, Take], &[Steal, Steal]]),
            Scenario::new([&[Push, Take, Push, Take], &[Steal, Steal]]),
            Scenario::new([&[Push, Push, Push], &[Steal, Steal]]),
        ];
        let three = vec![
            Scenario::new([&[Push, Push, Take], &[Steal], &[Steal]]),
            Scenario::new([&[Push, Take, Push], &[Steal], &[Steal]]),
        ];
        let two = Group::new("owner and thief", two);
        let rounds = (!quick).then(|| Group::new("rounds", rounds).bounded(3));
        let three = Group::new("two thieves", three).bounded(2);
        let groups = [Some(two), rounds, Some(three)].into_iter().flatten();
        groups.map(|group| group.compared(Compared::Steps)).collect()
    }

    fn weakened_in() -> Vec<Group<Self>> {
        let scenarios = vec![
            Scenario::new([&[Push, Push, Take], &[Steal, Steal]]),
            Scenario::new([&[Push, Push, Push], &[Steal, Steal]]),
            Scenario::new([&[Push, Take, Push], &[Steal], &[Steal]]),
            Scenario::new([&[Push, Push, Take, Push], &[Steal], &[Steal]]),
        ];
        vec![Group::new("thieves", scenarios).bounded(3)]
    }

    fn sampled() -> Vec<Samples<Self>> {
        let owner = vec(select(vec![Push, Push, Take]), 1..=4);
        let thieves = vec(vec(Just(Steal), 1..=4), 1..=2);
        let scenarios = (owner, thieves).prop_map(|(owner, thieves)| Scenario {
            setup: (),
            calls: [vec![owner], thieves].concat(),
        });
        vec![Samples::new("an owner and 1 or 2 thieves, 1 to 4 calls each", scenarios)]
    }
}

/// The tasks. They are static, so taking one twice cannot cause a double free.
static TASKS: [u32; 8] = [1, 2, 3, 4, 5, 6, 7, 8];

/// The content of a slot of the deque. `None` means that the slot is empty.
type Task = Option<&'static u32>;

/// The outcome of a call that wrongly returned an empty slot as a task.
pub(super) const NOTHING: u32 = 99;

/// Checks that `taken` holds each of the tasks `1..=pushed` exactly once.
///
/// # Errors
/// Fails if a task was lost, was taken twice, or was never pushed.
pub(super) fn each_once(pushed: u32, mut taken: Vec<u32>) -> Result<(), String> {
    taken.sort_unstable();
    if taken.iter().copied().eq(1..=pushed) {
        return Ok(());
    }
    Err(Check::Tasks.fails(format_args!("{pushed} were pushed, and {taken:?} were taken")))
}

/// Returns the numbers of the tasks that the calls took.
pub(super) fn taken(results: &[(Call, u32)]) -> Vec<u32> {
    results.iter().map(|(_, task)| *task).filter(|task| *task > 0).collect()
}

/// Locks a std mutex. It is never contended, so loom and shuttle need not model it.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

macro_rules! shipped {
    ($($(#[$doc:meta])* $name:ident $copy:ident $runtime:ident)*) => {$(
        $(#[$doc])*
        pub struct $name {
            /// The owner's end of the deque. Only the owner locks it during a run.
            owner: Mutex<$copy::scheduler::Deque<Task>>,
            thief: $copy::scheduler::Stealer<Task>,
            pushed: AtomicU32,
        }

        impl System<DequeAlgorithm> for $name {
            type Runtime = $runtime;

            /// Creates a deque with one slot, so that a second task makes its buffer grow.
            fn new(_: &Scenario<Call>, _: &Tell<DequeAlgorithm>) -> Self {
                let deque = $copy::scheduler::Deque::new(1);
                let thief = deque.stealer();
                Self { owner: Mutex::new(deque), thief, pushed: AtomicU32::new(0) }
            }

            fn call(&self, _thread: usize, call: Call) -> u32 {
                use $copy::scheduler::Steal as Stolen;
                let task = match call {
                    Push => {
                        let number = self.pushed.fetch_add(1, Relaxed);
                        locked(&self.owner).push(Some(&TASKS[number as usize]));
                        return 0;
                    }
                    Take => locked(&self.owner).take(),
                    Steal => match self.thief.steal() {
                        Stolen::Task(task) => Some(task),
                        Stolen::Empty | Stolen::Lost => None,
                    },
                };
                task.map_or(0, |task| task.map_or(NOTHING, |task| *task))
            }

            fn end(self, results: &[(Call, u32)]) -> Result<(), String> {
                let owner = locked(&self.owner);
                let left = std::iter::from_fn(|| owner.take());
                let left = left.map(|task| task.map_or(NOTHING, |task| *task));
                let taken = taken(results).into_iter().chain(left).collect();
                each_once(self.pushed.load(Relaxed), taken)
            }
        }
    )*};
}

shipped! {
    /// The library's work-stealing deque as a system under test on operating system threads.
    DequeOnThreads bisim Std
    /// The deque on loom's types.
    DequeOnLoom bisim_loom Loom
    /// The deque on shuttle's types.
    DequeOnShuttle bisim_shuttle Shuttle
}
