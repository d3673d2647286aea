//! Pages to look at, opened in a browser.

#[path = "cli/run.rs"]
mod run;

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use bisim_test_support::{CHROMIUM, Test, output};

use run::{bisim, folder};

fn main() -> ExitCode {
    bisim_test_support::run([
        Test { name: "each_command_writes_a_page", needs: &[], run: each_command_writes_a_page },
        Test {
            name: "each_command_draws_what_it_has_seen",
            needs: &[CHROMIUM],
            run: each_command_draws_what_it_has_seen,
        },
        Test {
            name: "arrow_keys_go_through_the_steps",
            needs: &[CHROMIUM],
            run: arrow_keys_go_through_the_steps,
        },
        Test {
            name: "a_long_lesson_leaves_room_for_the_diagram",
            needs: &[CHROMIUM],
            run: a_long_lesson_leaves_room_for_the_diagram,
        },
    ])
}

/// The page as a browser shows it at a run and a step.
fn shown(page: &Path, at: &str) -> String {
    let folder = page.parent().expect("a page is in a folder");
    let mut chromium = Command::new("chromium");
    chromium.args(["--headless", "--no-sandbox", "--disable-gpu", "--dump-dom", "--no-first-run"]);
    chromium.args([
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--window-size=1366,650",
    ]);
    // The user may have no home folder, or a browser that is open.
    chromium.env("HOME", folder).arg(format!("--user-data-dir={}/profile", folder.display()));
    let output = output(chromium.arg(format!("file://{}#{at}", page.display())));
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    // The data of the page say nothing about what it shows.
    let (before, after) = text.split_once("<script type=").expect("the page has data");
    let (_, after) = after.split_once("</script>").expect("the data end");
    // A label, such as "Violated:", is bold.
    format!("{before}{after}").replace("</b>", "")
}

/// Lets each command write its page. `look` gets the page, a run and a step in it, and a text that
/// a browser must show there.
fn write_pages(folder: PathBuf, look: impl Fn(&Path, &str, &str)) {
    let history = r#"{"process": 0, "type": "invoke", "f": "write", "value": 1}
{"process": 0, "type": "ok", "f": "write", "value": 1}
{"process": 1, "type": "invoke", "f": "read"}
{"process": 1, "type": "ok", "f": "read", "value": 2}
"#;
    std::fs::write(folder.join("history.jsonl"), history).expect("written");
    for (args, ends, at, says) in [
        ("check mutex --bug lock/late-sleeper", 2, "1.6", "Violated: no lost wake-up"),
        ("check mutex --preset quick", 0, "1.0", "The initial state"),
        ("bugs raft/commits-old-term", 0, "1.10", "Violated: LeaderCompleteness"),
        ("bugs lock/clock-jump", 0, "1.0", "No run: this bug has no mutant"),
        ("bugs raft/never-forgets-leader", 0, "1.0", "the run has no step, because none would"),
        ("simulate raft --seeds 1 --nodes 3", 0, "1.60", "60 of 60"),
        ("simulate zab-service --seed 1", 0, "1", "s: configuration 2: n"),
        ("simulate multi-paxos --seed 1", 0, "1", "s: leader in term "),
        ("check zab --preset quick", 0, "1.99", "<title>index 1, term 1"),
        ("conform zab --cases 10", 0, "1.0", "zab sampled"),
        ("history history.jsonl", 2, "1.1", "read → 2"),
    ] {
        let output = bisim(&folder, &format!("{args} --html page.html"));
        assert_eq!(output.status.code(), Some(ends), "{args}");
        // Each command must write a page of its own.
        let page = folder.join("shown.html");
        std::fs::rename(folder.join("page.html"), &page).expect("the command has written the page");
        let length = page.metadata().expect("the command has written the page").len();
        assert!(length < 400_000, "{args}: {length} bytes");
        look(&page, at, says);
    }
}

fn each_command_writes_a_page() {
    write_pages(folder("pages-written"), |_, _, _| ());
}

fn each_command_draws_what_it_has_seen() {
    write_pages(folder("pages-shown"), |page, at, says| {
        assert!(shown(page, at).contains(says), "the page does not say \"{says}\"");
    });
}

fn arrow_keys_go_through_the_steps() {
    let folder = folder("keys");
    let output = bisim(&folder, "check mutex --bug lock/late-sleeper --html page.html");
    assert_eq!(output.status.code(), Some(2));
    let page = folder.join("page.html");
    let text = std::fs::read_to_string(&page).expect("the command has written the page");
    let press =
        |key: &str| format!("dispatchEvent(new KeyboardEvent('keydown', {{ key: '{key}' }}));");
    let keys = ["End", "ArrowLeft", "ArrowLeft", "ArrowRight"].map(press).concat();
    std::fs::write(&page, format!("{text}<script>{keys}</script>")).expect("written");
    let text = shown(&page, "1.0");
    assert!(text.contains("5 of 6") && text.contains("Step 5, thread 0"), "{text}");
}

fn a_long_lesson_leaves_room_for_the_diagram() {
    let folder = folder("room");
    bisim(&folder, "check raft --bug raft/pre-vote-in-transfer --html page.html");
    let page = folder.join("page.html");
    let text = std::fs::read_to_string(&page).expect("the command has written the page");
    let measure =
        "document.body.append('has room: ' + ($('picture').offsetTop < .6 * innerHeight))";
    std::fs::write(&page, format!("{text}<script>{measure}</script>")).expect("written");
    let text = shown(&page, "1.0");
    assert!(text.contains("has room: true") && text.contains("Options: servers="), "{text}");
}
