//! The seed and the number of cases of a sampled check.

use std::env;
use std::num::NonZeroU32;
use std::str::FromStr;

use bisim_conformance::Test;

/// The extent of a sample. The default is each check's own number of cases, from seed 0.
#[derive(Clone, Copy, Debug, Default)]
pub struct Sampling {
    /// The seed of the first case. Each further case has the next seed.
    pub seed: u64,
    /// The number of cases, if it replaces the check's own.
    pub cases: Option<NonZeroU32>,
}

impl Sampling {
    /// Reads `BISIM_SEED` or else `PROPTEST_RNG_SEED`, and `PROPTEST_CASES`.
    ///
    /// # Panics
    /// If one of them is not a number in its range.
    pub fn from_environment() -> Self {
        let seed = number("BISIM_SEED", 0).or_else(|| number("PROPTEST_RNG_SEED", 0));
        Self { seed: seed.unwrap_or(0), cases: number("PROPTEST_CASES", 1) }
    }

    /// Returns the number of cases for a check that has `default` cases of its own.
    pub fn cases(self, default: u32) -> u32 {
        self.cases.map_or(default, NonZeroU32::get)
    }

    /// Returns the settings of a conformance test that has `default` cases of its own.
    pub fn test(self, default: u32) -> Test {
        Test::new().seed(self.seed).cases(self.cases(default))
    }
}

fn number<T: FromStr>(variable: &str, least: u32) -> Option<T> {
    let text = env::var_os(variable).filter(|text| !text.is_empty())?;
    let number = text.to_string_lossy().trim().parse().ok();
    let bits = 8 * size_of::<T>();
    assert!(
        number.is_some(),
        "{variable} is {text:?}: set it to a whole number from {least}, of at most {bits} bits"
    );
    number
}
