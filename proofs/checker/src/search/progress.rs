//! Progress on stderr.

use std::io::{IsTerminal as _, Write as _, stderr};
use std::time::{Duration, Instant};

use crate::Options;
use crate::report::count;
use crate::search::memory;

/// A line of progress. On a terminal it is written anew once a second, and erased at the end. A
/// pipe or a file gets a line after ten seconds, and then after pauses that double up to a minute.
pub(crate) struct Line {
    is_terminal: bool,
    last: Instant,
    pause: Duration,
    is_shown: bool,
}

impl Line {
    pub(crate) fn start() -> Self {
        Self::new(stderr().is_terminal())
    }

    fn new(is_terminal: bool) -> Self {
        let pause = Duration::from_secs(if is_terminal { 1 } else { 10 });
        Self { is_terminal, last: Instant::now(), pause, is_shown: false }
    }

    /// Returns the time since the last line if the next one is due, and otherwise `None`.
    pub(crate) fn due(&self) -> Option<Duration> {
        Some(self.last.elapsed()).filter(|elapsed| *elapsed >= self.pause)
    }

    /// Writes the line to stderr. Ignores errors, so that a closed pipe does not end the search.
    pub(crate) fn show(&mut self, text: &str) {
        let _ = stderr().write_all(self.next(text).as_bytes());
    }

    fn next(&mut self, text: &str) -> String {
        (self.last, self.is_shown) = (Instant::now(), true);
        if self.is_terminal {
            // Turn line wrapping off for this text, because `\r` returns only within one row.
            return format!("\x1b[?7l\r{text}\x1b[K\x1b[?7h");
        }
        self.pause = Duration::from_secs(60).min(2 * self.pause);
        format!("{text}\n")
    }
}

/// Erases the progress line from a terminal, before the result is printed.
impl Drop for Line {
    fn drop(&mut self) {
        if self.is_terminal && self.is_shown {
            self.show("");
        }
    }
}

/// The progress of a search.
pub(crate) struct Progress {
    line: Line,
    /// The number of distinct states that the previous progress line showed.
    distinct: u64,
    expected: Option<u64>,
    /// The label for the depth: "depth", or "longest path" in a depth-first search.
    length: &'static str,
}

impl Progress {
    /// Starts to measure, if these options ask for progress.
    pub(crate) fn start(options: &Options, is_depth_first: bool) -> Option<Self> {
        let length = if is_depth_first { "longest path" } else { "depth" };
        let start =
            || Self { line: Line::start(), distinct: 0, expected: options.expected, length };
        options.progress.then(start)
    }

    /// Writes the line, if it is time. `waiting` counts the unexplored states, if the engine can.
    pub(crate) fn report(&mut self, distinct: u64, waiting: Option<u64>, depth: u32) {
        let Some(elapsed) = self.line.due() else { return };
        let rate = distinct.saturating_sub(self.distinct) as f64 / elapsed.as_secs_f64();
        let expected = self.expected.map(|all| format!(" of {}", count(all))).unwrap_or_default();
        let (states, rate) = (count(distinct), count(rate as u64));
        // Omit the estimate of the remaining room from the first line: that early, most of the used
        // memory may belong to the program, not to its states.
        let room = memory::room_for_states(distinct).filter(|_| self.distinct > 0);
        let room = room.map(|room| format!(", memory for about {} more", count(round(room))));
        let room = room.unwrap_or_default();
        let waiting = waiting.map(|states| format!(", {} waiting", count(states)));
        let states = format!("{states}{expected} distinct states{}", waiting.unwrap_or_default());
        self.line.show(&format!("  {states}, {} {depth}, {rate} states/s{room}", self.length));
        self.distinct = distinct;
    }
}

/// Rounds `number` down to one significant digit.
fn round(number: u64) -> u64 {
    let digit = 10_u64.pow(number.checked_ilog10().unwrap_or_default());
    number / digit * digit
}

#[cfg(test)]
mod tests {
    use super::Line;

    #[test]
    fn a_pipe_gets_whole_lines_at_growing_intervals() {
        let mut line = Line::new(false);
        let pauses = [(); 5].map(|()| {
            let pause = line.pause.as_secs();
            assert_eq!(line.next("7 states"), "7 states\n");
            pause
        });
        assert_eq!(pauses, [10, 20, 40, 60, 60]);
        assert!(crate::Options::on_all_cores().progress, "whether stderr is a terminal or not");
    }
}
