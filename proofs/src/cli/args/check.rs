//! The arguments of `bisim check`.

use std::path::PathBuf;

use clap::Args as ClapArgs;

use super::{EngineArg, PresetArg};

#[derive(Debug, ClapArgs)]
pub(crate) struct CheckArgs {
    /// Targets or folders by name, or `all`. A word that names both, such as `counter`, means the
    /// one model; in `conform` and `bugs` it means the whole folder.
    #[arg(required = true)]
    pub(crate) targets: Vec<String>,
    /// Set a parameter; `bisim list TARGET` shows names and ranges.
    #[arg(long, value_name = "NAME=VALUE")]
    pub(crate) set: Vec<String>,
    /// The bounds [default: standard; with --bug, those at which the bug shows].
    #[arg(long, value_enum)]
    pub(crate) preset: Option<PresetArg>,
    /// Named bounds in place of a preset: names with commas between them, or `all`.
    /// `bisim list TARGET` shows them. A scope is searched with symmetry, or sampled by random
    /// walks.
    #[arg(long, value_name = "NAMES", value_delimiter = ',',
          conflicts_with_all = ["preset", "engine"])]
    pub(crate) scope: Vec<String>,
    /// Take this many random walks in place of a search. They can find a violation at any bounds,
    /// but their best verdict is "sampled".
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) walks: Option<u64>,
    /// The seed of the random walks [default: 0].
    #[arg(long, value_name = "S")]
    pub(crate) seed: Option<u64>,
    /// Then seed each known bug of the model, and demand that the same random walks show it.
    #[arg(long, conflicts_with_all = ["bug", "bless"])]
    pub(crate) mutants: bool,
    /// The search.
    #[arg(long, value_enum, default_value_t = EngineArg::Bisim)]
    pub(crate) engine: EngineArg,
    /// Worker threads [default: the machine's cores].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=64))]
    pub(crate) workers: Option<u32>,
    /// Stop after this many distinct states.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) max_states: Option<u64>,
    /// Explore no deeper; an initial state has depth 1 [default for walks: that of the scope, or
    /// 400; at most 100000].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) max_depth: Option<u32>,
    /// Explore everything, also after a violation.
    #[arg(long)]
    pub(crate) keep_going: bool,
    /// Leave out the temporal properties: they need all states in the memory of one process.
    #[arg(long)]
    pub(crate) safety: bool,
    /// Explore one of all states that differ in the names of equal processes only. The model must
    /// declare them, as paxos does. Needs --safety and no --bug: fairness and bugs may tell
    /// processes apart.
    #[arg(long, conflicts_with_all = ["engine", "bug", "bless"])]
    pub(crate) symmetry: bool,
    /// Search with several processes. Each line of the file is the `HOST:PORT` at which one of them
    /// listens, from process 0 on.
    #[arg(long, value_name = "FILE", requires = "process",
          conflicts_with_all = ["engine", "bless"])]
    pub(crate) hosts: Option<PathBuf>,
    /// The number of this process. Process 0 tells the verdict.
    #[arg(long, value_name = "I", requires = "hosts")]
    pub(crate) process: Option<usize>,
    /// Seed a bug; `bisim list TARGET` shows their names.
    #[arg(long, value_name = "SLUG")]
    pub(crate) bug: Option<String>,
    /// Rewrite the baseline of this preset or scope with the counts of this run.
    #[arg(long, conflicts_with_all = ["set", "bug", "max_states", "max_depth"])]
    pub(crate) bless: bool,
    /// Write a page that shows the runs, to be opened in a browser.
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    /// Print the raw states of a counterexample of Raft, Paxos or Zab, instead of plain events.
    #[arg(long, short)]
    pub(crate) verbose: bool,
    /// Print one JSON object.
    #[arg(long)]
    pub(crate) json: bool,
}
