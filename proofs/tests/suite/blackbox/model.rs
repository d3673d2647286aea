//! The safety properties of the black-box tests hold on behaviours of the Raft model.
//!
//! Each server takes the model's actions on its own copy of the state. A guard reads only one
//! server and one message, so the steps of all copies together are a behaviour of the model.

use bisim_blackbox::{Outbox, Property, Server, Test, View};
use bisim_models::common::{Params, Preset, Spec};
use bisim_models::raft::{Action, Message, Raft, Role, State};
use fastrand::Rng;

/// A server of raft.tla, with or without the model's extensions. If it `BOASTS`, it leaves the
/// model: it asks for votes with a log that it does not have.
struct Modelled<const EXTENDED: bool, const BOASTS: bool> {
    model: Raft,
    state: State,
    i: u8,
    rng: Rng,
}

impl<const EXTENDED: bool, const BOASTS: bool> Modelled<EXTENDED, BOASTS> {
    /// Takes an action if it is enabled.
    fn take(&mut self, action: &Action) {
        if let Ok(next) = self.model.step(&self.state, action) {
            self.state = next;
        }
    }

    /// Takes most of the actions that need no input, and moves the new messages to the network.
    fn finish(&mut self, out: &mut Outbox<Message>) {
        let (i, last) = (self.i, self.state.server(self.i).volatile.commit_index);
        for (action, percent) in [
            (Action::BecomeLeader { i }, 90),
            (Action::Sync { i }, 70),
            (Action::AdvanceCommitIndex { i }, 90),
            (Action::TakeSnapshot { i, last }, 10),
            (Action::StepDown { i }, 1),
        ] {
            if self.rng.u8(..100) < percent {
                self.take(&action);
            }
        }
        for (message, _) in std::mem::take(&mut self.state.messages).iter() {
            let mut message = message.clone();
            if BOASTS && let Message::RequestVoteRequest { mlast_log_index, .. } = &mut message {
                *mlast_log_index += 1;
            }
            out.send(message.mdest().into(), message);
        }
    }

    fn replicate(&mut self, j: u8) {
        let (i, server) = (self.i, self.state.server(self.i));
        let next = self.rng.u16(1..=server.durable.log.len() as u16 + 1);
        let last = server.volatile.commit_index;
        self.take(&Action::SetNextIndex { i, j, next });
        if self.rng.u8(..10) == 0 {
            self.take(&Action::InstallSnapshot { i, j, last });
        }
        for entries in (0..=3).rev() {
            if self.state.messages.iter().all(|(message, _)| message.mdest() != j) {
                self.take(&Action::AppendEntries { i, j, entries });
            }
        }
    }
}

impl<const EXTENDED: bool, const BOASTS: bool> Server for Modelled<EXTENDED, BOASTS> {
    type Message = Message;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        let params = Params::preset(Raft::PARAMETERS, Preset::Quick)
            .with("servers", servers as u32)
            .with("values", u16::MAX.into())
            .with("max_entries", if EXTENDED { 3 } else { 1 });
        let extensions = ["hardened", "step_down", "free_next", "sync", "snapshots"];
        let params = extensions.iter().fold(params, |it, name| it.with(name, EXTENDED.into()));
        let model = Raft::new(&params).expect("the parameters are in range");
        Self { state: model.initial().remove(0), model, i: id as u8, rng: Rng::with_seed(seed) }
    }

    fn tick(&mut self, out: &mut Outbox<Message>) {
        let i = self.i;
        self.take(&Action::Timeout { i });
        for j in self.model.constants.servers() {
            self.take(&Action::RequestVote { i, j });
            self.replicate(j);
        }
        self.finish(out);
    }

    /// The model handles a message in several steps. The network may drop it after any of them.
    fn receive(&mut self, from: usize, m: Message, out: &mut Outbox<Message>) {
        self.state.send(m.clone());
        let steps = if self.rng.u8(..10) == 0 { self.rng.u8(1..4) } else { 30 };
        (0..steps).for_each(|_| self.take(&Action::Receive { m: m.clone() }));
        if matches!(m, Message::AppendEntriesResponse { .. }) && self.rng.u8(..4) > 0 {
            self.replicate(from as u8);
        }
        self.take(&Action::DropMessage { m });
        self.finish(out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Message>) {
        self.take(&Action::ClientRequest { i: self.i, v: command as u16 });
        self.tick(out);
    }

    fn restart(&mut self, _: &mut Outbox<Message>) {
        self.take(&Action::Restart { i: self.i });
    }

    fn view(&self) -> View {
        let server = self.state.server(self.i);
        let (durable, volatile) = (&server.durable, &server.volatile);
        let (hidden, shown) = durable.log.split_at(durable.snapshot.into());
        let log = shown.iter().map(|entry| (entry.term.into(), entry.value.into()));
        let leads = volatile.state == Role::Leader;
        View::raft(durable.current_term.into(), leads, log, volatile.commit_index.into())
            .after_snapshot(hidden.len() as u64, hidden.last().map_or(0, |it| it.term.into()))
    }
}

/// The model has no clock, so it promises no progress.
fn safety() -> Test {
    Test::new().skip(Property::Progress)
}

#[test]
fn raft_tla_is_safe() {
    assert!(safety().run::<Modelled<false, false>>().unwrap().is_raft);
}

#[test]
fn the_model_with_snapshots_and_unsynced_entries_is_safe() {
    safety().check::<Modelled<true, false>>();
}

#[test]
fn a_server_that_leaves_the_model_is_unsafe() {
    let failure = safety().run::<Modelled<true, true>>().unwrap_err();
    assert_eq!(failure.property(), Some(Property::LeaderCompleteness), "{failure}");
}
