//! The modules of the harness import each other in one direction only.

use std::collections::BTreeSet;

use super::{files, text};

/// The modules of `bisim-conformance`. Each may import only those before it.
const CONFORMANCE: &str = "progress panics annotations cases rng evidence scheduler stand_ins \
    refinement sequences threads cluster sampling simulator service simulation target nodes \
    recovery testing one_step";

/// The modules of `bisim-proofs`, likewise. A family stands at the position of `FAMILY`.
const PROOFS: &str = "evidence exclusion cluster simulation script real_threads ties \
    store_clients sentences words consensus entry FAMILY catalogue targets theorems cli";

/// The modules of `bisim-history`, likewise. `lib` stands for the types that its root re-exports.
const HISTORY: &str = "budget error record value datum specification object options \
    reading interpreting searching reporting lib";

/// Returns the first module of a path to a file or an item. A module of `shared` counts by itself.
fn first_module(path: &str) -> &str {
    let mut names = path.split(|c: char| !c.is_alphanumeric() && c != '_');
    names.find(|name| !["", "shared"].contains(name)).unwrap_or_default()
}

/// Returns the modules that a source names after `crate::`, outside of comments.
fn imports(source: &str) -> BTreeSet<&str> {
    let code = source.lines().filter(|line| !line.trim_start().starts_with("//"));
    let paths = code.flat_map(|line| line.split("crate::").skip(1));
    paths.map(first_module).collect()
}

/// Checks the files of `folder` against an order of modules. `layer` returns a module's name in it.
fn imports_follow(folder: &str, order: &str, layer: impl Fn(&str) -> &str) {
    let position = |module: &str| order.split_whitespace().position(|name| name == layer(module));
    for path in files(folder, ".rs") {
        let module = first_module(&path[folder.len()..]);
        if ["lib", "main", "mod"].contains(&module) {
            continue;
        }
        let own = position(module).unwrap_or_else(|| panic!("add {module} to {}", file!()));
        for used in imports(&text(&path)) {
            // A name without a position is a re-export of another crate.
            let is_above = position(used).is_some_and(|other| other > own);
            assert!(!is_above, "{path} imports {used}, which comes later in: {order}");
        }
    }
}

#[test]
fn the_conformance_checks_import_in_one_direction() {
    imports_follow("proofs/conformance/src", CONFORMANCE, |module| module);
}

#[test]
fn the_targets_and_their_harness_import_in_one_direction() {
    let targets = bisim_proofs::targets::targets();
    imports_follow("proofs/src", PROOFS, |module| {
        if targets.iter().any(|target| target.folder == module) { "FAMILY" } else { module }
    });
    assert!(!text("proofs/src/cli/overview.rs").contains("screen::"), "`screen` imports it");
}

#[test]
fn the_phases_of_the_history_checker_import_in_one_direction() {
    imports_follow("proofs/history/src", HISTORY, |name| {
        if name.starts_with(char::is_uppercase) { "lib" } else { name }
    });
}

#[test]
fn the_schedulers_import_in_one_direction() {
    let order = ["task", "testing", "deque", "lease_queue", "task_queue", "timers", "executor"];
    let position = |path: &str| {
        let module = path.split(|c: char| !c.is_alphanumeric() && c != '_').next();
        order.iter().position(|name| Some(*name) == module)
    };
    let folder = "impls/src/scheduler";
    for path in files(folder, ".rs") {
        let Some(own) = position(&path[folder.len() + 1..]) else { continue };
        for used in text(&path).split("use crate::scheduler::").skip(1).filter_map(position) {
            assert!(used <= own, "{path} imports {}, which comes later in {order:?}", order[used]);
        }
    }
}
