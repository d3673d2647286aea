//! Reads the files of the repository, for the tests of its tidiness.

use std::fs;
use std::path::{Path, PathBuf};

// Cargo would call this dependency unused, but it causes a new build in a copied clone.
use bisim_clone as _;
use walkdir::{DirEntry, WalkDir};

/// Returns the root of the repository.
pub fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .nth(3)
        .expect("it is proofs/tests/tidy")
        .to_owned()
}

/// Returns the files below `folder` whose names end with `ending`, as paths from the root.
pub fn files(folder: &str, ending: &str) -> Vec<String> {
    let entries = WalkDir::new(root().join(folder)).min_depth(1).into_iter();
    let mut found = Vec::new();
    for entry in entries.filter_entry(|entry| !is_ignored_folder(entry)) {
        let entry = entry.expect("the folder can be read");
        let path = entry.path().strip_prefix(root()).expect("it is below the root");
        let path = path.to_str().expect("paths are UTF-8");
        if entry.file_type().is_file() && path.ends_with(ending) {
            found.push(path.replace('\\', "/"));
        }
    }
    found.sort();
    assert!(!found.is_empty(), "there are {ending} files in {folder}");
    found
}

/// Returns whether the entry is a hidden folder, or one that a build or a run has written.
fn is_ignored_folder(entry: &DirEntry) -> bool {
    let name = entry.file_name().to_string_lossy();
    entry.file_type().is_dir() && (name == "target" || name == "out" || name.starts_with('.'))
}

/// Returns the content of a file, given its path from the root.
pub fn text(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|why| panic!("{path}: {why}"))
}
