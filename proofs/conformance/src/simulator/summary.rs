//! The results of a simulation.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use super::{Micros, Moment, Timeline};
use crate::cluster::SITUATION;

/// The combined result of all runs of a simulation.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Summary {
    /// The number of runs that finished, including a failed one.
    pub runs: u64,
    /// Whether the interrupt flag stopped the simulation early.
    pub interrupted: bool,
    /// A hash of all events of all runs. Repeating a simulation gives the same hash.
    pub hash: u64,
    /// The total virtual time of all runs, in microseconds.
    pub virtual_time: Micros,
    /// The longest time, in microseconds, from the end of the faults until every user had a reply.
    pub slowest_recovery: Micros,
    /// Counters by name, such as "crashes", summed over all runs.
    pub counts: BTreeMap<&'static str, u64>,
    /// The final events of the first run if `Simulation::shown` is set, and empty otherwise.
    pub transcript: Vec<Moment>,
    /// The timeline of the first run if `Simulation::shown` is set, and empty otherwise.
    pub timeline: Timeline,
    /// The first run that failed, or `None` if none did.
    pub failed: Option<Failed>,
}

impl Summary {
    /// Returns the name of each coverage goal, with the number of runs that reached it.
    pub fn situations(&self) -> impl Iterator<Item = (&'static str, u64)> {
        self.counts.iter().filter_map(|(name, runs)| Some((name.strip_prefix(SITUATION)?, *runs)))
    }
}

/// Returns the key of a situation in [`Summary::counts`]. Each key is allocated once.
pub(crate) fn count_of(situation: &'static str) -> &'static str {
    static KEYS: Mutex<BTreeMap<&str, &str>> = Mutex::new(BTreeMap::new());
    let mut keys = KEYS.lock().unwrap_or_else(PoisonError::into_inner);
    keys.entry(situation).or_insert_with(|| format!("{SITUATION}{situation}").leak())
}

/// The kind of failure that ended a simulation run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cause {
    /// A check failed or a node panicked at the last event of the run.
    Violation,
    /// The cluster did not serve its users, or did not settle, in time after the faults stopped.
    Stall,
    /// The workload rejected the users' replies at the end of the run. Any of them may be wrong.
    History,
    /// No protocol could pass with the simulation's settings, as in a cluster without a client.
    Settings,
}

/// A simulation run that violated a check.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Failed {
    /// The seed that reproduces the run.
    pub seed: u64,
    /// The virtual time of the failure, in microseconds.
    pub at: Micros,
    /// The kind of the failure.
    pub cause: Cause,
    /// A description of the violation.
    pub why: String,
    /// A description of the settings that the seed chose for the cluster.
    pub subject: String,
    /// The last events before the failure, oldest first.
    pub transcript: Vec<Moment>,
    /// One line on the last state of each node after a [stall](Cause::Stall), and otherwise empty.
    pub last_states: Vec<String>,
}

impl Failed {
    /// Formats the last events and the cluster's settings as lines for a terminal.
    pub fn counterexample(&self) -> String {
        let events: String = self.transcript.iter().map(|event| format!("  {event}\n")).collect();
        format!("\n{events}\n  settings of this run: {}\n", self.subject)
    }
}

/// The result of simulating one seed.
pub(crate) struct Run {
    pub(super) hash: u64,
    pub(super) end: Micros,
    pub(super) recovery: Micros,
    pub(super) counts: BTreeMap<&'static str, u64>,
    pub(super) interrupted: bool,
    pub(super) transcript: Vec<Moment>,
    pub(super) timeline: Option<Timeline>,
    pub(super) failed: Option<Failed>,
}
