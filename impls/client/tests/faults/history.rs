//! The history of all clients.

use std::fs::read_to_string;
use std::path::Path;

use bisim_client::Error;
use bisim_history::Recorder;
use serde_json::Value;

/// Records the operations of one sequential process in the shared history.
pub(super) struct History(Recorder);

impl History {
    pub(super) fn open(path: &Path, process: usize) -> Self {
        Self(Recorder::open(path, process as u64).unwrap())
    }

    pub(super) fn begin(&mut self, key: &str, name: &str, argument: Value) {
        self.0.begin(key, name, argument).unwrap();
    }

    pub(super) fn end<T>(&mut self, result: &Result<T, Error>, value: impl FnOnce(&T) -> Value) {
        let written = match result {
            Ok(result) => self.0.ok(&value(result)),
            Err(Error::Busy) => self.0.fail(),
            Err(_) => self.0.unknown(),
        };
        written.unwrap();
    }

    /// Records that the current operation certainly had no effect.
    pub(super) fn fail(&mut self) {
        self.0.fail().unwrap();
    }
}

pub(super) fn read(path: &Path) -> Vec<Value> {
    let lines = read_to_string(path).unwrap();
    lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Returns the process that has just acquired the lock, if the history's latest lock event is a
/// successful `acquire`. Ignores events with an unknown outcome.
pub(super) fn holder(path: &Path) -> Option<usize> {
    let lines = read_to_string(path).unwrap();
    // Skip a line that does not parse: a client may still be writing the last one.
    let event = lines.lines().rev().find_map(|line| {
        let event = line.contains(r#""key":"lock""#).then(|| serde_json::from_str(line).ok())??;
        Some(event).filter(|event: &Value| event["type"] != "info")
    })?;
    let holds = event["f"] == "acquire" && event["type"] == "ok";
    usize::try_from(event["process"].as_u64()?).ok().filter(|_| holds)
}
