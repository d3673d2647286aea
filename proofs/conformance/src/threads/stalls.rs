//! Schedules that stall a thread for many steps, as an operating system does when it preempts one.

use proptest::collection::vec;
use proptest::prelude::{Strategy, any};
use proptest::sample::select;
use shuttle::scheduler::TaskId;

/// The smallest choice that stalls the running thread. `STALL + n` stalls it for `n + 1` steps.
const STALL: u8 = 128;
/// The lengths of stalls in steps: from a part of another thread's call to many whole calls.
const LENGTHS: [u8; 4] = [2, 8, 30, 120];
/// The number of choices out of 256 that stall a thread. Each schedule has one of these rates.
const RATES: [u8; 3] = [16, 32, 64];
/// The number of choices out of 256 that switch threads without a stall.
const SWITCHES: u8 = 16;

/// Generates schedules of fewer than `most` choices, which mostly switch threads by stalling one.
pub(super) fn stalling(most: usize) -> impl Strategy<Value = Vec<u8>> {
    (select(&RATES[..]), vec(any::<u8>(), 0..most)).prop_map(|(rate, numbers)| {
        // Proptest shrinks `number` toward 0, so map small numbers to choice 0: no thread switch.
        let choice = |number: u8| match u8::MAX - number {
            rank if rank < rate => STALL + LENGTHS[usize::from(rank % 4)] + rank / 4 % 4,
            rank if rank < rate + SWITCHES => 1 + rank % 3,
            _ => 0,
        };
        numbers.into_iter().map(choice).collect()
    })
}

/// The stalled threads of one execution.
#[derive(Default)]
pub(super) struct Stalls {
    /// The number of the current step.
    now: usize,
    /// Each stalled thread, with the first step at which it may run again.
    until: Vec<(TaskId, usize)>,
}

impl Stalls {
    /// Begins a step: stalls `current` if `choice` says so, and removes the stalled threads from
    /// `runnable`. If all of them are stalled, time advances to the end of the first stall.
    ///
    /// A yield ends all stalls, because the yielding thread may be spinning for a stalled one.
    pub(super) fn step(
        &mut self,
        runnable: &mut Vec<TaskId>,
        current: Option<TaskId>,
        choice: usize,
        is_yielding: bool,
    ) {
        self.now += 1;
        self.until.retain(|(_, until)| *until > self.now && !is_yielding);
        if let Some((thread, steps)) = current.zip(choice.checked_sub(STALL.into())) {
            self.until.push((thread, self.now + steps + 1));
        }
        let (now, stalled) = (self.now, &self.until);
        let ready = |thread: &TaskId| {
            stalled.iter().find(|(known, _)| known == thread).map_or(now, |(_, until)| *until)
        };
        let first = runnable.iter().map(ready).min().unwrap_or(now);
        runnable.retain(|thread| ready(thread) == first);
        self.now = first;
    }
}
