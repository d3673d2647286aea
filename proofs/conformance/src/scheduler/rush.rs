//! Lets a loop run without preemption, until it sleeps or gives up.
//!
//! Otherwise the other threads would always finish before a long spin ends, or the run's patience
//! would be spent. The slow path behind the spin would then never run.

use super::event::Line;

/// One case in this many rushes its loops.
const RARITY: u64 = 8;
/// The number of steps that such a case may rush.
const STEPS: usize = 5_000;
/// The number of rounds after which a loop is rushed.
const ROUNDS: usize = 8;

pub(super) struct Rush {
    steps_left: usize,
    /// For a thread and a line, how often the thread has reached it since a call began or returned.
    rounds: Vec<(usize, Line, usize)>,
    /// Whether the current step is rushed.
    pub(super) is_on: bool,
}

impl Rush {
    pub(super) fn new(seed: u64) -> Self {
        let steps_left = if seed % RARITY == RARITY - 1 { STEPS } else { 0 };
        Self { steps_left, rounds: Vec::new(), is_on: false }
    }

    /// Counts a step of `thread` at `line`, and returns whether it is rushed.
    pub(super) fn step(&mut self, thread: usize, line: Line) -> bool {
        self.is_on = self.steps_left > 0 && self.count_round(thread, line) > ROUNDS;
        self.steps_left -= usize::from(self.is_on);
        self.is_on
    }

    fn count_round(&mut self, thread: usize, line: Line) -> usize {
        let known = self.rounds.iter().position(|it| it.0 == thread && std::ptr::eq(it.1, line));
        let at = known.unwrap_or_else(|| {
            self.rounds.push((thread, line, 0));
            self.rounds.len() - 1
        });
        self.rounds[at].2 += 1;
        self.rounds[at].2
    }

    pub(super) fn forget_rounds(&mut self) {
        self.rounds.clear();
        self.is_on = false;
    }
}
