//! The command line.

use std::fs;
use std::path::{Path, PathBuf};

use bisim_node::{Algorithm, NodeId, Security};
use clap::{Parser, Subcommand};

use crate::Result;

/// A replicated key-value store with a counter. Begin with `kv demo`.
#[derive(Parser)]
#[command(name = "kv")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) action: Action,
    /// The folder of a running demo, in place of --cluster and --at
    #[arg(long, global = true, value_name = "FOLDER")]
    pub(crate) demo: Option<PathBuf>,
    /// The name of the cluster
    #[arg(long, global = true, value_name = "NAME")]
    cluster: Option<String>,
    /// The addresses of some members
    #[arg(long, global = true, value_name = "HOST:PORT,...", value_delimiter = ',')]
    pub(crate) at: Vec<String>,
    /// Use mutual TLS, with these PEM files
    #[arg(long, global = true, num_args = 3, value_names = ["AUTHORITY", "CERTIFICATE", "KEY"])]
    #[arg(action = clap::ArgAction::Set)]
    tls: Vec<PathBuf>,
    /// Allow plain text on other addresses than loopback
    #[arg(long, global = true, conflicts_with = "tls")]
    insecure_plain_text: bool,
}

#[derive(Subcommand)]
pub(crate) enum Action {
    /// Run three members on free ports, until Ctrl-C
    Demo {
        /// raft, zab or multi-paxos
        #[arg(default_value = "raft")]
        algorithm: Algorithm,
    },
    /// Create the folder of a new member, once
    Create {
        folder: PathBuf,
        /// An id that the cluster has never had
        #[arg(long)]
        id: u32,
        /// raft, zab or multi-paxos [default: that of --backup, or else raft]
        #[arg(long)]
        algorithm: Option<Algorithm>,
        /// All members of a new cluster
        #[arg(long, value_name = "ID=HOST:PORT,...", value_delimiter = ',', value_parser = seat)]
        #[arg(required_unless_present = "address")]
        founders: Vec<(NodeId, String)>,
        /// The address of this member, if it joins a running cluster
        #[arg(long, value_name = "HOST:PORT", conflicts_with = "founders")]
        address: Option<String>,
        /// Begin with this backup. Prefer `kv restore`, whose clusters never mix
        #[arg(long, value_name = "FILE", conflicts_with = "address")]
        backup: Option<PathBuf>,
    },
    /// Write a backup of the cluster to a new file
    Backup {
        file: PathBuf,
        /// Read a stopped member's folder instead of asking the cluster; repeat it for every member
        #[arg(long = "folder", value_name = "FOLDER")]
        folders: Vec<PathBuf>,
    },
    /// Create the folders of all founders of a new cluster, which begins with a backup
    Restore {
        file: PathBuf,
        /// The parent of the new folders, which are named after the founders' ids
        parent: PathBuf,
        /// raft, zab or multi-paxos [default: that of the backup]
        #[arg(long)]
        algorithm: Option<Algorithm>,
        /// All members of the new cluster
        #[arg(long, value_name = "ID=HOST:PORT,...", value_delimiter = ',', value_parser = seat)]
        #[arg(required = true)]
        founders: Vec<(NodeId, String)>,
    },
    /// Run the member in a folder. On SIGTERM or Ctrl-C, a leader hands over first
    Serve {
        folder: PathBuf,
        /// Listen here, instead of on the member's address
        #[arg(long, value_name = "HOST:PORT")]
        listen: Option<String>,
        /// The time between heartbeats [default: 100]
        #[arg(long)]
        tick_ms: Option<u64>,
        /// The size of the log between snapshots [default: 16777216]
        #[arg(long)]
        snapshot_bytes: Option<usize>,
    },
    #[command(flatten)]
    Request(Request),
    /// In a demo: end the leader's process with SIGKILL
    KillLeader,
    /// In a demo: start the members that are down
    Restart,
    /// In a demo: replace a member by a new one; by default one that is down, or else the leader
    Replace { id: Option<u32> },
}

#[derive(Subcommand)]
pub(crate) enum Request {
    /// Set the value of a key
    #[command(allow_negative_numbers = true)]
    Put { key: String, value: String },
    /// Print the value of a key
    Get { key: String },
    /// Remove a key
    Delete { key: String },
    /// Add to the counter, and print it
    #[command(allow_negative_numbers = true)]
    Add { amount: i64 },
    /// Print the counter
    Count,
    /// Print each member's role, progress and lag
    Status,
    /// Make a voter the leader
    Transfer { id: u32 },
    /// Change the members in one step
    #[command(arg_required_else_help = true)]
    Change {
        /// Add a voter that is running, or promote a learner
        #[arg(long, value_name = "ID=HOST:PORT", value_parser = seat)]
        voter: Vec<(NodeId, String)>,
        /// Add a learner, or demote a voter
        #[arg(long, value_name = "ID=HOST:PORT", value_parser = seat)]
        learner: Vec<(NodeId, String)>,
        /// Remove a member for good
        #[arg(long, value_name = "ID")]
        remove: Vec<u32>,
    },
}

fn seat(text: &str) -> Result<(NodeId, String)> {
    let (id, address) = text.split_once('=').ok_or("write ID=HOST:PORT, as in 1=127.0.0.1:7001")?;
    Ok((NodeId(id.trim().parse()?), address.trim().into()))
}

pub(crate) fn read(path: &Path) -> Result<Vec<u8>> {
    Ok(fs::read(path).map_err(|why| format!("cannot read {}: {why}", path.display()))?)
}

impl Arguments {
    pub(crate) fn cluster(&self) -> Result<&str> {
        Ok(self
            .cluster
            .as_deref()
            .ok_or("name the cluster with --cluster NAME or --demo FOLDER")?)
    }

    pub(crate) fn security(&self) -> Result<Security> {
        Ok(match &self.tls[..] {
            [authority, certificate, key] => {
                Security::tls(read(authority)?, read(certificate)?, read(key)?)?
            }
            _ if self.insecure_plain_text => Security::insecure_plain_text(),
            _ => Security::default(),
        })
    }
}
