//! The library's `Sleep` as a system under test, and the scenarios that are run on it.
//!
//! The first thread is a producer, the second announces that no more tasks will come, and the
//! others are workers. An atomic task counter stands for the deques. A worker searches it with a
//! read-modify-write, and checks it once more with a plain load before it sleeps.

use bisim_models::scheduler::sleep_protocol::SleepProtocol;
use proptest::prelude::Strategy;

use super::mapping::{CALLERS, Call, STOP, SleepAlgorithm, SleepMapping};
use crate::threads::{
    Algorithm, Atomic, Check, Compared, Group, Loom, Samples, Scenario, Shuttle, Std, System, Tell,
};

use Call::{Push, RunOne, Serve, Stop};

impl Algorithm for SleepAlgorithm {
    type Model = SleepProtocol;
    type Setup = ();
    type Call = Call;
    /// The number of tasks that the call has pushed or run.
    type Outcome = u32;
    type Step = Atomic;
    type Mapping = SleepMapping;
    type OnLoom = SleepOnLoom;
    type OnShuttle = SleepOnShuttle;

    const CALLS: &'static [Call] = &[Push, Stop, Serve, RunOne];

    fn constants(scenarios: &[Scenario<Call>]) -> Vec<(&'static str, usize)> {
        let workers = scenarios.iter().map(|s| s.threads().saturating_sub(CALLERS)).max();
        let pushes = scenarios.iter().filter_map(|s| s.calls.first().map(Vec::len)).max();
        let most = |count: Option<usize>| count.unwrap_or(1).max(1);
        vec![("workers", most(workers)), ("producers", 1), ("rounds", most(pushes))]
    }

    fn groups(quick: bool) -> Vec<Group<Self>> {
        let rounds = vec![Scenario::new([&[Push, Push], &[Stop], &[Serve]])];
        let two = vec![Scenario::new([&[Push], &[Stop], &[Serve], &[Serve]])];
        let one = one_worker().bounded(if quick { 2 } else { 3 });
        if quick {
            return vec![one];
        }
        let rounds = Group::new("two tasks", rounds).bounded(2).compared(Compared::Steps);
        let two = Group::new("two workers", two).bounded(1).compared(Compared::Steps);
        vec![one, rounds, two]
    }

    fn weakened_in() -> Vec<Group<Self>> {
        vec![one_worker().bounded(3)]
    }

    fn sampled() -> Vec<Samples<Self>> {
        let scenarios = (1..=3_usize, 1..=2_usize).prop_map(|(tasks, workers)| {
            let callers = vec![vec![Push; tasks], vec![Stop]];
            Scenario { setup: (), calls: [callers, vec![vec![Serve]; workers]].concat() }
        });
        vec![Samples::new("1 to 3 tasks, 1 or 2 workers", scenarios)]
    }
}

fn one_worker() -> Group<SleepAlgorithm> {
    let scenarios = vec![
        // No thread calls `Stop`, so only the push can wake the worker.
        Scenario::new([&[Push], &[], &[RunOne]]),
        Scenario::new([&[Push], &[Stop], &[Serve]]),
    ];
    Group::new("one worker", scenarios).compared(Compared::Steps)
}

macro_rules! shipped {
    ($($(#[$doc:meta])* $name:ident $copy:ident $runtime:ident)*) => {$(
        $(#[$doc])*
        #[derive(Debug)]
        pub struct $name {
            sleep: $copy::scheduler::Sleep,
            work: $copy::sync::AtomicU64,
            done: $copy::sync::AtomicU64,
        }

        impl $name {
            /// Changes `work` from `old` to `new`, and returns whether that succeeded.
            fn exchange(&self, old: u64, new: u64) -> bool {
                use $copy::sync::Ordering::Relaxed;
                self.work.compare_exchange(old, new, Relaxed, Relaxed).is_ok()
            }

            /// Reads `work` with a read-modify-write, which never returns a stale value.
            fn look(&self) -> u64 {
                self.work.fetch_add(0, $copy::sync::Ordering::Relaxed)
            }

            /// Pushes a task and returns 1, or returns 0 if a thread has called `Stop`.
            fn push(&self) -> u32 {
                loop {
                    let work = self.look();
                    if work >= u64::from(STOP) {
                        return 0;
                    }
                    if self.exchange(work, work + 1) {
                        self.sleep.notify_one();
                        return 1;
                    }
                }
            }

            /// Runs `most` tasks, or fewer if they run out after `Stop`. Returns how many ran.
            fn serve(&self, most: u32) -> u32 {
                use $copy::sync::Ordering::Relaxed;
                let mut run = 0;
                while run < most {
                    let work = self.look();
                    if work == u64::from(STOP) {
                        break;
                    }
                    if work > 0 {
                        if self.exchange(work, work - 1) {
                            self.done.fetch_add(1, Relaxed);
                            run += 1;
                        }
                        continue;
                    }
                    let epoch = self.sleep.announce();
                    if self.work.load(Relaxed) == 0 {
                        self.sleep.sleep(epoch);
                    }
                    self.sleep.retire();
                }
                run
            }
        }

        impl System<SleepAlgorithm> for $name {
            type Runtime = $runtime;

            fn new(_: &Scenario<Call>, _: &Tell<SleepAlgorithm>) -> Self {
                let sleep = $copy::scheduler::Sleep::new();
                let word = || $copy::sync::AtomicU64::new(0);
                Self { sleep, work: word(), done: word() }
            }

            fn call(&self, _thread: usize, call: Call) -> u32 {
                match call {
                    Push => self.push(),
                    Stop => {
                        self.work.fetch_add(STOP.into(), $copy::sync::Ordering::Relaxed);
                        self.sleep.notify_all();
                        0
                    }
                    RunOne => self.serve(1),
                    Serve => self.serve(u32::MAX),
                }
            }

            fn end(self, results: &[(Call, u32)]) -> Result<(), String> {
                let sum = |kind| -> u32 {
                    results.iter().filter(|(call, _)| *call == kind).map(|(_, sum)| sum).sum()
                };
                let (pushed, run) = (sum(Push), sum(Serve) + sum(RunOne));
                if pushed == run {
                    return Ok(());
                }
                Err(Check::Tasks.fails(format_args!("{pushed} were pushed, and {run} were run")))
            }
        }
    )*};
}

shipped! {
    /// The workers' sleep protocol as a system under test on operating system threads.
    SleepOnThreads bisim Std
    /// The protocol on loom's types.
    SleepOnLoom bisim_loom Loom
    /// The protocol on shuttle's types.
    SleepOnShuttle bisim_shuttle Shuttle
}
