//! The options of a check.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use crate::{Engine, Hosts};

/// The options of a check.
#[derive(Clone, Debug)]
pub struct Options {
    /// The search.
    pub engine: Engine,
    /// Worker threads, at least 1.
    pub workers: usize,
    /// Stop after this many distinct states.
    pub max_states: Option<u64>,
    /// Explore no state deeper than this; an initial state has depth 1.
    pub max_depth: Option<u32>,
    /// Explore everything, also after a violation.
    pub keep_going: bool,
    /// Set from outside to end the run with a partial verdict.
    pub interrupt: Arc<AtomicBool>,
    /// Show progress on stderr. A terminal keeps one line, and a pipe gets a line now and then.
    pub progress: bool,
    /// The number of distinct states that the search will find, if it is known, for that line.
    pub expected: Option<u64>,
    /// The other processes of the search, if there are any. They set the number of workers.
    pub hosts: Option<Arc<Hosts>>,
    /// Explore one of all states that differ in the names of equal processes only. The temporal
    /// properties then stay undecided.
    pub symmetry: bool,
    /// Find the same paths in each run, also to the states that were to be reached, which may take
    /// a second search by one worker. Without it, only the lengths of those paths are always the
    /// same.
    pub examples: bool,
    /// Decide the temporal properties too; without, they are left out of the outcome.
    pub temporal: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            engine: Engine::default(),
            workers: 1,
            max_states: None,
            max_depth: None,
            keep_going: false,
            interrupt: Arc::default(),
            progress: false,
            expected: None,
            hosts: None,
            symmetry: false,
            examples: true,
            temporal: true,
        }
    }
}

impl Options {
    /// A worker for each core, and progress on stderr.
    pub fn on_all_cores() -> Self {
        Self {
            workers: std::thread::available_parallelism().map_or(1, usize::from),
            progress: true,
            ..Self::default()
        }
    }
}

/// The choices for which [`Options`] has no field.
#[derive(Clone, Debug, Default)]
pub(crate) struct Strategy {
    /// Search [depth first](super::depth_first).
    pub(crate) depth_first: bool,
    /// Stop when each property is reached or violated.
    pub(crate) until_decided: bool,
    /// Stop when all `sometimes` properties of these names are reached, if there are any.
    pub(crate) goals: Vec<&'static str>,
    /// Set if the search tries a faster key than the model's own. It then ends as soon as the audit
    /// doubts that this key is enough.
    pub(crate) trial: Option<Trial>,
    /// Replaces the width from which a level is [computed again](super::policy), for tests.
    pub(crate) wide: Option<u64>,
}

/// A key that is faster than formatting each state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trial {
    /// `Hash` alone, which is enough unless a state has adjacent sets.
    PlainHash,
    /// The [key](crate::identity::run_key) that formats only the states that can be confused.
    Runs,
}
