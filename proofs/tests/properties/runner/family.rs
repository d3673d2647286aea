//! The part of a family's tests that does not follow from the catalogue.

use bisim_models::common::Preset;

use super::Suite;

/// A family's special tests, and its exceptions from the common ones.
pub(crate) struct Family {
    /// The family's folder in `proofs/src`. Every target of the catalogue needs its family.
    pub(crate) name: &'static str,
    /// Adds the tests that the catalogue does not give.
    pub(crate) add_special_tests: fn(&mut Suite),
    /// A search that the test `explored` adds for the target of this name.
    pub(crate) further_search: fn(&str, Preset) -> Result<(), String>,
    /// The targets that take a full sample by default, because their bugs need long schedules and
    /// rare states, as those of a replicated log do.
    pub(crate) fully_sampled: &'static [&'static str],
    /// Whether the mutants of a target together take minutes, except for the `quick_targets`.
    pub(crate) has_slow_mutants: bool,
    /// The targets whose mutants together take only seconds.
    pub(crate) quick_targets: &'static [&'static str],
    /// The bugs that take ten seconds or more.
    pub(crate) slow_bugs: &'static [&'static str],
    /// Whether the named tests must find each bug of the models, as the command must.
    pub(crate) tests_find_every_bug: bool,
}

impl Family {
    /// Returns a family that has only the common tests.
    pub(crate) const fn named(name: &'static str) -> Self {
        Self {
            name,
            add_special_tests: |_| {},
            further_search: |_, _| Ok(()),
            fully_sampled: &[],
            has_slow_mutants: false,
            quick_targets: &[],
            slow_bugs: &[],
            tests_find_every_bug: false,
        }
    }

    /// Returns a family of consensus algorithms.
    pub(crate) const fn of_consensus(name: &'static str) -> Self {
        Self { has_slow_mutants: true, tests_find_every_bug: true, ..Self::named(name) }
    }
}
