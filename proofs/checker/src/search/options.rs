//! The options of a check.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use crate::{Engine, Hosts};

// Callers write this struct as a literal, so it cannot be `non_exhaustive`. The choices that only
// `Check` offers are in `Strategy`.
/// The options of a check.
#[derive(Clone, Debug)]
pub struct Options {
    /// The search algorithm that explores the model.
    pub engine: Engine,
    /// The number of worker threads, at least 1.
    pub workers: usize,
    /// The number of distinct states after which the search stops; `None` for no limit.
    pub max_states: Option<u64>,
    /// The greatest depth to explore, where an initial state has depth 1; `None` for no limit.
    pub max_depth: Option<u32>,
    /// Whether the search continues after a violation, instead of stopping at the first one.
    pub keep_going: bool,
    /// A flag that another thread or a signal handler sets to end the search with a partial
    /// verdict.
    pub interrupt: Arc<AtomicBool>,
    /// Whether to show progress on stderr. A terminal shows one updating line, and a pipe gets a
    /// new line from time to time.
    pub progress: bool,
    /// The expected number of distinct states, if known. Only the progress line uses it.
    pub expected: Option<u64>,
    /// The connections of a distributed search, or `None` to search in this process alone. If
    /// present, they override `workers`.
    pub hosts: Option<Arc<Hosts>>,
    /// Whether to use symmetry reduction: of all states that differ only by a permutation of
    /// interchangeable processes, the search explores one. Temporal properties then stay undecided.
    pub symmetry: bool,
    /// Whether the paths to reached `sometimes` properties must be the same in every run, which may
    /// take a second search by one worker. Otherwise only their lengths are reproducible.
    pub examples: bool,
    /// Whether to decide the temporal properties. If `false`, the outcome omits them.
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
    /// Returns the default options, but with one worker for each core and with progress on stderr.
    pub fn on_all_cores() -> Self {
        Self {
            workers: std::thread::available_parallelism().map_or(1, usize::from),
            progress: true,
            ..Self::default()
        }
    }
}

/// The settings of a search that the public [`Options`] has no field for.
#[derive(Clone, Debug, Default)]
pub(crate) struct Strategy {
    /// Search [depth first](super::depth_first).
    pub(crate) depth_first: bool,
    /// Stop when each property is reached or violated.
    pub(crate) until_decided: bool,
    /// Stop when the `sometimes` properties with these names are all reached. Ignored if empty.
    pub(crate) goals: Vec<&'static str>,
    /// True if the search tries to identify states by their plain `Hash`, instead of the model's
    /// slower key. The search then ends as soon as it finds that two states may share a hash.
    pub(crate) is_tentative: bool,
    /// For tests: overrides the number of states above which a level is recomputed, not stored.
    pub(crate) wide: Option<u64>,
}
