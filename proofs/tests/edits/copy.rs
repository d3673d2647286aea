//! The copy of the repository that holds the edits. The clone itself is never changed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use walkdir::WalkDir;

/// The folder of the copy that keeps the output of each test.
pub(crate) const LOGS: &str = "logs";

/// Makes `copy` equal to `root`, except for the `edited` files. A file that is already right keeps
/// its time, so cargo builds only what has changed since the last run.
pub(crate) fn update(root: &Path, copy: &Path, edited: &BTreeMap<String, String>) {
    fs::create_dir_all(copy.join(LOGS)).expect("the folder `target` can be written");
    let wanted = paths(root);
    for stale in paths(copy).difference(&wanted) {
        fs::remove_file(copy.join(stale)).expect("the copy can be changed");
    }
    for path in &wanted {
        let (from, to) = (root.join(path), copy.join(path));
        fs::create_dir_all(to.parent().expect("it is in the copy")).expect("it can be created");
        if let Ok(destination) = fs::read_link(&from) {
            if !to.is_symlink() {
                symlink(destination, &to).expect("the link can be created");
            }
            continue;
        }
        let bytes = match edited.get(&*path.to_string_lossy()) {
            Some(text) => text.clone().into_bytes(),
            None => fs::read(&from).expect("the file can be read"),
        };
        if !fs::read(&to).is_ok_and(|old| old == bytes) {
            fs::write(&to, bytes).expect("the copy can be written");
        }
    }
}

/// Returns the files and links below `root`, relative to it, without the results of builds and
/// runs.
fn paths(root: &Path) -> BTreeSet<PathBuf> {
    let logs = root.join(LOGS);
    let is_ignored =
        |path: &Path| path.ends_with("target") || path.ends_with(".git") || path == logs;
    let entries = WalkDir::new(root).min_depth(1).into_iter();
    entries
        .filter_entry(|entry| !is_ignored(entry.path()))
        .map(|entry| entry.expect("the folder can be read"))
        .filter(|entry| !entry.file_type().is_dir())
        .map(|entry| entry.path().strip_prefix(root).expect("it is below the root").to_owned())
        .collect()
}
