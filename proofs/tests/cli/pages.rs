//! Pages to look at, opened in a browser.

use std::path::Path;
use std::process::Command;

use super::{bisim, exit, folder};

/// The page as a browser shows it at a run and a step. None without a browser, except in CI.
fn shown(page: &Path, at: &str) -> Option<String> {
    let url = format!("file://{}#{at}", page.display());
    let options = ["--headless", "--no-sandbox", "--disable-gpu", "--dump-dom"];
    let output = Command::new("chromium").args(options).arg(url).output();
    let Ok(output) = output else {
        let in_ci = std::env::var("CI").is_ok_and(|ci| !["", "0", "false"].contains(&&*ci));
        assert!(!in_ci, "CI is set, and chromium is missing: install it");
        eprintln!("skipped: there is no chromium to look at {}", page.display());
        return None;
    };
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    // The data of the page say nothing about what it shows.
    let (before, after) = text.split_once("<script type=").expect("the page has data");
    let (_, after) = after.split_once("</script>").expect("the data end");
    Some(format!("{before}{after}"))
}

#[test]
fn each_command_draws_what_it_has_seen() {
    let folder = folder("pages");
    let history = r#"{"process": 0, "type": "invoke", "f": "write", "value": 1}
{"process": 0, "type": "ok", "f": "write", "value": 1}
{"process": 1, "type": "invoke", "f": "read"}
{"process": 1, "type": "ok", "f": "read", "value": 2}
"#;
    std::fs::write(folder.join("history.jsonl"), history).expect("written");
    for (args, ends, at, says) in [
        ("check mutex --bug lock/late-sleeper", 2, "1.6", "Violated: no lost wake-up"),
        ("check mutex --preset quick", 0, "1.0", "The state at the beginning"),
        ("bugs raft/commits-old-term", 0, "1.10", "Violated: LeaderCompleteness"),
        ("simulate raft --seeds 1 --nodes 3", 0, "1.60", "60 of 60"),
        ("simulate zab-service --seed 1", 0, "1", "s: configuration 2: n"),
        ("simulate multi-paxos --seed 1", 0, "1", "s: leader in term "),
        ("check zab --preset quick", 0, "1.99", "<title>index 1, term 1"),
        ("conform zab --cases 10", 0, "1.0", "zab sampled"),
        ("history history.jsonl", 2, "1.1", "read → 2"),
    ] {
        let output = bisim(&folder, &format!("{args} --html page.html"));
        assert_eq!(exit(&output), ends, "{args}");
        // Each command must write a page of its own.
        let page = folder.join("shown.html");
        std::fs::rename(folder.join("page.html"), &page).expect("the command has written the page");
        let length = page.metadata().expect("the command has written the page").len();
        assert!(length < 400_000, "{args}: {length} bytes");
        let Some(text) = shown(&page, at) else { continue };
        assert!(text.contains(says), "{args}: the page does not say \"{says}\"");
    }
}

#[test]
fn arrow_keys_go_through_the_steps() {
    let folder = folder("keys");
    assert_eq!(exit(&bisim(&folder, "check mutex --bug lock/late-sleeper --html page.html")), 2);
    let page = folder.join("page.html");
    let text = std::fs::read_to_string(&page).expect("the command has written the page");
    let press =
        |key: &str| format!("dispatchEvent(new KeyboardEvent('keydown', {{ key: '{key}' }}));");
    let keys = ["End", "ArrowLeft", "ArrowLeft", "ArrowRight"].map(press).concat();
    std::fs::write(&page, format!("{text}<script>{keys}</script>")).expect("written");
    let Some(text) = shown(&page, "1.0") else { return };
    assert!(text.contains("5 of 6") && text.contains("Step 5, thread 0"), "{text}");
}
