//! The arguments of `bisim history`.

use std::path::PathBuf;

use clap::Args as ClapArgs;

#[derive(Debug, ClapArgs)]
pub(crate) struct HistoryArgs {
    /// Histories: lines of JSON, EDN, or Jepsen's log.
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// The object that each part should be: register, key-value, mutex, tokens, counter, queue, set
    /// or registers [default: the one that has the operations].
    #[arg(long, value_name = "NAME")]
    pub(crate) object: Option<String>,
    /// The first value of each object, or of each register, as JSON [default: nil, 0, or empty].
    #[arg(long, value_name = "VALUE", value_parser = json)]
    pub(crate) initial: Option<serde_json::Value>,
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

fn json(text: &str) -> Result<serde_json::Value, serde_json::Error> {
    serde_json::from_str(text)
}
