//! The options of a test.

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::network::Delivery;
use crate::property::{Property, Rule, Stop};

/// The options of a check, and the assumptions of the code.
///
/// By default, clusters of one to five servers run on a network that loses, duplicates, delays and
/// reorders messages. Groups of servers are cut off, and servers restart.
#[derive(Clone, Debug)]
#[must_use]
pub struct Test {
    pub(crate) seed: u64,
    pub(crate) runs: u64,
    /// A non-empty part of `1..=5`.
    pub(crate) servers: RangeInclusive<usize>,
    pub(crate) delivery: Delivery,
    pub(crate) restarts: bool,
    pub(crate) patience: Duration,
    skipped: Vec<Property>,
}

impl Default for Test {
    fn default() -> Self {
        Self::new()
    }
}

impl Test {
    /// Creates a test with the default options.
    pub fn new() -> Self {
        Self {
            seed: 0,
            runs: 2_000,
            servers: 1..=5,
            delivery: Delivery::Any,
            restarts: true,
            patience: Duration::from_secs(10),
            skipped: Vec::new(),
        }
    }

    /// Sets the seed of the first run. The environment variable `BISIM_SEED` overrides it.
    pub fn seed(self, seed: u64) -> Self {
        Self { seed, ..self }
    }

    /// Sets the number of random runs, by default 2,000. `PROPTEST_CASES` overrides it.
    pub fn runs(self, runs: u64) -> Self {
        Self { runs, ..self }
    }

    /// Sets the sizes of the clusters.
    ///
    /// # Panics
    /// If the range is empty, or not within `1..=5`.
    #[track_caller]
    pub fn servers(self, servers: RangeInclusive<usize>) -> Self {
        let is_valid = !servers.is_empty() && *servers.start() >= 1 && *servers.end() <= 5;
        assert!(is_valid, "a cluster has 1 to 5 servers, so choose a part of 1..=5: {servers:?}");
        Self { servers, ..self }
    }

    /// Assumes that no message arrives twice.
    pub fn no_duplicates(self) -> Self {
        Self { delivery: self.delivery.max(Delivery::AtMostOnce), ..self }
    }

    /// Assumes links like those of TCP, on which messages arrive once and in order.
    ///
    /// A link may break at any time, and always does when one of its ends restarts. That loses its
    /// messages in flight, and both ends get a call of
    /// [`Server::reconnect`](crate::Server::reconnect).
    pub fn ordered_links(self) -> Self {
        Self { delivery: Delivery::Ordered, ..self }
    }

    /// Assumes that no server restarts.
    pub fn no_disk(self) -> Self {
        Self { restarts: false, ..self }
    }

    /// Turns a property off. Without [`Property::Progress`], no phase without faults is run, so
    /// the stable leader and the budgets are not checked either.
    pub fn skip(mut self, property: Property) -> Self {
        self.skipped.push(property);
        self
    }

    /// Sets the time after which a call counts as never returning, by default 10 seconds.
    pub fn patience(self, patience: Duration) -> Self {
        Self { patience, ..self }
    }

    pub(crate) fn checks(&self, property: Property) -> bool {
        !self.skipped.contains(&property)
    }

    /// Stops the run because a property is broken, unless that property is skipped.
    pub(crate) fn fail(&self, property: Property, rule: Rule, harm: String) -> Result<(), Stop> {
        if self.checks(property) { Err(Stop::broken(property, rule, harm)) } else { Ok(()) }
    }
}
