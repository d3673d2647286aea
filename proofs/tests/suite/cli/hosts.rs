//! Several processes check one model together.

use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use std::process::{Output, Stdio};
use std::time::Duration;

use bisim_proofs::cli::Exit;
use bisim_test_support::Process;
use serde_json::Value;

use super::{bisim, command, exit, folder, stderr, stdout};

/// Writes a file with the addresses of so many processes.
fn hosts(folder: &Path, processes: usize) {
    // The system gives out other ports before it gives out these again.
    let listen = |_| TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("there are free ports");
    let listeners: Vec<_> = (0..processes).map(listen).collect();
    let address = |listener: &TcpListener| listener.local_addr().expect("it listens").to_string();
    let addresses: Vec<_> = listeners.iter().map(address).collect();
    fs::write(folder.join("hosts.txt"), addresses.join("\n")).expect("written");
}

fn start(folder: &Path, args: &str, process: usize) -> Process {
    let args = format!("check {args} --hosts hosts.txt --process {process}");
    let mut command = command(folder, &args);
    let command = command.stdout(Stdio::piped()).stderr(Stdio::piped());
    Process::spawn(command)
}

/// Starts a search of hours on `N` processes, and waits until it is under way. Processes that
/// only wait for each other use little processor time.
fn long_search<const N: usize>(name: &str) -> [Process; N] {
    let folder = folder(name);
    hosts(&folder, N);
    let args = "two-phase-commit --set managers=15 --safety --workers 1";
    let mut all = std::array::from_fn(|process| start(&folder, args, process));
    all.iter_mut().for_each(|process| process.let_work(Duration::from_millis(1_500)));
    all
}

/// Waits until a process ends by itself: after half a minute of work at most.
fn end(child: Process) -> Output {
    child.ends_within(Duration::from_secs(35))
}

/// The findings that do not depend on the number of processes.
fn findings(output: &Output) -> Vec<Value> {
    let all: Value = serde_json::from_str(&stdout(output)).expect("it prints JSON");
    let result = &all["results"][0];
    let names = ["distinct", "generated", "depth", "verdict", "cut", "actions"];
    let properties = result["properties"].as_array().expect("a model has properties").iter();
    let properties = properties.map(|property| {
        Value::from(vec![
            property["name"].clone(),
            property["verdict"].clone(),
            property["steps"].clone(),
        ])
    });
    names.iter().map(|name| result[*name].clone()).chain(properties).collect()
}

#[test]
fn several_processes_find_what_one_finds() {
    compare(
        "hosts",
        &[
            "raft --preset quick --bug raft/longest-log",
            "paxos --preset quick",
            "two-phase-commit --preset quick",
            "two-phase-commit --bug classics/commit-before-all-prepared",
        ],
    );
}

#[test]
#[ignore = "half a minute"]
fn long_several_processes_find_what_one_finds_in_larger_models() {
    let models = ["raft --preset quick", "paxos --bug paxos/adopts-any-value", "two-phase-commit"];
    compare("hosts-larger", &models);
}

/// Checks each model with one, two and four processes, and expects the same findings.
fn compare(name: &str, models: &[&str]) {
    let folder = folder(name);
    for model in models {
        let args = |workers| format!("{model} --safety --workers {workers} --json");
        let alone = bisim(&folder, &format!("check {}", args(1)));
        for (processes, args) in [(2, args(3)), (4, args(1))] {
            hosts(&folder, processes);
            let all: Vec<_> = (0..processes).map(|i| start(&folder, &args, i)).collect();
            let all: Vec<_> = all.into_iter().map(end).collect();
            assert_eq!(findings(&all[0]), findings(&alone), "{args}: {}", stderr(&all[0]));
            assert_eq!(exit(&all[0]), exit(&alone), "{args}");
            for other in &all[1..] {
                let said = stdout(other);
                assert!(said.ends_with("process 0 has the verdict\n"), "{}", stderr(other));
            }
        }
    }
}

#[test]
fn a_process_that_is_killed_ends_the_search() {
    kill_one("hosts-killed", |_| {});
}

/// The system resets the connections of a process that dies with unread input.
#[test]
fn so_does_a_process_that_is_killed_with_unread_input() {
    kill_one("hosts-reset", |process| {
        process.signal("STOP");
        // Process 0 sends two signs of life a second.
        std::thread::sleep(Duration::from_secs(2));
    });
}

/// Kills the second of three processes, and expects the others to name it and end.
fn kill_one(name: &str, before: fn(&Process)) {
    let [first, mut killed, last] = long_search(name);
    before(&killed);
    killed.kill().expect("it runs");
    killed.wait().expect("it is a child");
    for other in [first, last].map(end) {
        let said = stderr(&other);
        // On a slow machine, lines of progress come first.
        let said = said.lines().filter(|line| !line.contains("distinct states"));
        let said = said.collect::<Vec<_>>().join("\n");
        assert!(said.starts_with("error: process 1 (127.0.0.1:"), "{said}");
        assert!(said.contains("has ended before the search was over") && said.lines().count() == 1);
        assert_eq!(exit(&other), Exit::Lost as i32);
    }
}

#[test]
fn a_signal_to_another_process_interrupts_the_first() {
    let all = long_search("hosts-signal");
    all[1].signal("TERM");
    assert_eq!(all.map(|process| exit(&end(process))), [Exit::Interrupted as i32; 2]);
}

#[test]
fn processes_that_check_something_else_are_refused() {
    let folder = folder("hosts-refused");
    hosts(&folder, 2);
    let all = [start(&folder, "paxos", 0), start(&folder, "paxos --set max_ballot=1", 1)];
    for said in all.map(|process| stderr(&end(process))) {
        assert!(said.contains("max_ballot=1") && said.lines().count() == 1, "{said}");
    }
}

#[test]
fn a_missing_process_ends_the_search() {
    let folder = folder("hosts-missing");
    hosts(&folder, 2);
    let said = stderr(&end(start(&folder, "paxos", 0)));
    assert!(said.contains("not connected after 25 seconds") && said.lines().count() == 1, "{said}");
}
