//! The arguments.

use std::path::PathBuf;

use bisim_models::common::Preset;
use clap::{Args as ClapArgs, Parser, Subcommand, ValueEnum};

use crate::checker::Engine;
use crate::simulation::{Healed, LINES, PATIENCE, SECOND};

/// Reference algorithms for concurrent and distributed systems: each a Stateright model and a Rust
/// implementation that is checked against it. Without a command: a quick check of everything.
#[derive(Debug, Parser)]
#[command(name = "bisim", version, after_help = super::exit::CODES)]
pub(super) struct Args {
    #[command(subcommand)]
    pub(super) command: Option<Command>,
}

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Targets, papers, parameters with ranges and defaults, properties, evidence, files.
    List(ListArgs),
    /// Check models exhaustively within bounds.
    Check(CheckArgs),
    /// Check implementations against their models.
    Conform(ConformArgs),
    /// Seed each known bug, and run the checks that must kill it.
    Bugs(BugsArgs),
    /// Run an implementation in virtual time, with clients and with faults of all kinds.
    Simulate(SimulateArgs),
    /// Judge recorded histories of other systems: are they linearizable?
    History(HistoryArgs),
    /// Run a recorded trace again on the model or the implementation.
    Replay(ReplayArgs),
    /// Browse a model in Stateright's Explorer.
    Explore(ExploreArgs),
    /// Find out which known bug a model has, from its counterexample.
    Exercise(ExerciseArgs),
}

#[derive(Debug, ClapArgs)]
pub(super) struct ListArgs {
    /// Targets or folders by name [default: all].
    pub(super) targets: Vec<String>,
    /// Print one JSON object.
    #[arg(long)]
    pub(super) json: bool,
}

#[derive(Debug, ClapArgs)]
pub(super) struct CheckArgs {
    /// Targets by name, folders whose names are no targets, or `all`.
    #[arg(required = true)]
    pub(super) targets: Vec<String>,
    /// Set a parameter; `bisim list` shows names and ranges.
    #[arg(long, value_name = "NAME=VALUE")]
    pub(super) set: Vec<String>,
    /// The bounds [default: standard; with --bug, those at which the bug shows].
    #[arg(long, value_enum)]
    pub(super) preset: Option<PresetArg>,
    /// The search.
    #[arg(long, value_enum, default_value_t = EngineArg::Bisim)]
    pub(super) engine: EngineArg,
    /// Worker threads [default: the machine's cores].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=64))]
    pub(super) workers: Option<u32>,
    /// Stop after this many distinct states.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) max_states: Option<u64>,
    /// Explore no deeper; an initial state has depth 1.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub(super) max_depth: Option<u32>,
    /// Explore everything, also after a violation.
    #[arg(long)]
    pub(super) keep_going: bool,
    /// Leave out the temporal properties: they need all states in the memory of one process.
    #[arg(long)]
    pub(super) safety: bool,
    /// Explore one of all states that differ in the names of equal processes only. The model must
    /// declare them, as paxos does. Needs --safety and no --bug: fairness and bugs may tell
    /// processes apart.
    #[arg(long, requires = "safety", conflicts_with_all = ["engine", "bug", "bless"])]
    pub(super) symmetry: bool,
    /// Search with several processes. Each line of the file is the `HOST:PORT` at which one of them
    /// listens, from process 0 on.
    #[arg(long, value_name = "FILE", requires = "process",
          conflicts_with_all = ["engine", "bless"])]
    pub(super) hosts: Option<PathBuf>,
    /// The number of this process. Process 0 tells the verdict.
    #[arg(long, value_name = "I", requires = "hosts")]
    pub(super) process: Option<usize>,
    /// Seed a bug; `bisim list` shows their names.
    #[arg(long, value_name = "SLUG")]
    pub(super) bug: Option<String>,
    /// Rewrite the baseline of this preset with the counts of this run.
    #[arg(long, conflicts_with_all = ["set", "bug", "max_states", "max_depth"])]
    pub(super) bless: bool,
    /// Write a page that shows the runs, to be opened in a browser.
    #[arg(long, value_name = "FILE")]
    pub(super) html: Option<PathBuf>,
    /// Print one JSON object.
    #[arg(long)]
    pub(super) json: bool,
}

#[derive(Debug, ClapArgs)]
pub(super) struct ConformArgs {
    /// Folders or targets by name, or `all`.
    #[arg(required = true)]
    pub(super) targets: Vec<String>,
    /// Explore the implementation of a protocol exhaustively at small bounds.
    #[arg(long)]
    pub(super) exhaustive: bool,
    /// Weaken each memory ordering of a shared-memory implementation in turn.
    #[arg(long)]
    pub(super) weaken: bool,
    /// The seed of the sampled cases.
    #[arg(long, default_value_t = 0, value_name = "S")]
    pub(super) seed: u64,
    /// The number of sampled cases. It does not change the explored ones.
    #[arg(long, default_value_t = 1_000, value_name = "N", conflicts_with = "exhaustive",
          value_parser = clap::value_parser!(u32).range(1..))]
    pub(super) cases: u32,
    /// Hold logs of another program against the target's model: lines of JSON that name its
    /// actions.
    #[arg(long, value_name = "FILE", num_args = 1..,
          conflicts_with_all = ["exhaustive", "weaken", "seed", "cases"])]
    pub(super) log: Vec<PathBuf>,
    /// Write a page that shows the runs, to be opened in a browser.
    #[arg(long, value_name = "FILE")]
    pub(super) html: Option<PathBuf>,
    /// Print one JSON object.
    #[arg(long)]
    pub(super) json: bool,
}

