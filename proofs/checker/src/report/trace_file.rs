//! Trace files: runs that can be replayed.
//!
//! A file is JSON, schema 2. It holds the target, the system, its parameters, the bug, the property
//! with its verdict, the initial state, the steps and the last state. Its name ends in a hash of
//! its content, so a run never overwrites a different trace, and a repeated run writes no second
//! file.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::{fmt, io};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Reason, Trace, escaped, read_text, schema_1, shortened};
use crate::{Verdict, fingerprint};

/// The contents of a trace file: a recorded run that `bisim replay` can repeat, to see whether it
/// still ends with the same verdict.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TraceFile {
    /// The version of the file format: 2, or 1 if the trace stores node states or thread events in
    /// [the old format](Self::has_old_internals).
    pub schema: u32,
    /// The command-line name of the algorithm that was checked.
    pub target: String,
    /// The system that ran: [`MODEL`](Self::MODEL), or the name of a system under test.
    pub system: String,
    /// The parameter values of the run, such as the number of nodes, by name.
    pub params: BTreeMap<String, u32>,
    /// The slug of the seeded bug that was applied in the run, if any.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub bug: Option<String>,
    /// The property or check that the verdict is about.
    pub property: String,
    /// The verdict at the time of recording.
    pub verdict: Verdict,
    /// The initial state.
    pub initial: Value,
    /// The actions, in order.
    pub steps: Vec<Value>,
    /// The last state.
    pub last: Value,
    /// For an infinite run, the actions that lead from the last state back to it; the list is empty
    /// if that state stays for ever. `None` for a finite run.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub cycle: Option<Vec<Value>>,
}

impl TraceFile {
    /// The version of the format that this code writes.
    pub const SCHEMA: u32 = 2;

    /// The value of [`system`](Self::system) in a trace of the model itself, not an implementation.
    pub const MODEL: &'static str = "model";

    /// Returns whether the trace stores node states or thread events in the old format of schema 1.
    /// A replay then runs the same schedule and must fail the same check, but cannot compare these
    /// states or events.
    pub fn has_old_internals(&self) -> bool {
        self.schema == 1
    }

    /// Reads a trace file. A file of schema 1 is migrated to the current format.
    ///
    /// # Errors
    /// If the file is unreadable or is not a trace. The one-line message names the file.
    pub fn read(path: &Path) -> Result<Self, TraceError> {
        read_text(path).and_then(|text| Self::parse(&text)).map_err(|why| {
            TraceError::Unreadable(shortened(&escaped(&format!("{}: {why}", path.display()))))
        })
    }

    fn parse(text: &str) -> Result<Self, String> {
        #[derive(Deserialize)]
        #[serde(expecting = "an object with a field `schema`")]
        struct Version {
            schema: u32,
        }
        let wrong = |why| format!("not a bisim trace: {why}");
        match serde_json::from_str::<Version>(text).map_err(wrong)?.schema {
            1 => serde_json::from_str(text).and_then(schema_1::migrate).map_err(wrong),
            Self::SCHEMA => serde_json::from_str(text).map_err(wrong),
            other => Err(format!(
                "unknown trace format {other}: this program reads 1 to {}",
                Self::SCHEMA
            )),
        }
    }

    /// Writes the trace to a file in `folder`, and returns the file's path. The name contains a
    /// hash of the content, so different traces get different files and equal traces share one. If
    /// that name is taken by anything else, such as an edited copy, the name also gets a number.
    ///
    /// # Errors
    /// If the folder cannot be created or the file cannot be written.
    pub fn write(&self, folder: &Path) -> io::Result<PathBuf> {
        let text = serde_json::to_string_pretty(self).expect("a trace has string keys only") + "\n";
        let name = match &self.bug {
            Some(slug) => slug.clone(),
            None => format!("{}-{}", self.target, self.property),
        };
        let keep = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
        let name: String = name.chars().map(keep).collect();
        let stem = format!("{name}-{:08x}", fingerprint(&text) as u32);

        let (mut path, mut number) = (folder.join(format!("{stem}.json")), 1);
        while let Ok(metadata) = path.symlink_metadata() {
            if metadata.is_file() && fs::read(&path).is_ok_and(|old| old == text.as_bytes()) {
                return Ok(path);
            }
            number += 1;
            path = folder.join(format!("{stem}-{number}.json"));
        }
        write_whole(&path, &text)?;
        Ok(path)
    }
}

/// Writes `text` to `path` atomically, by renaming a temporary file. Creates missing folders,
/// and keeps the permissions of a file that it replaces.
///
/// # Errors
/// If a folder cannot be created or the file cannot be written.
pub fn write_whole(path: &Path, text: &str) -> io::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    let (temporary, mut file) = create_temporary(path)?;
    let keep_mode =
        fs::metadata(path).map_or(Ok(()), |old| file.set_permissions(old.permissions()));
    let written = keep_mode.and_then(|()| file.write_all(text.as_bytes()));
    drop(file);
    written.and_then(|()| fs::rename(&temporary, path)).inspect_err(|_| {
        // Ignore a failed cleanup, because the original error matters more.
        let _ = fs::remove_file(&temporary);
    })
}

/// Creates a file beside `path`, under a name that no other file has.
fn create_temporary(path: &Path) -> io::Result<(PathBuf, File)> {
    let mut number = 0_u64;
    loop {
        let mut temporary = path.as_os_str().to_owned();
        temporary.push(format!(".{number}.tmp"));
        match File::create_new(&temporary) {
            Err(why) if why.kind() == ErrorKind::AlreadyExists => number += 1,
            created => return Ok((temporary.into(), created?)),
        }
    }
}

/// The reason why a trace file was not replayed to its end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TraceError {
    /// The file cannot be read, or is not a trace. `bisim replay` exits with code 1.
    Unreadable(String),
    /// The model or the implementation has changed, so that a recorded step is disabled or leads to
    /// another state. `bisim replay` exits with code 6.
    NoLongerApplies(String),
}

impl fmt::Display for TraceError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreadable(why) | Self::NoLongerApplies(why) => f.write_str(why),
        }
    }
}

impl std::error::Error for TraceError {}

/// The result of replaying a trace file.
#[derive(Clone, Debug)]
pub struct Replayed {
    /// The verdict on the trace's property at the end of the replay.
    pub verdict: Verdict,
    /// The replayed run.
    pub trace: Trace,
    /// Details that the verdict alone does not give, such as which step of the model is missing or
    /// disabled.
    pub why: Option<Reason>,
}

impl Replayed {
    /// Creates a result without further details: `why` is `None`.
    pub fn new(verdict: Verdict, trace: Trace) -> Self {
        Self { verdict, trace, why: None }
    }
}
