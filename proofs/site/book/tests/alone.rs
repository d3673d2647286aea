//! Each small file, copied alone into an empty crate, compiles offline, and its example runs.

#![expect(clippy::unwrap_used, reason = "a test may panic")]

use std::fs;
use std::path::Path;
use std::process::Command;

use bisim_test_support::output;

/// Runs a file as the `main.rs` of a new crate, and returns what it prints.
fn run_alone(name: &str, dependencies: &str) -> String {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let source = fs::read_to_string(root.join(format!("impls/small/{name}.rs"))).unwrap();
    for word in ["cfg(", "cfg!", "cfg_attr", "bisim_", "loom", "proptest"] {
        assert!(!source.contains(word), "{name}.rs must stand alone, but it contains `{word}`");
    }

    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("alone-{name}"));
    fs::create_dir_all(folder.join("src")).unwrap();
    fs::write(folder.join("src/main.rs"), source).unwrap();
    let package = "[package]\nname = \"copy\"\nedition = \"2024\"\n[workspace]\n[dependencies]\n";
    fs::write(folder.join("Cargo.toml"), format!("{package}{dependencies}")).unwrap();
    // The lock file selects the versions that this workspace has already downloaded.
    fs::copy(root.join("Cargo.lock"), folder.join("Cargo.lock")).unwrap();

    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["run", "--offline", "--quiet", "--target-dir", "target"]).current_dir(&folder);
    let result = output(&mut cargo);
    let errors = String::from_utf8_lossy(&result.stderr);
    assert!(result.status.success(), "{name}.rs fails alone:\n{errors}");
    assert!(!errors.contains("--> src/main.rs"), "{name}.rs has warnings alone:\n{errors}");
    String::from_utf8(result.stdout).unwrap()
}

#[test]
fn the_mutex_runs_alone() {
    assert_eq!(run_alone("mutex", "atomic-wait = \"1\""), "the total is 4\n");
}

#[test]
fn the_counter_runs_alone() {
    assert_eq!(run_alone("counter", "").matches("gets seat").count(), 3);
}

#[test]
fn the_channel_runs_alone() {
    assert_eq!(run_alone("channel", ""), "received 1\nreceived 2\nreceived 3\n");
}

#[test]
fn the_thread_pool_runs_alone() {
    assert_eq!(run_alone("thread_pool", "").matches("squared").count(), 3);
}

#[test]
fn paxos_runs_alone() {
    assert_eq!(run_alone("paxos", "").matches("learns Some(\"red\")").count(), 2);
}

#[test]
fn raft_runs_alone() {
    assert!(run_alone("raft", "").starts_with("all servers have committed"));
}

#[test]
fn raft_with_changes_of_members_runs_alone() {
    assert!(run_alone("raft_membership", "").ends_with("Voters({0, 1}), Voters({1}), Blank]\n"));
}

#[test]
fn the_hash_ring_runs_alone() {
    assert!(run_alone("hash_ring", "").starts_with("user:42 is on Some(\"cache-1\")"));
}

#[test]
fn the_lease_lock_runs_alone() {
    let ending = "Anna's write is refused\nBert's write is accepted\n";
    assert!(run_alone("lease_lock", "").ends_with(ending));
}

#[test]
fn the_lease_queue_runs_alone() {
    let ending = "Anna's completion is refused\nBert's completion is accepted\n";
    assert!(run_alone("lease_queue", "").ends_with(ending));
}
