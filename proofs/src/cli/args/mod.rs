//! The arguments.

mod check;
mod conform;
mod history;
mod prove;
mod simulate;

use std::path::PathBuf;

use bisim_models::common::Preset;
use clap::{Args as ClapArgs, Parser, Subcommand, ValueEnum};

use crate::checker::Engine;
pub(super) use check::CheckArgs;
pub(super) use conform::ConformArgs;
pub(super) use history::HistoryArgs;
pub(super) use prove::ProveArgs;
pub(super) use simulate::SimulateArgs;

/// Reference algorithms for concurrent and distributed systems: each a Stateright model and a Rust
/// implementation that is checked against it. Without a command: a quick check of everything.
#[derive(Debug, Parser)]
#[command(name = "bisim", bin_name = "bisim", version, after_help = super::exit::CODES)]
pub(super) struct Args {
    #[command(subcommand)]
    pub(super) command: Option<Command>,
    /// Without a command: print every check with its bounds and counts, instead of the table.
    #[arg(long, short)]
    pub(super) verbose: bool,
}

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Targets, papers, parameters with ranges and defaults, properties, evidence, files.
    List(ListArgs),
    /// Check models exhaustively within bounds.
    Check(CheckArgs),
    /// Check implementations against their models.
    Conform(ConformArgs),
    /// Prove specifications safe for any number of nodes and steps, with z3.
    Prove(ProveArgs),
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
    /// Targets or folders by name, or `all` [default: an index; with --json, all].
    pub(super) targets: Vec<String>,
    /// Print one JSON object.
    #[arg(long)]
    pub(super) json: bool,
}

#[derive(Debug, ClapArgs)]
pub(super) struct BugsArgs {
    /// Folders or targets by name [default: all], or single bugs; `bisim list TARGET` shows their
    /// names. A word that names both a folder and a target, such as `counter`, means the folder.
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
pub(super) struct ReplayArgs {
    /// A trace that `check`, `conform` or `bugs` wrote.
    pub(super) file: PathBuf,
    /// Print the raw states of a counterexample of Raft, Paxos or Zab, instead of plain events.
    #[arg(long, short)]
    pub(super) verbose: bool,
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
    /// Set a parameter; `bisim list TARGET` shows names and ranges.
    #[arg(long, value_name = "NAME=VALUE")]
    pub(super) set: Vec<String>,
    /// The bounds [default: quick; with --bug, those at which the bug shows].
    #[arg(long, value_enum)]
    pub(super) preset: Option<PresetArg>,
    /// Seed a bug; `bisim list TARGET` shows their names.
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
    /// Print the raw states of a counterexample of Raft, Paxos or Zab, instead of plain events.
    #[arg(long, short)]
    pub(super) verbose: bool,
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
pub(crate) enum PresetArg {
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
pub(crate) enum EngineArg {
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
