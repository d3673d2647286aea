//! A loop that generates random cases with proptest from one seed, and shrinks the first failure.

use std::sync::atomic::{AtomicBool, Ordering};

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use crate::heartbeat;

/// The seed and the limits of a run of random test cases.
pub(crate) struct Cases<'a> {
    pub(crate) seed: u64,
    /// The number of cases.
    pub(crate) number: u32,
    /// The number of smaller cases that may be tried after a failure.
    pub(crate) shrinks: u32,
    /// A flag that another thread sets to stop the run early.
    pub(crate) interrupt: &'a AtomicBool,
}

impl Cases<'_> {
    /// Runs cases until one fails or the run is interrupted. Returns the smallest case that fails
    /// with an equal error, so the error should name the check and hold no values.
    ///
    /// The second argument of `run` is `true` for a newly generated case, and `false` for a
    /// candidate that shrinking tries after a failure.
    ///
    /// # Panics
    /// If the strategy cannot generate a case: a run without cases must not pass.
    pub(crate) fn failing<S: Strategy>(
        &self,
        strategy: &S,
        run: impl Fn(S::Value, bool) -> Result<(), &'static str>,
    ) -> Option<S::Value> {
        let mut seed = [0; 32];
        seed[..8].copy_from_slice(&self.seed.to_le_bytes());
        let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed);
        let mut runner = TestRunner::new_with_rng(Config::default(), rng);
        for _ in 0..self.number {
            if self.interrupt.load(Ordering::Relaxed) {
                return None;
            }
            heartbeat::beat();
            // Each case gets its own random number generator, as in proptest's test runner.
            *runner.rng() = runner.new_rng();
            let mut case = strategy.new_tree(&mut runner).unwrap_or_else(|why| {
                panic!("the strategy cannot generate a case ({why}): loosen its filter")
            });
            if let Err(check) = run(case.current(), true) {
                self.shrink(&mut case, |smaller| run(smaller, false) == Err(check));
                return Some(case.current());
            }
        }
        None
    }

    /// Shrinks `case` to a simpler value that still `fails`, in at most `self.shrinks` attempts.
    fn shrink<T: ValueTree>(&self, case: &mut T, fails: impl Fn(T::Value) -> bool) {
        let mut tried = 0;
        let mut changed = case.simplify();
        while changed {
            let goes_on = tried < self.shrinks && !self.interrupt.load(Ordering::Relaxed);
            tried += 1;
            heartbeat::beat();
            // If the simpler case passes, `complicate` moves back toward the last one that failed.
            changed =
                if goes_on && fails(case.current()) { case.simplify() } else { case.complicate() };
        }
    }
}

/// Removes the steps without which a run still fails: halves first, then ever smaller pieces, down
/// to single steps. `failing` runs some steps, and returns those that it took if the run fails.
pub(crate) fn minimize<A: Clone>(
    steps: Vec<A>,
    mut failing: impl FnMut(Vec<A>) -> Option<Vec<A>>,
) -> Vec<A> {
    let (mut best, mut piece) = (steps, usize::MAX);
    while piece > 1 {
        piece = piece.min(best.len()).div_ceil(2);
        let mut start = 0;
        while start < best.len() {
            heartbeat::beat();
            let mut fewer = best.clone();
            fewer.drain(start..best.len().min(start + piece));
            match failing(fewer) {
                Some(fewer) => best = fewer,
                None => start += piece,
            }
        }
    }
    best
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::sync::atomic::{AtomicBool, Ordering};

    use proptest::strategy::Strategy as _;

    use super::Cases;

    #[test]
    #[should_panic(expected = "cannot generate a case")]
    fn a_strategy_without_cases_does_not_pass() {
        let cases = Cases { seed: 1, number: 1, shrinks: 0, interrupt: &AtomicBool::new(false) };
        cases.failing(&(0..9_u8).prop_filter("too small", |case| *case > 9), |_, _| Ok(()));
    }

    #[test]
    fn an_interrupt_ends_the_run_at_once() {
        let interrupt = AtomicBool::new(false);
        let cases = Cases { seed: 1, number: 1_000, shrinks: 9, interrupt: &interrupt };
        let (runs, made) = (Cell::new(0), Cell::new(0));
        let strategy = (0..9_u8).prop_map(|case| {
            made.set(made.get() + 1);
            case
        });
        let failing = cases.failing(&strategy, |_, _| {
            runs.set(runs.get() + 1);
            interrupt.store(runs.get() == 7, Ordering::Relaxed);
            Ok(())
        });
        assert_eq!((failing, runs.get()), (None, 7));
        assert_eq!(made.get(), 7, "no more cases are made");
    }

    #[test]
    fn a_case_does_not_shrink_to_another_failure() {
        let interrupt = AtomicBool::new(false);
        let cases = Cases { seed: 1, number: 1, shrinks: 1_000, interrupt: &interrupt };
        let run = |case, _| Err(if case < 100 { "it is small" } else { "it is large" });
        assert_eq!(cases.failing(&(0..u32::MAX), run), Some(100));
    }

    #[test]
    fn the_smallest_case_that_fails_is_found_within_the_limit() {
        let interrupt = AtomicBool::new(false);
        let smallest = |shrinks| {
            let cases = Cases { seed: 1, number: 100, shrinks, interrupt: &interrupt };
            let after = Cell::new(0);
            let failing = cases.failing(&(0..1_000_u32), |case, sampled| {
                after.set(after.get() + u32::from(!sampled));
                if case < 100 { Ok(()) } else { Err("it is large") }
            });
            assert!(after.get() <= shrinks, "{} smaller cases", after.get());
            failing.expect("most cases are large")
        };
        assert_eq!(smallest(1_000), 100);
        assert!(smallest(1) > 100);
    }
}
