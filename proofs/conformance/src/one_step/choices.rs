//! The choices from which a test case is built. One generator thus samples, enumerates and shrinks.

use std::ops::RangeInclusive;
use std::panic::Location;

use crate::rng::Rng;

/// The source of the values from which a test case is built, either randomly or exhaustively. A
/// failing case shrinks towards the first value of each choice, so put the simplest one first.
pub struct Choices {
    source: Source,
    is_enumerated: bool,
    pub(super) made: Vec<Choice>,
}

/// One choice that was made: `value` is below `count`.
#[derive(Clone, Copy)]
pub(super) struct Choice {
    site: &'static Location<'static>,
    pub(super) value: u64,
    count: u64,
}

enum Source {
    Random(Box<Rng>),
    /// Replays these values in order, and then yields 0.
    Listed(Vec<u64>),
    /// Replays each call site's own values in order, and then yields 0. Removing a choice while
    /// shrinking thus does not shift the values of other call sites.
    Edited(Vec<Choice>),
}

impl Choices {
    pub(super) fn random(seed: u64) -> Self {
        let source = Source::Random(Box::new(Rng::new(seed)));
        Self { source, is_enumerated: false, made: Vec::new() }
    }

    pub(super) fn listed(values: Vec<u64>, is_enumerated: bool) -> Self {
        Self { source: Source::Listed(values), is_enumerated, made: Vec::new() }
    }

    pub(super) fn edited(&self, choices: Vec<Choice>) -> Self {
        Self { source: Source::Edited(choices), made: Vec::new(), ..*self }
    }

    pub(super) fn values(&self) -> Vec<u64> {
        self.made.iter().map(|choice| choice.value).collect()
    }

    /// Goes on to the next case. Returns false at the end of an enumeration.
    pub(super) fn advance(&mut self) -> bool {
        if let Source::Listed(values) = &mut self.source {
            let has_more = |choice: &Choice| choice.value + 1 < choice.count;
            let Some(last) = self.made.iter().rposition(has_more) else { return false };
            values.clear();
            values.extend(self.made[..=last].iter().map(|choice| choice.value));
            values[last] += 1;
        }
        self.made.clear();
        true
    }

    /// Chooses a number below `count`. Half of the random cases take `usual`, if there is one.
    #[track_caller]
    fn below(&mut self, count: u64, usual: Option<u64>) -> u64 {
        self.choose(count, |rng| {
            usual.filter(|_| rng.permille(500)).unwrap_or_else(|| rng.below(count))
        })
    }

    /// Chooses a number below `count`. A random case gets it from `draw`.
    #[track_caller]
    fn choose(&mut self, count: u64, draw: impl FnOnce(&mut Rng) -> u64) -> u64 {
        let site = Location::caller();
        let value = match &mut self.source {
            Source::Random(rng) => draw(rng),
            Source::Listed(values) => values.get(self.made.len()).copied().unwrap_or(0),
            Source::Edited(left) => {
                let next = left.iter().position(|choice| choice.site == site);
                next.map_or(0, |next| left.remove(next).value)
            }
        };
        let value = value.min(count - 1);
        self.made.push(Choice { site, value, count });
        value
    }

    /// Returns whether cases are being enumerated exhaustively, rather than sampled at random.
    pub fn is_enumerated(&self) -> bool {
        self.is_enumerated
    }

    /// Returns `enumerated` during an exhaustive enumeration, and `sampled` for a random case.
    pub fn bound(&self, enumerated: u64, sampled: u64) -> u64 {
        if self.is_enumerated { enumerated } else { sampled }
    }

    /// Chooses a number in `range`. Returns the start of the range if it is empty.
    #[track_caller]
    pub fn within(&mut self, range: RangeInclusive<u64>) -> u64 {
        range.start() + self.below(count(&range), None)
    }

    /// Chooses a number in `range`. At least half of the random cases get `usual`, if in range.
    #[track_caller]
    pub fn mostly(&mut self, usual: u64, range: RangeInclusive<u64>) -> u64 {
        range.start() + self.below(count(&range), Some(usual.saturating_sub(*range.start())))
    }

    /// Chooses an index into `weights`. Random cases pick each index in proportion to its weight,
    /// and an exhaustive enumeration tries them all.
    #[track_caller]
    pub fn weighted<const N: usize>(&mut self, weights: [u32; N]) -> u64 {
        const { assert!(N > 0, "`weights` must not be empty") };
        self.choose(N as u64, |rng| rng.weighted(&weights.map(u64::from)) as u64)
    }

    /// Chooses a number in `range` for a random case. An enumeration tries only the range's start.
    #[track_caller]
    pub fn detail(&mut self, range: RangeInclusive<u64>) -> u64 {
        if self.is_enumerated { *range.start() } else { self.within(range) }
    }

    /// Chooses a boolean. In random cases, both values are equally likely.
    #[track_caller]
    pub fn flag(&mut self) -> bool {
        self.below(2, None) == 1
    }

    /// Chooses a boolean that is `true` in a quarter of the random cases.
    #[track_caller]
    pub fn seldom(&mut self) -> bool {
        self.below(2, Some(0)) == 1
    }

    /// Chooses one element of `values`.
    #[track_caller]
    pub fn one_of<T: Copy, const N: usize>(&mut self, values: [T; N]) -> T {
        const { assert!(N > 0, "there is a value to choose") };
        values[self.below(N as u64, None) as usize]
    }
}

fn count(range: &RangeInclusive<u64>) -> u64 {
    range.end().saturating_sub(*range.start()).saturating_add(1)
}
