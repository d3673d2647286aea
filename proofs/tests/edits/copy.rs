//! The copy of the repository that holds the edits. The clone itself is never changed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

/// The folder of the copy that keeps the output of each test.
pub(crate) const LOGS: &str = "logs";

/// Makes `copy` equal to `root`, except for the `edited` files. A file that is already right keeps
/// its time, so cargo builds only what has changed since the last run.
pub(crate) fn update(root: &Path, copy: &Path, edited: &BTreeMap<String, String>) {
    fs::create_dir_all(copy.join(LOGS)).expect("the folder `target` can be written");
    let wanted = paths(root, Path::new(""));
    for stale in paths(copy, Path::new("")).difference(&wanted) {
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

/// Returns the files and links below a folder, from `root`, without the results of builds and runs.
fn paths(root: &Path, folder: &Path) -> BTreeSet<PathBuf> {
    let mut found = BTreeSet::new();
    for entry in fs::read_dir(root.join(folder)).expect("the folder can be read").flatten() {
        let path = folder.join(entry.file_name());
        if path.ends_with("target") || path.ends_with(".git") || path == Path::new(LOGS) {
            continue;
        }
        match entry.file_type().expect("it has a type").is_dir() {
            true => found.extend(paths(root, &path)),
            false => found.extend([path]),
        }
    }
    found
}
