//! The rules for sources, manifests and pages that can be checked by reading the files.

mod commands;
mod copies;
mod figures;
mod links;
mod packages;
mod pairs;
mod sans_io;

use bisim_tidy::{files, root, text};

/// The longest line, in characters.
const LINE: usize = 100;
/// The folders and files of shared memory, where code may be unsafe.
const SHARED_MEMORY: [&str; 4] =
    ["impls/src/lock/", "impls/src/scheduler/", "impls/src/sync/", "impls/small/mutex.rs"];

fn sources() -> Vec<String> {
    ["models", "impls", "proofs", "benches"]
        .iter()
        .flat_map(|crate_| files(crate_, ".rs"))
        .collect()
}

/// Returns whether a file is an integration test. The other folders of `proofs/tests` are
/// packages like any other, which may have a folder `tests` of their own.
fn is_test(path: &str) -> bool {
    let in_package = path.strip_prefix("proofs/tests/").unwrap_or(path);
    let is_in_folder_of_tests = in_package.starts_with("suite/")
        || in_package.starts_with("edits/")
        || in_package.contains("/tests/");
    let is_of_pair = path.starts_with("proofs/small/") && !path.starts_with("proofs/small/tour/");
    is_in_folder_of_tests || is_of_pair
}

#[test]
fn lines_are_short() {
    for path in sources() {
        let text = text(&path);
        for (number, line) in text.lines().enumerate() {
            assert!(line.chars().count() <= LINE, "{path}:{}: over {LINE} columns", number + 1);
        }
    }
}

#[test]
fn every_module_says_what_it_is() {
    for path in sources() {
        let text = text(&path);
        let first = text.lines().next().unwrap_or_default();
        // `include!` accepts no inner doc comment.
        let comment = if path == "impls/src/shared_memory.rs" { "// " } else { "//!" };
        assert!(first.starts_with(comment) || first.starts_with("#![doc"), "{path}: no header");
    }
}

fn models() -> Vec<String> {
    [files("models/src", ".rs"), files("models/small", ".rs")].concat()
}

#[test]
fn models_and_implementations_do_not_see_each_other() {
    for path in models() {
        let text = text(&path);
        let words = ["bisim::", "bisim_proofs", "bisim_small", "#[path"];
        assert!(!words.iter().any(|word| text.contains(word)), "{path}");
    }
    for path in [files("impls/src", ".rs"), files("impls/small", ".rs")].concat() {
        let text = text(&path);
        let words = ["bisim_models", "bisim_small_models", "bisim_proofs", "stateright"];
        assert!(!words.iter().any(|word| text.contains(word)), "{path}");
    }
    assert!(!text("models/Cargo.toml").contains("\nbisim"));
    assert!(!text("models/small/Cargo.toml").contains("\nbisim"));
    // That crate is empty, and only the library's tests depend on it.
    assert!(!text("impls/Cargo.toml").replace("bisim-clone.", "").contains("\nbisim-"));
}

#[test]
fn states_hold_no_hash_sets() {
    for path in models() {
        let text = text(&path);
        for line in text.lines().filter(|line| !line.trim_start().starts_with("//")) {
            assert!(!line.contains("HashMap") && !line.contains("HashSet"), "{path}: {line}");
        }
    }
}

#[test]
fn unsafe_code_is_where_shared_memory_is() {
    for path in sources() {
        let text = text(&path);
        let code = text.lines().filter(|line| !line.trim_start().starts_with("//"));
        let found = code
            .filter(|line| ["unsafe ", "unsafe{", "unsafe("].iter().any(|it| line.contains(it)));
        // An allocator that counts is an unsafe trait's affair, and no part of what is shipped.
        let counts = path == "benches/allocations.rs";
        // A WebAssembly export needs the attribute `no_mangle`.
        let exports = path == "proofs/site/play/src/exports.rs";
        let shared = SHARED_MEMORY.iter().any(|folder| path.starts_with(folder));
        let allowed = shared || is_test(&path) || counts || exports;
        assert!(allowed || found.count() == 0, "{path}: unsafe code outside {SHARED_MEMORY:?}");
    }
    for crate_ in ["models", "proofs"] {
        assert!(text(&format!("{crate_}/src/lib.rs")).contains("#![forbid(unsafe_code)]"));
    }
}

#[test]
fn a_script_runs_every_ignored_test() {
    for path in sources() {
        let text = text(&path);
        let mut lines = text.lines();
        while lines.any(|line| line.trim_start().starts_with("#[ignore")) {
            let name = lines.find_map(|line| line.split("fn ").nth(1)).unwrap_or_default();
            let runs = ["long_", "deep_"].iter().any(|start| name.starts_with(start));
            assert!(runs, "{path}: name {name} long_* for .ci/run, or deep_* for .ci/deep");
        }
    }
}

#[test]
fn every_unit_test_of_the_targets_is_compiled() {
    let units = text("proofs/tests/suite/units.rs");
    for path in files("proofs/src", ".rs").iter().filter(|path| text(path).contains("#[test]")) {
        let attribute = format!("#[path = \"{}\"]", path.replacen("proofs", "../..", 1));
        assert!(units.contains(&attribute), "add {path} to proofs/tests/suite/units.rs");
    }
}

/// `Process` and `output` of `bisim-test-support` end a child with its test.
#[test]
fn no_test_starts_a_process_that_could_outlive_it() {
    for path in sources().iter().filter(|path| is_test(path)) {
        let text = text(path);
        let calls = ["spawn", "output", "status"].map(|method| format!(".{method}()"));
        let lines = text.lines().filter(|line| calls.iter().any(|call| line.contains(call)));
        // The node's tests have methods of these names.
        let is_own = |line: &&str| path.starts_with("impls/node/") && !line.contains("ommand");
        let found = lines.filter(|_| text.contains("process::")).find(|line| !is_own(line));
        assert_eq!(found, None, "{path}: start the program with bisim_test_support");
    }
}

#[test]
fn every_dependency_has_its_reason() {
    for folder in packages::members().into_iter().chain([".".to_owned()]) {
        let path = format!("{folder}/Cargo.toml");
        let manifest = text(&path);
        for table in manifest.split("dependencies]").skip(1) {
            let lines: Vec<_> = table.split("\n[").next().expect("it ends").lines().collect();
            for pair in lines.windows(2) {
                let (above, line) = (pair[0], pair[1]);
                let is_declared_here = !line.contains("path = ") && !line.contains("workspace = ");
                let needs_reason = line.contains(" = ") && is_declared_here;
                let has_reason = line.contains(" # ") || above.starts_with("# ");
                assert!(
                    !needs_reason || has_reason,
                    "{path}: add a reason as a comment to `{line}`"
                );
            }
        }
    }
}
