//! The seeded random number generator of simulations and random schedules.

use std::ops::RangeInclusive;

use proptest::prelude::Rng as _;
use proptest::test_runner::{RngAlgorithm, TestRng};

/// A seeded random number generator that yields the same numbers on every machine.
#[derive(Clone)]
pub struct Rng(TestRng);

impl Rng {
    /// Creates a generator from `seed`. Equal seeds give equal sequences.
    pub fn new(seed: u64) -> Self {
        let mut bytes = [0; 32];
        bytes[..8].copy_from_slice(&seed.to_le_bytes());
        Self(TestRng::from_seed(RngAlgorithm::ChaCha, &bytes))
    }

    /// Returns a random number in `0..count`. `count` must be at least 1.
    pub fn below(&mut self, count: u64) -> u64 {
        let wide = u128::from(self.0.next_u64()) * u128::from(count);
        (wide >> 64) as u64
    }

    /// Returns a random number in `range`.
    pub fn within(&mut self, range: RangeInclusive<u64>) -> u64 {
        range.start() + self.below(range.end() - range.start() + 1)
    }

    /// Returns `true` with a probability of `chance` in 1,000.
    pub fn permille(&mut self, chance: u64) -> bool {
        self.below(1000) < chance
    }

    /// Returns a random element of `things`, or `None` if the slice is empty.
    pub fn pick<'t, T>(&mut self, things: &'t [T]) -> Option<&'t T> {
        let count = things.len() as u64;
        (count > 0).then(|| &things[self.below(count) as usize])
    }

    /// Returns a random element of `values`.
    pub fn one_of<T: Copy, const N: usize>(&mut self, values: [T; N]) -> T {
        const { assert!(N > 0, "there is a value to return") };
        values[self.below(N as u64) as usize]
    }

    /// Returns a random index into `weights`, with a probability proportional to its weight.
    pub(crate) fn weighted(&mut self, weights: &[u64]) -> usize {
        let mut ticket = self.below(weights.iter().sum());
        let winner = weights.iter().position(|weight| {
            let wins = ticket < *weight;
            ticket = ticket.saturating_sub(*weight);
            wins
        });
        winner.unwrap_or_default()
    }

    /// Returns `some` distinct random numbers in `0..count`, sorted. Returns all if there are
    /// fewer.
    pub fn choose(&mut self, some: u64, count: u64) -> Vec<u64> {
        let mut left: Vec<u64> = (0..count).collect();
        while left.len() as u64 > some {
            let out = self.below(left.len() as u64) as usize;
            left.remove(out);
        }
        left
    }
}

#[cfg(test)]
mod tests {
    use super::Rng;

    #[test]
    fn a_seed_is_a_stream() {
        let draw = |seed| {
            let mut rng = Rng::new(seed);
            (0..4).map(|_| rng.below(1_000_000)).collect::<Vec<_>>()
        };
        assert_eq!(draw(7), draw(7));
        assert_ne!(draw(7), draw(8));
    }

    #[test]
    fn choices_are_different_and_in_order() {
        let mut rng = Rng::new(0);
        for _ in 0..100 {
            let chosen = rng.choose(3, 5);
            assert!(chosen.len() == 3 && chosen.is_sorted_by(|a, b| a < b), "{chosen:?}");
            assert!(chosen.iter().all(|&number| number < 5));
            assert!((2..=4).contains(&rng.within(2..=4)));
        }
    }
}
