//! The arguments of `bisim history`.

use std::path::PathBuf;

use clap::Args as ClapArgs;

#[derive(Debug, ClapArgs)]
pub(crate) struct HistoryArgs {
    /// Histories: events or timed records in JSON or EDN, or Jepsen's history.txt or jepsen.log.
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// The object that each part should be: register, key-value, mutex, tokens, counter, queue, set
    /// or registers [default: the one that has the operations].
    #[arg(long, value_name = "NAME")]
    pub(crate) object: Option<String>,
    /// The first value of each object or register, as JSON or EDN [default: nil, 0, or empty].
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub(crate) initial: Option<String>,
    /// Whether values are pairs of a key and a value [default: if the invocations show it].
    #[arg(long, value_name = "BOOL")]
    pub(crate) key_tuples: Option<bool>,
    /// Whether a read of nil says that there was no value [default: true, but false in EDN].
    #[arg(long, value_name = "BOOL")]
    pub(crate) strict_nil: Option<bool>,
    /// Whether a cas that fails without an error saw another value [default: only in early logs].
    #[arg(long, value_name = "BOOL")]
    pub(crate) strict_cas: Option<bool>,
    /// The seconds after which the verdict on a file is unknown.
    #[arg(long, default_value_t = 60, value_name = "N")]
    pub(crate) seconds: u64,
    /// The memory in MiB, about.
    #[arg(long, default_value_t = 2_000, value_name = "N")]
    pub(crate) memory: usize,
    /// Write a page that shows the runs, to be opened in a browser.
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
    /// Print one JSON object.
    #[arg(long)]
    pub(crate) json: bool,
}
