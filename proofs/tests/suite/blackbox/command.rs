//! The command `bisim-blackbox`, on children that are shell scripts.

use std::fs;
use std::process::{Command, Stdio};
use std::time::Duration;

use bisim_test_support::{Process, output};

/// A log of one server, which runs `$ON` before it replies to a proposal.
const SERVER: &str = r#"
while read -r line; do case $line in
    *'"start"'*) log=; echo '{"leads": true, "committed": []}' ;;
    *'"propose"'*) eval "$ON"; line=${line##*:}; log=$log${log:+,}${line%?}
        printf '{"committed": [%s]}\r\n' "$log" ;;
    *) echo '{}' ;;
esac; done"#;

/// Puts a command that no client sent at the start of the log.
const INVENTS: &str = "log=${log:-9999}";

fn command(options: &str, on_proposal: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_bisim-blackbox-under-test"));
    command.args(["--servers", "1", "--no-disk", "--runs", "2"]).args(options.split_whitespace());
    command.args(["--", "sh", "-c", SERVER]).env("ON", on_proposal);
    command
}

/// Asserts the exit code and some parts of the output, and returns the output.
#[track_caller]
fn ends(command: &mut Command, code: i32, parts: &[&str]) -> String {
    let output = output(command);
    let text = String::from_utf8([output.stderr, output.stdout].concat()).expect("it is UTF-8");
    assert_eq!(output.status.code(), Some(code), "{text}");
    assert!(parts.iter().all(|part| text.contains(part)), "{parts:?} are not all in: {text}");
    assert!(!text.contains('\x1b') && text.len() < 20_000, "{text}");
    text
}

#[test]
fn a_correct_child_passes_however_much_it_logs() {
    let chatter = "head -c 1000 /dev/zero >&2";
    ends(&mut command("", chatter), 0, &["no violation in 2 runs of a replicated log"]);
}

#[test]
fn a_violation_is_shrunk_and_its_printed_command_repeats_it() {
    let parts = ["server 0 gets the command c1\n", "commits c9999", "broken property: validity"];
    let text = ends(&mut command("--seed 5", INVENTS), 2, &parts);
    assert!(!text.contains("   2  "), "{text}");
    let replay = text.split_once("replay: ").unwrap().1;
    ends(Command::new("sh").args(["-c", replay]).env("ON", INVENTS), 2, &[replay]);
    ends(&mut command("--skip validity,agreement", INVENTS), 0, &["no violation"]);
}

#[test]
fn a_child_that_never_saves_is_told_so() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_bisim-blackbox-under-test"));
    command.args(["--servers", "1", "--", "sh", "-c", SERVER]);
    ends(&mut command, 2, &["server 0 restarts", "agreement", "No reply had a `disk` field"]);
}

#[test]
fn a_crash_shows_the_end_of_standard_error() {
    let crash = r"seq 1000 >&2; printf 'KeyError\033[2J' >&2; exit 7";
    let parts =
        ["crashed: server 0 exited (exit status: 7)", "\n    970\n", "1000\n    KeyError\\u{1b}"];
    assert!(!ends(&mut command("", crash), 2, &parts).contains("900"));
}

#[test]
fn a_bad_line_is_named_with_its_request() {
    for (script, part) in [
        ("echo why >&2; echo hello", "the text `hello`"),
        (r"printf '{}\n{}\n'", "a second line"),
        ("yes | tr -d '\\n'", "a line of over 16 MiB"),
        (r#"echo '{"sent": []}'; read -r _"#, "unknown field `sent`"),
        (r#"echo '{"leads": true, "commit": -1}'; read -r _"#, r#"`{"commit": -1}`: `commit`"#),
        (
            r#"echo '{"send": [[1, 0]]}'; read -r _"#,
            "a message for server 1, but the ids are 0 to 0",
        ),
        (r#"echo '{"term": 1}'; read -r _"#, "either `committed`, or `term`, `log` and `commit`"),
    ] {
        let request = r#"error: server 0 has replied to {"type":"propose","command":1} with "#;
        let text = ends(&mut command("", script), 1, &[request, part]);
        assert_eq!(text.contains("standard error:\n    why"), script.contains("why"), "{text}");
    }
}

#[test]
fn a_program_that_cannot_run_gets_one_message() {
    let program = || Command::new(env!("CARGO_BIN_EXE_bisim-blackbox-under-test"));
    ends(program().args(["--", "no-such-program"]), 69, &["cannot start no-such-program"]);
    ends(program().args(["--", "false"]), 1, &["exited (exit status: 1) before its first reply"]);
    ends(program().args(["--servers", "6", "--", "true"]), 1, &["a number from 1 to 5"]);
    ends(program().args(["true", "--runs", "2"]), 1, &["-- <PROGRAM>"]);
    ends(&mut command("--runs 0", ""), 3, &["vacuous"]);
}

/// Returns whether a process runs. One that has been killed may stay as a zombie.
fn is_running(id: &str) -> bool {
    fs::read_to_string(format!("/proc/{id}/stat")).is_ok_and(|it| !it.contains(") Z "))
}

#[test]
fn a_hang_is_reported_and_no_process_is_left() {
    let hang = "sleep 1000 & echo \"waits for $!\" >&2; wait";
    let parts = ["server 0 gets the command c1\n", "does not return", "--patience", "no-hang"];
    let text = ends(&mut command("--patience 5", hang), 2, &parts);
    let id = text.split("    waits for ").nth(1).and_then(|it| it.lines().next()).unwrap();
    let mut clock = Process::spawn(Command::new("sleep").arg("1000"));
    clock.wait_until(Duration::MAX / 2, |_| !is_running(id));
}

#[test]
fn a_signal_ends_the_children_too() {
    for (signal, code) in [("INT", Some(130)), ("KILL", None)] {
        let file = format!("{}/blackbox-{signal}", env!("CARGO_TARGET_TMPDIR"));
        _ = fs::remove_file(&file);
        let mut command = command("--skip no-hang", "echo $$ >\"$FILE\"; exec sleep 1000");
        let mut process = Process::spawn(command.env("FILE", &file).stdout(Stdio::piped()));
        let id = || fs::read_to_string(&file).unwrap_or_default();
        process.wait_until(Duration::from_secs(60), |_| id().ends_with('\n'));
        process.signal(signal);
        process.wait_until(Duration::from_secs(60), |_| !is_running(id().trim()));
        let output = process.ends_within(Duration::from_secs(60));
        assert_eq!(output.status.code(), code);
        assert_eq!(output.stdout.starts_with(b"interrupted: no violation in 0"), code.is_some());
    }
}
