//! Reads a small file for a build script, which then writes copies of it.

use std::{fs, io};

/// The files that use threads.
pub(crate) const THREADED: [&str; 3] = ["mutex", "counter", "thread_pool"];

/// The line that makes a file use the stand-ins instead of the crates with the same names.
const STAND_IN: &str = "\nuse bisim_small_harness::stand_in::{atomic_wait, std};\n";

/// Returns the source of a file in `folder`. If the file uses threads, it ends with [`STAND_IN`].
pub(crate) fn read(folder: &str, name: &str) -> io::Result<String> {
    let path = format!("{folder}/{name}.rs");
    println!("cargo::rerun-if-changed={path}");
    Ok(fs::read_to_string(path)? + if THREADED.contains(&name) { STAND_IN } else { "" })
}
