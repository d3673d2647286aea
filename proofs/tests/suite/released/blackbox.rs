//! A user of `bisim-blackbox`, which 843faef2 added.

use std::error::Error;
use std::process::ExitCode;
use std::rc::Rc;
use std::time::Duration;

use bisim_blackbox::{Failure, Outbox, Property, Server, Summary, Test, View};

/// A server that commits without its peers, which is correct only in a cluster of one. Like its
/// message, it has no trait that the release does not require, not even `Send`.
struct Solo<const IS_RAFT: bool>(Vec<Command>);

#[derive(Clone, Debug)]
struct Command(Rc<u64>);

impl<const IS_RAFT: bool> Server for Solo<IS_RAFT> {
    type Message = Command;

    fn new(_id: usize, _servers: usize, _seed: u64) -> Self {
        Self(Vec::new())
    }

    fn tick(&mut self, _: &mut Outbox<Command>) {}

    fn receive(&mut self, _from: usize, command: Command, _: &mut Outbox<Command>) {
        self.0.push(command);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Command>) {
        out.send(0_usize, Command(Rc::new(command)));
    }

    fn restart(&mut self, out: &mut Outbox<Command>) {
        out.disconnect(0_usize);
        self.reconnect(0_usize, out);
    }

    fn view(&self) -> View {
        let commands = self.0.iter().map(|command| *command.0);
        if !IS_RAFT {
            return View::new(true, commands);
        }
        let log = commands.map(|command| (1_u64, command));
        View::raft(1_u64, true, log, self.0.len() as u64).after_snapshot(0_u64, 0_u64)
    }
}

#[test]
fn a_correct_server_passes_under_every_option() {
    let test = || Test::new().seed(7_u64).runs(20_u64).servers(1..=1_usize);
    test().no_duplicates().no_disk().skip(Property::CatchUpBudget).check::<Solo<false>>();
    let summary = test().ordered_links().patience(Duration::from_secs(600)).run::<Solo<true>>();
    let Summary { runs, events, elections, commands, is_raft, .. } = summary.unwrap();
    assert!(is_raft && ![runs, events, elections, commands].contains(&0_u64));
    let _entry_points: (fn(), fn() -> ExitCode) =
        (bisim_blackbox::check::<Solo<true>>, bisim_blackbox::command::main);
}

#[test]
fn a_failure_names_its_property() {
    let failure: Failure = Test::default().run::<Solo<true>>().unwrap_err();
    assert_eq!(failure.property(), Some(Property::ElectionSafety));
    let _error: Box<dyn Error + Send + Sync> = failure.into();
}
