//! The seed and the number of cases, as the environment chooses them.

use std::env;
use std::num::NonZeroU32;
use std::str::FromStr;

const SEED: &str = "BISIM_SEED";
const CASES: &str = "PROPTEST_CASES";

/// The user's choices. Each is `None` if its variable is unset or empty.
#[derive(Clone, Copy)]
pub(crate) struct Sampling {
    pub(super) seed: Option<u64>,
    pub(super) cases: Option<NonZeroU32>,
}

impl Sampling {
    pub(super) fn from_environment() -> Result<Self, String> {
        let seed = match number(SEED, 0)? {
            None => number("PROPTEST_RNG_SEED", 0)?,
            seed => seed,
        };
        Ok(Self { seed, cases: number(CASES, 1)? })
    }

    /// Returns the start of a command line that makes the same choices.
    pub(super) fn variables(self) -> String {
        let seed = self.seed.map(|seed| format!("{SEED}={seed} "));
        seed.into_iter().chain(self.cases.map(|cases| format!("{CASES}={cases} "))).collect()
    }

    /// Returns the seed and the cases, with a test's defaults for what the user has not chosen.
    pub(crate) fn or(self, seed: u64, cases: u32) -> (u64, u32) {
        (self.seed.unwrap_or(seed), self.cases.map_or(cases, NonZeroU32::get))
    }
}

/// Returns the start of a command line that chooses this seed and these cases.
pub(crate) fn variables(seed: u64, cases: u32) -> String {
    format!("{SEED}={seed} {CASES}={cases} ")
}

fn number<T: FromStr>(variable: &str, least: u32) -> Result<Option<T>, String> {
    let Some(text) = env::var_os(variable).filter(|text| !text.is_empty()) else { return Ok(None) };
    let number = text.to_string_lossy().trim().parse();
    number.map(Some).map_err(|_| {
        format!(
            "{variable} is {text:?}: set it to a whole number from {least}, of at most {} bits",
            8 * size_of::<T>()
        )
    })
}
