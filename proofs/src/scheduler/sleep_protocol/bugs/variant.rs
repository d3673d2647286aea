//! A producer and a worker on the shipped `Sleep`, which a mutant can make call it wrongly.

use std::marker::PhantomData;

use bisim_loom::scheduler::Sleep;
use bisim_loom::sync::AtomicU64;
use bisim_loom::sync::Ordering::Relaxed;

use super::super::{Call, SleepAlgorithm};
use crate::evidence::Mutant;
use crate::threads::{Loom, Scenario, System, Tell, interleaved};

/// The words that the two threads share. Each is only accessed by exchanges, which are never stale.
pub(super) struct Words {
    pub(super) sleep: Sleep,
    tasks: AtomicU64,
    /// 1 from the worker's announcement until it goes to sleep.
    pub(super) searching: AtomicU64,
}

impl Words {
    pub(super) fn has_task(&self) -> bool {
        self.tasks.fetch_add(0, Relaxed) > 0
    }
}

/// The calls of `Sleep`. By default they are right.
pub(super) trait Variant: Send + Sync + 'static {
    /// The producer has pushed a task.
    fn notify(words: &Words) {
        words.sleep.notify_one();
    }

    /// The worker has found no task.
    fn rest(words: &Words) {
        let epoch = words.sleep.announce();
        words.searching.fetch_add(1, Relaxed);
        let has_task = words.has_task();
        words.searching.fetch_sub(1, Relaxed);
        if !has_task {
            words.sleep.sleep(epoch);
        }
        words.sleep.retire();
    }
}

struct Varied<V>(Words, PhantomData<V>);

impl<V: Variant> System<SleepAlgorithm> for Varied<V> {
    type Runtime = Loom;

    fn new(_: &Scenario<Call>, _: &Tell<SleepAlgorithm>) -> Self {
        let (sleep, tasks, searching) = (Sleep::new(), AtomicU64::new(0), AtomicU64::new(0));
        Self(Words { sleep, tasks, searching }, PhantomData)
    }

    fn call(&self, _thread: usize, call: Call) -> u32 {
        if call == Call::Push {
            self.0.tasks.fetch_add(1, Relaxed);
            V::notify(&self.0);
        } else {
            while !self.0.has_task() {
                V::rest(&self.0);
            }
        }
        1
    }

    fn end(self, _results: &[(Call, u32)]) -> Result<(), String> {
        Ok(())
    }
}

/// Code with a bug, whose worker must sleep beside the only task.
pub(super) fn code<V: Variant>() -> Mutant {
    let scenario = || Scenario::new([&[Call::Push], &[], &[Call::RunOne]]);
    interleaved::<SleepAlgorithm, Varied<V>>(scenario).failing("lost wake-up")
}
