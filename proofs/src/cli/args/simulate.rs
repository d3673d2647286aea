//! The arguments of `bisim simulate`.

use std::path::PathBuf;

use clap::Args as ClapArgs;

use crate::simulation::{Healed, LINES, PATIENCE, SECOND, Simulation};

#[derive(Debug, ClapArgs)]
pub(crate) struct SimulateArgs {
    /// The protocol: a target, or raft-service, zab-service or multi-paxos-service.
    pub(crate) protocol: String,
    /// The first seed [default: 0].
    #[arg(long, value_name = "S")]
    pub(crate) seed: Option<u64>,
    /// The number of seeds, counted upwards [default: 1 with --seed, else 500].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) seeds: Option<u64>,
    /// The nodes of the cluster. A service has up to 4 more, which may join.
    #[arg(long, default_value_t = Simulation::NODES, value_name = "N",
          value_parser = clap::value_parser!(u32).range(1..=15))]
    pub(crate) nodes: u32,
    /// The virtual seconds within which every user must be served after the cluster is healed.
    #[arg(long, default_value_t = PATIENCE / SECOND, value_name = "SECONDS",
          value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub(crate) patience: u64,
    /// The links of the second phase: those of a majority, or all nodes in a chain or a star, whose
    /// members hear each other only in part.
    #[arg(long, value_enum, default_value = "majority")]
    pub(crate) healed: Healed,
    /// The number of events that are printed of a failed run, the last ones.
    #[arg(long, default_value_t = LINES, value_name = "N")]
    pub(crate) lines: usize,
    /// Write a page with the time line of the failed seed, or else of the first.
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    /// Print one JSON object.
    #[arg(long)]
    pub(crate) json: bool,
}
