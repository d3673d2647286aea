//! The program `bisim`, run in a folder of the test's own.

use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use bisim_test_support::output;

/// Runs `bisim` in a folder of the test's own, where it may write traces.
pub(super) fn bisim(folder: &Path, args: &str) -> Output {
    output(&mut command(folder, args))
}

pub(super) fn command(folder: &Path, args: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_bisim-under-test"));
    command.args(args.split_whitespace()).current_dir(folder).stdin(Stdio::null());
    command
}

/// Returns an empty folder.
pub(super) fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("the target folder can be written");
    folder
}
