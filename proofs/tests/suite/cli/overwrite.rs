//! No command changes a file of the user's.

use std::fs;

use super::{bisim, exit, folder, is_refused, stderr, stdout, traces};

const HISTORY: &str = "{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read}\n";

/// Each of these commands prints a result, so an empty stdout shows that the refusal came first.
const COMMANDS: [&str; 6] = [
    "check mutex --preset quick",
    "conform hash-ring --cases 1",
    "conform mutex --log log",
    "bugs counter/lost-update --preset quick",
    "simulate raft --seeds 1",
    "history history.edn",
];

#[test]
fn a_page_replaces_only_an_empty_file_or_a_page() {
    let folder = folder("overwrite-page");
    let files = [
        ("history.edn", HISTORY),
        ("log", r#"{"action": {"Acquire": {"thread": 0}}}"#),
        ("mine.csv", "a,b\n"),
        ("mine.html", "<!doctype html>\n<title>Notes</title>\n"),
    ];
    for (name, text) in files {
        fs::write(folder.join(name), text).unwrap();
    }
    // This is the first name that the page's temporary file would take.
    fs::write(folder.join("page.0.tmp"), "mine").unwrap();
    fs::write(folder.join("page"), "").unwrap();

    for command in COMMANDS {
        for (name, text) in files {
            is_refused(&folder, &format!("{command} --html {name}"), "as in --html page.html");
            assert_eq!(fs::read_to_string(folder.join(name)).unwrap(), text, "{command}");
        }
        // The file is empty for the first command, and then it has the previous command's page.
        let before = fs::read_to_string(folder.join("page")).unwrap();
        let said = stderr(&bisim(&folder, &format!("{command} --html page")));
        assert!(said.contains("wrote the HTML page"), "{command}: {said}");
        assert_ne!(fs::read_to_string(folder.join("page")).unwrap(), before, "{command}");
    }
    assert_eq!(fs::read_to_string(folder.join("page.0.tmp")).unwrap(), "mine");
}

#[test]
fn a_page_stays_if_an_error_leaves_nothing_to_show() {
    let folder = folder("overwrite-error");
    fs::write(folder.join("history.edn"), HISTORY).unwrap();
    bisim(&folder, "history history.edn --html page");
    let page = fs::read_to_string(folder.join("page")).unwrap();

    for command in ["history typo.edn", "conform mutex --log typo"] {
        assert_eq!(exit(&bisim(&folder, &format!("{command} --html page"))), 1, "{command}");
        assert!(fs::read_to_string(folder.join("page")).unwrap() == page, "{command}");
    }
}

#[test]
#[cfg(unix)]
fn a_page_keeps_its_mode() {
    use std::os::unix::fs::PermissionsExt as _;

    let folder = folder("overwrite-mode");
    fs::write(folder.join("history.edn"), HISTORY).unwrap();
    fs::write(folder.join("page"), "").unwrap();
    fs::set_permissions(folder.join("page"), fs::Permissions::from_mode(0o600)).unwrap();

    bisim(&folder, "history history.edn --html page");
    let page = fs::metadata(folder.join("page")).unwrap();
    assert_eq!((page.len() > 0, page.permissions().mode() & 0o777), (true, 0o600));
}

#[test]
fn a_page_that_cannot_be_written_hides_no_violation() {
    let folder = folder("overwrite-unwritable");
    fs::write(folder.join("history.edn"), HISTORY).unwrap();
    fs::write(folder.join("log"), r#"{"action": {"Release": {"thread": 0}}}"#).unwrap();

    for (command, code) in [
        ("history history.edn", 1),
        ("history history.edn --initial 1 --strict-nil true", 2),
        ("check counter --bug counter/no-wait-group --workers 1", 2),
        ("conform mutex --log log", 2),
    ] {
        let output = bisim(&folder, &format!("{command} --html missing/"));
        assert!(stderr(&output).contains("error: --html"), "{command}: {}", stderr(&output));
        assert_eq!(exit(&output), code, "{command}");
    }
}

#[test]
#[cfg(unix)]
fn a_page_goes_into_no_link_folder_or_pipe() {
    let folder = folder("overwrite-special");
    fs::write(folder.join("empty"), "").unwrap();
    fs::create_dir(folder.join("folder")).unwrap();
    std::os::unix::fs::symlink("empty", folder.join("link")).unwrap();
    std::os::unix::fs::symlink("missing", folder.join("dangling")).unwrap();
    let mut mkfifo = std::process::Command::new("mkfifo");
    assert!(bisim_test_support::output(mkfifo.arg(folder.join("pipe"))).status.success());

    for page in ["link", "dangling", "folder", "pipe", "/dev/stdout"] {
        is_refused(&folder, &format!("check mutex --html {page}"), "as in --html page.html");
    }
    is_refused(&folder, "check mutex --html empty/page.html", "Not a directory");
}

#[test]
fn a_trace_that_the_user_has_edited_is_kept() {
    let folder = folder("overwrite-trace");
    let check = || stdout(&bisim(&folder, "check counter --bug counter/no-wait-group --workers 1"));
    check();
    let [edited] = &traces(&folder)[..] else { panic!("there is one trace") };
    fs::write(edited, "mine").unwrap();

    for _ in 0..2 {
        let report = check();
        assert!(report.contains("-2.json"), "{report}");
    }
    assert_eq!(fs::read_to_string(edited).unwrap(), "mine");
    assert_eq!(traces(&folder).len(), 2);
}
