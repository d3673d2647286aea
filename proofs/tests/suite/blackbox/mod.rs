//! `bisim-blackbox` on the Raft model, on the library's algorithms, and as a command.

mod command;
mod library;
mod model;
mod protocol;
mod service;
mod variants;

use std::process::Command;
use std::time::Duration;
use std::{env, thread};

use bisim_blackbox::{Outbox, Server, Test, View};
use bisim_test_support::output;

/// A server that leads, and never returns from the fourth proposal of a run. The first run of a
/// test has only three, and does not depend on the seed.
struct Hangs;

impl Server for Hangs {
    type Message = ();

    fn new(_: usize, _: usize, _: u64) -> Self {
        Self
    }

    fn tick(&mut self, _: &mut Outbox<()>) {}

    fn receive(&mut self, _: usize, (): (), _: &mut Outbox<()>) {}

    fn propose(&mut self, command: u64, _: &mut Outbox<()>) {
        if command < 4 {
            return;
        }
        loop {
            thread::park();
        }
    }

    fn restart(&mut self, _: &mut Outbox<()>) {}

    fn view(&self) -> View {
        View::new(true, [])
    }
}

/// Runs itself as a child process, which the hang ends.
#[test]
fn a_call_that_never_returns_prints_its_run_and_ends_the_process() {
    if env::var_os("HANGS").is_some() {
        return Test::new().patience(Duration::from_secs(2)).check::<Hangs>();
    }
    let hang = "gets the command c4\nat the end:";
    for (seed, parts) in [("5", [hang, "replay: BISIM_SEED=5 "]), ("x", ["\"x\"", "whole number"])]
    {
        let mut child = Command::new(env::current_exe().unwrap());
        let output =
            output(child.arg("never_returns_prints").env("HANGS", "1").env("BISIM_SEED", seed));
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(101), "{text}");
        assert!(parts.iter().all(|part| text.contains(part)), "{text}");
    }
}
