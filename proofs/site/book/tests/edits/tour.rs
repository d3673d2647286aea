//! `cargo tour` passes as README shows, and fails on a wrong line in each file and in each model.
//!
//! Each build of the copy has one edit for each algorithm, and the algorithms then run singly.

mod copy;
#[allow(dead_code, unreachable_pub)]
#[path = "../../../../small/src/edits/mod.rs"]
mod edits;

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use bisim_test_support::{Process, output};
use edits::FILES;

/// A seeded edit for each of the `FILES`.
const SLUGS: [&str; 6] = [
    "wakes-nobody",
    "lost-update",
    "newest-first",
    "breaks-promise",
    "no-log-check",
    "does-not-wrap-around",
];

/// For each of the `FILES`: a source of its model, a guard, and a wrong guard.
const GUARDS: [(&str, &str, &str); 6] = [
    ("lock/mutex.rs", "if state.word != Word::Unlocked {", "if state.word == Word::Contended {"),
    ("counter/shared.rs", "if reply != due {", "if reply != due || due.is_err() {"),
    ("scheduler/task_queue.rs", "!state.closed || !state.queue.is_empty()", "!state.closed"),
    ("paxos/paxos.rs", "if state.acceptor(acc).max_bal > Some(bal) {", "if false {"),
    (
        "raft/election.rs",
        "votes_granted.is_majority_of(servers)",
        "votes_granted.is_majority_of(1)",
    ),
    ("hash_ring/mod.rs", "point.slot >= slot)", "point.slot > slot)"),
];

#[test]
fn the_tour_fails_exactly_if_a_line_is_wrong() {
    let here = env::current_dir().expect("there is a current folder");
    let root = here.ancestors().find(|it| it.join("proofs/tour").is_dir()).expect("it is a clone");
    let folder = root.join("target/tmp/tour");
    let read = |path: &str| fs::read_to_string(root.join(path)).expect("the file exists");

    build(root, &folder, &BTreeMap::new());
    let (text, readme) = (tour(&folder, &[], 0), read("README.md"));
    let shown = readme.split("```console\n").nth(1).expect("README shows the output");
    for line in shown.lines().take_while(|line| *line != "```") {
        assert!(text.contains(line), "README has {line:?}, unlike:\n{text}");
    }

    let wrong_code = FILES.iter().zip(SLUGS).map(|(file, slug)| {
        let path = format!("impls/small/src/{}.rs", file.name);
        let edited = file.edit(slug).expect("the edit exists").apply(&read(&path));
        (path, edited.expect("the edit applies"))
    });
    let wrong_models = GUARDS.map(|(path, from, to)| {
        let path = format!("models/src/{path}");
        let source = read(&path);
        assert_eq!(source.matches(from).count(), 1, "{path} must have `{from}` once");
        (path, source.replace(from, to))
    });
    for (edited, check) in [(wrong_code.collect(), "code"), (wrong_models.into(), "model")] {
        build(root, &folder, &edited);
        for file in FILES {
            let text = tour(&folder, &[file.name], 2);
            println!("{text}");
            assert!(text.contains(&format!("{check:<7}FAILED")) && text.contains("counterexample"));
        }
    }
}

/// Builds the tour in `folder`, which becomes a copy of `root` with the `edited` files.
fn build(root: &Path, folder: &Path, edited: &BTreeMap<String, String>) {
    copy::update(root, folder, edited);
    let mut cargo = Command::new("cargo");
    cargo.args(["tour", "--help"]).current_dir(folder);
    cargo.env("CARGO_TARGET_DIR", folder.join("target")).env_remove("CARGO_BUILD_BUILD_DIR");
    let status = Process::spawn(&mut cargo).wait().expect("it is a child");
    assert!(status.success(), "an edit does not compile: see the errors above");
}

/// Runs the tour of the copy, checks its exit code, and returns its output.
fn tour(folder: &Path, arguments: &[&str], exit_code: i32) -> String {
    let result = output(Command::new(folder.join("target/release/tour")).args(arguments));
    let text = String::from_utf8_lossy(&[result.stdout, result.stderr].concat()).into_owned();
    assert_eq!(result.status.code(), Some(exit_code), "{text}");
    text
}
