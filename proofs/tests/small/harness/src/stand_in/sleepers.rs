//! The queue of a futex or a condition variable.

use std::collections::VecDeque;
use std::sync::PoisonError;

use crate::schedule;
use crate::step::{Step, report};

/// The threads that sleep on a futex or a condition variable, with their numbers, oldest first.
#[derive(Debug, Default)]
pub(crate) struct Sleepers(std::sync::Mutex<VecDeque<(u8, loom::thread::Thread)>>);

impl Sleepers {
    pub(super) const fn new() -> Self {
        Self(std::sync::Mutex::new(VecDeque::new()))
    }

    fn queue(&self) -> std::sync::MutexGuard<'_, VecDeque<(u8, loom::thread::Thread)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn sleep(&self) {
        let me = schedule::current();
        self.queue().push_back((me, loom::thread::current()));
        while self.queue().iter().any(|(sleeper, _)| *sleeper == me) {
            loom::thread::park();
        }
    }

    /// Wakes up to `most` threads.
    pub(super) fn wake(&self, most: usize) {
        let count = most.min(self.queue().len());
        if count == 0 {
            report(Step::Wake { woken: None });
        }
        let woken: Vec<_> = self.queue().drain(..count).collect();
        for (number, thread) in woken {
            report(Step::Wake { woken: Some(number) });
            thread.unpark();
        }
    }
}
