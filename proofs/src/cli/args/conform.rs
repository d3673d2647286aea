//! The arguments of `bisim conform`.

use std::path::PathBuf;

use clap::Args as ClapArgs;

use crate::evidence::ConformOptions;

#[derive(Debug, ClapArgs)]
pub(crate) struct ConformArgs {
    /// Folders or targets by name, or `all`. A word that names both, such as `counter`, means the
    /// whole folder; in `check` it means the one model.
    #[arg(required = true)]
    pub(crate) targets: Vec<String>,
    /// Explore the implementation of a protocol exhaustively at small bounds.
    #[arg(long)]
    pub(crate) exhaustive: bool,
    /// Weaken each memory ordering of a shared-memory implementation in turn.
    #[arg(long)]
    pub(crate) weaken: bool,
    /// The seed of the sampled cases.
    #[arg(long, default_value_t = 0, value_name = "S")]
    pub(crate) seed: u64,
    /// The number of sampled cases. It does not change the explored ones.
    #[arg(long, default_value_t = ConformOptions::FULL_SAMPLE, value_name = "N",
          conflicts_with = "exhaustive", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) cases: u32,
    /// Hold logs of another program against the target's model: lines of JSON that name its
    /// actions.
    #[arg(long, value_name = "FILE", num_args = 1..,
          conflicts_with_all = ["exhaustive", "weaken", "seed", "cases"])]
    pub(crate) log: Vec<PathBuf>,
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
