//! No build refers to another clone after a copy or a move. `bisim-clone` explains the danger.

use std::path::{Component, Path};

use toml::{Table, Value};

use super::packages::{manifest, members};
use super::{files, is_test, root, text};

/// The variables whose values are absolute paths in the clone.
const PATH_VARIABLES: [&str; 3] = ["CARGO_MANIFEST_DIR", "CARGO_TARGET_TMPDIR", "CARGO_BIN_EXE_"];

/// The tables of the dependencies whose new build causes a new build of the whole package.
const OF_LIBRARY: [&str; 2] = ["dependencies", "build-dependencies"];

/// Returns whether `path`, which is relative to `file`, lies outside the package of `file`.
/// `file` is relative to its package.
fn leaves_package(file: &str, path: &str) -> bool {
    let ups = Path::new(path).components().take_while(|part| *part == Component::ParentDir);
    ups.count() > file.matches('/').count()
}

/// Returns whether a line of `file` compiles in a path, or includes a file of another package.
fn refers_to_clone(file: &str, line: &str) -> bool {
    let argument = |start: &str| Some(line.split_once(start)?.1.split_once('"')?.0);
    let is_path = |name: &str| PATH_VARIABLES.iter().any(|variable| name.starts_with(variable));
    let mut included = ["path = \"", "include_str!(\""].into_iter().filter_map(argument);
    argument("env!(\"").is_some_and(is_path) || included.any(|path| leaves_package(file, path))
}

/// The folder and the manifest of a member of the workspace.
type Member = (String, Table);

/// Returns whether cargo builds a member again in a new place, because of its build script or of
/// a dependency in one of `tables`.
fn is_built_again((folder, package): &Member, tables: &[&str], all: &[Member]) -> bool {
    let script = package["package"].get("build").and_then(Value::as_str).unwrap_or("build.rs");
    let script = format!("{folder}/{script}");
    // A script outside its package is itself a stale file.
    let has_own_script = !script.contains("..") && root().join(&script).exists();
    if has_own_script && text(&script).contains("rerun-if-changed={package}/") {
        return true;
    }
    let tables = tables.iter().filter_map(|table| package.get(*table).and_then(Value::as_table));
    let names: Vec<_> = tables.flat_map(Table::keys).map(String::as_str).collect();
    let is_dependency = |(_, other): &&Member| {
        other["package"]["name"].as_str().is_some_and(|name| names.contains(&name))
    };
    all.iter().filter(is_dependency).any(|other| is_built_again(other, &OF_LIBRARY, all))
}

#[test]
fn a_package_that_refers_to_its_clone_is_built_again_in_a_copy() {
    let all: Vec<Member> = members().into_iter().map(|it| (it.clone(), manifest(&it))).collect();
    let mut stale = Vec::new();
    for member @ (folder, package) in &all {
        if is_built_again(member, &OF_LIBRARY, &all) {
            continue;
        }
        let has_fresh_tests = is_built_again(member, &["dev-dependencies"], &all);
        let has_only_tests = !package.contains_key("lib")
            && !package.contains_key("bin")
            && !root().join(folder).join("src").exists();
        for path in files(folder, ".rs") {
            let file = &path[folder.len() + 1..];
            let has_manifest = |it: &&Path| root().join(it).join("Cargo.toml").exists();
            let is_own = Path::new(&path).ancestors().find(has_manifest) == Some(Path::new(folder));
            let is_for_tests = has_only_tests || is_test(&path) || file.starts_with("examples/");
            let may_be_stale = is_own && !(is_for_tests && has_fresh_tests);
            if may_be_stale && text(&path).lines().any(|line| refers_to_clone(file, line)) {
                stale.push(path);
            }
        }
    }
    assert!(stale.is_empty(), "let the packages of these files depend on bisim-clone: {stale:#?}");
}
