//! The options of a test.

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::network::Delivery;
use crate::property::{Property, Rule, Stop};

/// A builder for a randomized test of a replicated log. It sets the number of runs, the faults to
/// inject, and the properties to check.
///
/// By default, clusters of one to five servers run on a network that loses, duplicates, delays and
/// reorders messages. The test also partitions the network and restarts servers.
#[derive(Clone, Debug)]
#[must_use]
pub struct Test {
    pub(crate) seed: u64,
    pub(crate) runs: u64,
    /// A non-empty part of `1..=5`.
    pub(crate) servers: RangeInclusive<usize>,
    pub(crate) delivery: Delivery,
    pub(crate) restarts: bool,
    pub(crate) reads: bool,
    pub(crate) retries: bool,
    pub(crate) idle_catch_up: bool,
    pub(crate) patience: Duration,
    pub(crate) skipped: Vec<Property>,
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
            reads: false,
            retries: false,
            idle_catch_up: false,
            patience: Duration::from_secs(10),
            skipped: Vec::new(),
        }
    }

    /// Sets the seed of the first run. The environment variable `BISIM_SEED` overrides it.
    pub fn seed(self, seed: u64) -> Self {
        Self { seed, ..self }
    }

    /// Sets the number of random runs, by default 2,000. The environment variable `PROPTEST_CASES`
    /// overrides it.
    pub fn runs(self, runs: u64) -> Self {
        Self { runs, ..self }
    }

    /// Sets the range from which each run draws its number of servers, by default `1..=5`.
    ///
    /// # Panics
    /// If the range is empty, or not within `1..=5`.
    #[track_caller]
    pub fn servers(self, servers: RangeInclusive<usize>) -> Self {
        let is_valid = !servers.is_empty() && *servers.start() >= 1 && *servers.end() <= 5;
        assert!(is_valid, "cannot test {servers:?} servers: pass a non-empty range within 1..=5");
        Self { servers, ..self }
    }

    /// Turns off message duplication, for code that assumes that no message arrives twice.
    pub fn no_duplicates(self) -> Self {
        Self { delivery: self.delivery.max(Delivery::AtMostOnce), ..self }
    }

    /// Simulates links like TCP connections, on which messages arrive once and in order.
    ///
    /// A link may break at any time, and always does when one of its ends restarts. That loses its
    /// messages in flight, and both ends get a call of
    /// [`Server::reconnect`](crate::Server::reconnect).
    pub fn ordered_links(self) -> Self {
        Self { delivery: Delivery::Ordered, ..self }
    }

    /// Turns off server restarts, for code that keeps no durable state.
    pub fn no_disk(self) -> Self {
        Self { restarts: false, ..self }
    }

    /// Lets clients [read](crate::Server::begin_read), and checks [`Property::Reads`].
    ///
    /// The clocks of the servers drift without bound, so reads under a lease fail this check.
    pub fn reads(self) -> Self {
        Self { reads: true, ..self }
    }

    /// Lets clients propose a recent command again, as after a lost reply, and checks
    /// [`Property::AtMostOnce`]. Each command stands for a client of its own.
    ///
    /// That check needs a [`View::new`](crate::View::new) of the applied commands. The log in a
    /// [`View::raft`](crate::View::raft) may repeat a command, so it leaves the check undecided.
    pub fn retries(self) -> Self {
        Self { retries: true, ..self }
    }

    /// Holds new commands back after a partition heals, and checks [`Property::IdleCatchUp`].
    pub fn idle_catch_up(self) -> Self {
        Self { idle_catch_up: true, ..self }
    }

    /// Turns off the check of `property`. Skipping [`Property::Progress`] also skips the fault-free
    /// phases, which check `StableLeader`, `MessageBudget`, `CatchUpBudget` and `IdleCatchUp`.
    pub fn skip(mut self, property: Property) -> Self {
        self.skipped.push(property);
        self
    }

    /// Sets the real time after which a call to a server counts as hung, by default 10 seconds.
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
