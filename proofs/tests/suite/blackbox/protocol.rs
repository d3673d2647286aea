//! The protocol between `bisim-blackbox` and a server: its flags, lines and exit codes.
//!
//! Each record has sessions, with a comment, the options and their exit code, and each form of
//! request with the server's reply. A seed repeats a run only within one release, so the order of
//! the requests and the numbers in them may change. A request may also gain fields.

use std::fs;
use std::path::Path;
use std::process::Command;

use bisim_test_support::output;
use serde_json::Value;

/// Logs each request, and replies with the environment variable that is named after its type.
/// `SENDER` in a reply stands for the `from` of the request, and `READ` for its `read`.
const SERVER: &str = r#"
while read -r line; do
    printf '%s\n' "$line" >> "$REQUESTS"
    reply={}
    for type in start tick receive propose read reconnect; do
        case $line in *\"type\":\"$type\"*) eval "reply=\${$type:-\$reply}" ;; esac
    done
    case $reply in *SENDER*)
        from=${line#*\"from\":}
        reply=${reply%SENDER*}${from%%[!0-9]*}${reply#*SENDER} ;;
    esac
    case $reply in *READ*)
        number=${line#*\"read\":}
        reply=${reply%READ*}${number%%[!0-9]*}${reply#*READ} ;;
    esac
    printf '%s\n' "$reply"
done"#;

/// Returns whether `request` has every field of `recorded`, with the same value or another number.
fn has_form(request: &Value, recorded: &Value) -> bool {
    recorded.as_object().expect("a request is an object").iter().all(|(key, old)| {
        let is_small = |number: &Value| number.as_u64().is_some_and(|number| number < 1 << 31);
        request.get(key).is_some_and(|new| new == old || is_small(new) && is_small(old))
    })
}

#[test]
fn requests_keep_their_forms_and_replies_their_meanings() {
    let log = Path::new(env!("CARGO_TARGET_TMPDIR")).join("protocol-requests.jsonl");
    let parse = |line: &str| serde_json::from_str::<Value>(line).unwrap();
    let (mut recorded, mut received) = (Vec::new(), Vec::new());
    let records = [
        include_str!("protocol/843faef2.txt"),
        include_str!("protocol/dc5ead02.txt"),
        include_str!("protocol/97485cc0.txt"),
    ];
    for session in records.iter().flat_map(|record| record.split("\n\n")) {
        let mut pairs = session.lines().skip(1).map(|line| line.split_once(" => ").unwrap());
        let (options, exit_code) = pairs.next().unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_bisim-blackbox-under-test"));
        command.args(options.split(' ')).args(["--patience", "600", "--", "sh", "-c", SERVER]);
        for (request, reply) in pairs.map(|(request, reply)| (parse(request), reply)) {
            command.env(request["type"].as_str().unwrap(), reply);
            recorded.push(request);
        }
        fs::write(&log, "").unwrap();
        let output = output(command.env("REQUESTS", &log));
        assert_eq!(output.status.code(), Some(exit_code.parse().unwrap()), "{session}\n{output:?}");
        received.extend(fs::read_to_string(&log).unwrap().lines().map(parse));
    }
    for request in &received {
        assert!(recorded.iter().any(|old| has_form(request, old)), "{request} has a new form");
    }
    for old in &recorded {
        assert!(received.iter().any(|request| has_form(request, old)), "no request is like {old}");
    }
}
