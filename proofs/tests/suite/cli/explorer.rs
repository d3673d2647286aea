//! `bisim explore`: Stateright's Explorer, asked as its pages do.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::Stdio;
use std::time::Duration;

use bisim_test_support::Process;
use serde_json::Value;

use super::{command, folder};

/// The processor time within which the Explorer must start, or find the counterexample.
const WORK: Duration = Duration::from_secs(30);

/// The Explorer of a model, which ends with the test.
struct Explorer {
    child: Process,
    /// The lines that it has printed.
    lines: Vec<String>,
    address: String,
}

impl Explorer {
    fn of(name: &str, args: &str) -> Self {
        let mut command = command(&folder(name), &format!("explore {args} --port 0"));
        let mut child = Process::spawn(command.stdout(Stdio::piped()));
        let lines = BufReader::new(child.stdout.take().expect("it is piped")).lines();
        let lines = lines.map(|line| line.expect("it is text"));
        let mut said = Vec::new();
        for line in lines {
            let last = line.starts_with("Ctrl-C");
            said.push(line);
            if last {
                break;
            }
        }
        let address = said[0].split("http://").nth(1).expect("it names its address").to_owned();
        // The server starts after the line was printed.
        child.wait_until(WORK, |_| TcpStream::connect(&address).is_ok());
        Self { child, lines: said, address }
    }
}

fn ask(address: &str, request: &str) -> String {
    let mut stream = TcpStream::connect(address).expect("the Explorer listens");
    write!(stream, "{request} HTTP/1.0\r\n\r\n").expect("it is connected");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("it answers");
    let (_, body) = answer.split_once("\r\n\r\n").expect("the answer has a head");
    body.to_owned()
}

#[test]
fn the_explorer_serves_a_model() {
    let explorer = Explorer::of("explore", "counter");
    assert!(ask(&explorer.address, "GET /.states/").contains("wait_group"));
}

/// The model has no property of states, and Stateright stops when no property is left to decide.
#[test]
fn the_explorer_checks_steps_and_deadlocks_in_every_state() {
    let mut explorer = Explorer::of("explore-whole", "alternating-bit");
    ask(&explorer.address, "POST /.runtocompletion");
    let mut status = Value::Null;
    explorer.child.wait_until(WORK, |_| {
        status = serde_json::from_str(&ask(&explorer.address, "GET /.status")).expect("JSON");
        status["unique_state_count"] == 240
    });
    assert!(status["properties"].to_string().contains(r#""no deadlock",null"#), "{status}");
}

/// The Explorer has the counterexample of `check`, not a longer one of Stateright's search.
#[test]
fn the_explorer_opens_the_counterexample() {
    let mut explorer = Explorer::of("explore-bug", "mutex --bug lock/late-sleeper");
    let page = explorer.lines[1].split("#/steps/").nth(1).expect("it links the counterexample");
    // The initial state and six actions, as the README shows them.
    assert_eq!(page.split('/').count(), 7, "{page}");
    ask(&explorer.address, "POST /.runtocompletion");
    let mut found = None;
    explorer.child.wait_until(WORK, |_| {
        let status: Value =
            serde_json::from_str(&ask(&explorer.address, "GET /.status")).expect("JSON");
        found = status["properties"][0][2].as_str().map(str::to_owned);
        found.is_some()
    });
    assert_eq!(found.as_deref(), Some(page));
    assert!(ask(&explorer.address, &format!("GET /.states/{page}")).contains("Sleeping"));
}

#[test]
fn thousands_of_initial_states_are_listed_in_groups() {
    let args = "hash-ring --set slots=17 --bug hash_ring/last-come-first";
    let explorer = Explorer::of("explore-groups", args);
    assert!(ask(&explorer.address, "GET /.states/").contains("4900..4913"));
    assert!(ask(&explorer.address, "GET /.states/70").contains("InitialState(4912)"));
    let page = explorer.lines[1].split("#/steps/").nth(1).expect("it links the counterexample");
    assert!(ask(&explorer.address, &format!("GET /.states/{page}")).contains("RemoveNode"));
}
