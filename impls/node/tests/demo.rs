//! The demo, and the lines that it prints.

use std::fs;
use std::process::Command;

use crate::cluster::{Process, kv, soon};

async fn follow(algorithm: &str, signal: &str) {
    let folder = tempfile::Builder::new().prefix("it's a ").tempdir().unwrap();
    let demo = Process::start(kv().args(["demo", algorithm]).env("TMPDIR", folder.path()));
    demo.prints("Ctrl-C").await;
    let mut answers = String::new();
    for line in demo.output().lines().filter(|line| line.starts_with("  ")) {
        answers += &Process::start(Command::new("sh").args(["-c", line])).exits(0).await;
    }
    let status = format!("{algorithm}, configuration 2");
    for words in ["ok\nhello\n5\nkilled member", "\n6\n", "member 4 has replaced", &status] {
        assert!(answers.contains(words) && answers.ends_with("\nhello\n"), "{answers}");
    }
    let all = demo.output() + &answers;
    let ids = Vec::from_iter(all.split("(process ").skip(1).flat_map(|it| it.split(')').next()));
    let runs = |id: &&&str| fs::read_link(format!("/proc/{id}/exe")).is_ok();
    assert_eq!(ids.iter().filter(runs).count(), 3);
    demo.signal(signal);
    assert!(soon(async || ids.iter().filter(runs).count() == 0).await);
    if signal != "KILL" {
        demo.exits(0).await;
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 0);
    }
}

#[tokio::test]
async fn the_printed_lines_work_and_no_member_outlives_the_demo() {
    tokio::join!(follow("raft", "INT"), follow("zab", "TERM"), follow("multi-paxos", "KILL"));
}