#[derive(Debug, ClapArgs)]
pub(super) struct BugsArgs {
    /// Folders or targets by name [default: all], or single bugs; `bisim list` shows their names.
    pub(super) targets: Vec<String>,
    /// The bounds. Every bug shows at the standard ones.
    #[arg(long, value_enum, default_value_t = BugPresetArg::Standard)]
    pub(super) preset: BugPresetArg,
    /// Write a page that shows the runs, to be opened in a browser.
    #[arg(long, value_name = "FILE")]
    pub(super) html: Option<PathBuf>,
    /// Print one JSON object.
    #[arg(long)]
    pub(super) json: bool,
}

#[derive(Debug, ClapArgs)]
pub(super) struct HistoryArgs {
    /// Histories: lines of JSON, EDN, or Jepsen's log.
    #[arg(required = true, value_name = "FILE")]
    pub(super) files: Vec<PathBuf>,
    /// The object that each part should be: register, key-value, mutex, tokens, counter, queue, set
    /// or registers [default: the one that has the operations].
    #[arg(long, value_name = "NAME")]
    pub(super) object: Option<String>,
    /// The first value of each object, or of each register, as JSON [default: nil, 0, or empty].
    #[arg(long, value_name = "VALUE", value_parser = json)]
    pub(super) initial: Option<serde_json::Value>,
    /// The seconds after which the verdict on a file is unknown.
    #[arg(long, default_value_t = 60, value_name = "N")]
    pub(super) seconds: u64,
    /// The memory in MiB, about.
    #[arg(long, default_value_t = 2_000, value_name = "N")]
    pub(super) memory: usize,
    /// Write a page that shows the runs, to be opened in a browser.
    #[arg(long, value_name = "FILE")]
    pub(super) html: Option<PathBuf>,
    /// Print one JSON object.
    #[arg(long)]
    pub(super) json: bool,
}

#[derive(Debug, ClapArgs)]
pub(super) struct SimulateArgs {
    /// The protocol.
    pub(super) protocol: String,
    /// The first seed [default: 0].
    #[arg(long, value_name = "S")]
    pub(super) seed: Option<u64>,
    /// The number of seeds, counted upwards [default: 1 with --seed, else 100].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) seeds: Option<u64>,
    /// The nodes of the cluster.
    #[arg(long, default_value_t = 5, value_name = "N",
          value_parser = clap::value_parser!(u32).range(1..=15))]
    pub(super) nodes: u32,
    /// The virtual seconds within which every user must be served after the cluster is healed.
    #[arg(long, default_value_t = PATIENCE / SECOND, value_name = "SECONDS",
          value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub(super) patience: u64,
    /// The links of the second phase: those of a majority, or all nodes in a chain or a star, whose
    /// members hear each other only in part.
    #[arg(long, value_enum, default_value = "majority")]
    pub(super) healed: Healed,
    /// The number of events that are printed of a failed run, the last ones.
    #[arg(long, default_value_t = LINES, value_name = "N")]
    pub(super) lines: usize,
    /// Write a page that shows the runs, to be opened in a browser.
    #[arg(long, value_name = "FILE")]
    pub(super) html: Option<PathBuf>,
    /// Print one JSON object.
    #[arg(long)]
    pub(super) json: bool,
}

#[derive(Debug, ClapArgs)]
pub(super) struct ReplayArgs {
    /// A trace that `check`, `conform` or `bugs` wrote.
    pub(super) file: PathBuf,
    /// Print one JSON object.
    #[arg(long)]
    pub(super) json: bool,
}

#[derive(Debug, ClapArgs)]
pub(super) struct ExploreArgs {
    /// The target.
    pub(super) target: String,
    /// The port on the loopback address.
    #[arg(long, default_value_t = 3000)]
    pub(super) port: u16,
    /// Set a parameter; `bisim list` shows names and ranges.
    #[arg(long, value_name = "NAME=VALUE")]
    pub(super) set: Vec<String>,
    /// The bounds [default: quick; with --bug, those at which the bug shows].
    #[arg(long, value_enum)]
    pub(super) preset: Option<PresetArg>,
    /// Seed a bug; `bisim list` shows their names.
    #[arg(long, value_name = "SLUG")]
    pub(super) bug: Option<String>,
}

#[derive(Debug, ClapArgs)]
pub(super) struct ExerciseArgs {
    /// Folders or targets by name [default: all].
    pub(super) targets: Vec<String>,
    /// The number of the exercise [default: any].
    #[arg(long, value_name = "S")]
    pub(super) seed: Option<u64>,
}

fn json(text: &str) -> Result<serde_json::Value, serde_json::Error> {
    serde_json::from_str(text)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum BugPresetArg {
    Quick,
    Standard,
}

impl From<BugPresetArg> for Preset {
    fn from(preset: BugPresetArg) -> Self {
        match preset {
            BugPresetArg::Quick => Self::Quick,
            BugPresetArg::Standard => Self::Standard,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum PresetArg {
    Quick,
    Standard,
    Deep,
}

impl From<PresetArg> for Preset {
    fn from(preset: PresetArg) -> Self {
        match preset {
            PresetArg::Quick => Self::Quick,
            PresetArg::Standard => Self::Standard,
            PresetArg::Deep => Self::Deep,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum EngineArg {
    Bisim,
    StaterightBfs,
    StaterightDfs,
}

impl From<EngineArg> for Engine {
    fn from(engine: EngineArg) -> Self {
        match engine {
            EngineArg::Bisim => Self::Bisim,
            EngineArg::StaterightBfs => Self::StaterightBfs,
            EngineArg::StaterightDfs => Self::StaterightDfs,
        }
    }
}
