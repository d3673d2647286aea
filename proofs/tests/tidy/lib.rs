//! Reads the files of the repository, for the tests of its tidiness.

use std::fs;
use std::path::{Path, PathBuf};

// Cargo would call this dependency unused, but it causes a new build in a copied clone.
use bisim_clone as _;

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
    let mut found = Vec::new();
    let mut folders = vec![root().join(folder)];
    while let Some(folder) = folders.pop() {
        for item in fs::read_dir(&folder).expect("the folder can be read") {
            let path = item.expect("the item can be read").path();
            let name = path.file_name().and_then(|name| name.to_str()).expect("names are UTF-8");
            if path.is_symlink() {
                continue;
            }
            if path.is_dir() && name != "target" && !name.starts_with('.') && name != "out" {
                folders.push(path);
            } else if name.ends_with(ending) {
                let path = path.strip_prefix(root()).expect("it is below the root");
                found.push(path.to_str().expect("paths are UTF-8").replace('\\', "/"));
            }
        }
    }
    found.sort();
    assert!(!found.is_empty(), "there are {ending} files in {folder}");
    found
}

/// Returns the content of a file, given its path from the root.
pub fn text(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|why| panic!("{path}: {why}"))
}
