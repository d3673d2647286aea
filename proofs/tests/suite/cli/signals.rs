//! Signals end a long run with what it knows so far.

use std::fs::read_to_string;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use bisim_test_support::Process;
use serde_json::Value;

use super::{command, exit, folder, stderr, stdout};

const SIGNALS: [(&str, u32); 3] = [("HUP", 1), ("INT", 2), ("TERM", 15)];

/// The processor time within which a process must have its handlers, or end after a signal.
const WORK: Duration = Duration::from_secs(60);

/// Returns a set of signals of a process, as bits: `SigCgt` or `SigIgn`.
fn signals(process: &Process, set: &str) -> u64 {
    let status = read_to_string(format!("/proc/{}/status", process.id())).expect("it runs");
    let mask = status.lines().find_map(|line| line.strip_prefix(set)?.strip_prefix(':'));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    mask.expect("the system tells what the process does with signals")
}

fn wait_for_handlers(process: &mut Process, handled: &[(&str, u32)]) {
    process.wait_until(WORK, |process| {
        let caught = signals(process, "SigCgt");
        handled.iter().all(|(_, number)| caught >> (number - 1) & 1 == 1)
    });
}

/// Runs a command that takes hours, and sends it a signal, twice as `timeout` does: to the process
/// and to its group. It must end by itself.
fn ended_by(signal: &str, name: &str, args: &str) -> Output {
    let mut command = command(&folder(name), args);
    let mut process = Process::spawn(command.stdout(Stdio::piped()).stderr(Stdio::piped()));
    wait_for_handlers(&mut process, &SIGNALS);
    // The Explorer works only when it is asked.
    if !args.starts_with("explore") {
        process.let_work(Duration::from_millis(500));
    }
    process.signal(signal);
    process.signal(signal);
    process.ends_within(WORK)
}

#[test]
fn each_signal_ends_a_search_with_a_partial_verdict() {
    for (signal, _) in SIGNALS {
        let args = "check two-phase-commit --set managers=15 --json";
        let output = ended_by(signal, &format!("signal-{signal}"), args);
        assert_eq!(exit(&output), 130, "{signal}");
        let report: Value = serde_json::from_slice(&output.stdout).expect("one JSON object");
        let result = &report["results"][0];
        assert_eq!(result["verdict"], "truncated");
        assert_eq!(result["complete"], false);
        assert!(result["distinct"].as_u64().expect("a count") > 0);
    }
}

#[test]
fn every_long_command_ends_with_what_it_knows() {
    let cases = "--cases 4000000000";
    for (signal, args, says) in [
        ("INT", format!("conform hash-ring {cases}"), "hash-ring sampled: truncated"),
        ("TERM", format!("conform paxos {cases}"), "paxos sampled: truncated"),
        ("HUP", format!("conform task-queue {cases}"), "task-queue sampled: truncated"),
        ("TERM", "conform channel".to_owned(), "channel interleaved: truncated"),
        ("INT", "bugs".to_owned(), "interrupted: "),
        (
            "TERM",
            "check two-phase-commit termination-detection --preset deep".to_owned(),
            "! 0 of 2 targets hold; two-phase-commit truncated, 1 not checked",
        ),
        ("HUP", "simulate raft --seeds 1000000000".to_owned(), "raft: interrupted after "),
        ("TERM", "explore counter --port 0".to_owned(), "the Explorer has ended"),
        ("TERM", String::new(), "interrupted: the results above are incomplete"),
    ] {
        let output = ended_by(signal, "long", &args);
        let said = stdout(&output) + &stderr(&output);
        assert_eq!(exit(&output), 130, "{args}: {said}");
        assert!(said.contains(says), "{args} says: {said}");
    }
}

#[test]
fn a_hang_up_that_is_ignored_stays_so() {
    let bisim = command(&folder("nohup"), "").get_program().to_owned();
    let mut shell = Command::new("sh");
    // As `nohup` does.
    let line = "trap '' HUP; exec \"$0\" check two-phase-commit --set managers=15";
    shell.args(["-c", line]).arg(bisim).current_dir(folder("nohup")).stdout(Stdio::null());
    let mut process = Process::spawn(&mut shell);
    wait_for_handlers(&mut process, &SIGNALS[1..]);
    assert_eq!(signals(&process, "SigIgn") & 1, 1, "the process would end by SIGHUP");
}
