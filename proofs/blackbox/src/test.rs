//! The options, and the entry point for a `#[test]`.

use std::io::{self, Write as _};
use std::ops::RangeInclusive;
use std::time::Duration;
use std::{env, process, thread};

use crate::network::Delivery;
use crate::property::{Rule, Stop};
use crate::{Failure, Property, Server, Summary, run, watchdog};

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
    /// messages in flight, and both ends get a call of [`Server::reconnect`].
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

    /// Tests the server `S`, and prints a summary.
    ///
    /// # Panics
    /// With the report of the [`Failure`], if [`run`](Self::run) returns one.
    #[track_caller]
    pub fn check<S: Server>(&self) {
        match self.run::<S>() {
            Ok(summary) => println!("{summary}"),
            Err(failure) => panic!("{failure}"),
        }
    }

    /// Tests the server `S`.
    ///
    /// A call that never returns cannot be stopped. Then this function prints the run to standard
    /// error, and ends the process with the exit code 101.
    ///
    /// # Errors
    /// If a property is broken, if no run has committed a command, or if one of the two environment
    /// variables is no number.
    pub fn run<S: Server>(&self) -> Result<Summary, Failure> {
        let seed = variable("BISIM_SEED")?.unwrap_or(self.seed);
        let runs = variable("PROPTEST_CASES")?.unwrap_or(self.runs);
        let test = Self { seed, runs, ..self.clone() };
        watchdog::supervise(test, run::execute::<S>, &|| false).map_err(|failure| {
            let failure = failure.replayed_by(cargo_command);
            if failure.property() == Some(Property::NoHang) {
                // The test harness would keep the output of `eprintln!` to itself.
                _ = writeln!(io::stderr(), "{failure}");
                process::exit(101);
            }
            failure
        })
    }

    pub(crate) fn checks(&self, property: Property) -> bool {
        !self.skipped.contains(&property)
    }

    /// Stops the run because a property is broken, unless that property is skipped.
    pub(crate) fn fail(&self, property: Property, rule: Rule, harm: String) -> Result<(), Stop> {
        if self.checks(property) { Err(Stop::broken(property, rule, harm)) } else { Ok(()) }
    }
}

fn variable(name: &str) -> Result<Option<u64>, Failure> {
    let Some(value) = env::var_os(name).filter(|value| !value.is_empty()) else { return Ok(None) };
    let number = value.to_str().and_then(|text| text.trim().parse().ok());
    let complaint = || Failure::unusable(format!("{name} is {value:?}: set it to a whole number"));
    number.map(Some).ok_or_else(complaint)
}

/// Returns the command that runs the current test or program again, from `seed`.
fn cargo_command(seed: u64) -> String {
    let program = env::current_exe().unwrap_or_default();
    let is_in =
        |level, folder| program.ancestors().nth(level).is_some_and(|it| it.ends_with(folder));
    let name = program.file_stem().unwrap_or_default().to_string_lossy();
    let (verb, what) = match thread::current().name() {
        _ if is_in(1, "examples") => ("run", format!(" --example {name}")),
        _ if !is_in(1, "deps") => return format!("BISIM_SEED={seed} {}", program.display()),
        Some(test) if test != "main" => ("test", format!(" {test}")),
        _ => ("test", String::new()),
    };
    let release = if is_in(2, "release") { " --release" } else { "" };
    let package = env::var("CARGO_PKG_NAME").map_or(String::new(), |name| format!(" -p {name}"));
    format!("BISIM_SEED={seed} cargo {verb}{release}{package}{what}")
}
