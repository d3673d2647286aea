//! `raft-io`, with pre-vote. A server compacts its log after every four commits.

use bisim_blackbox::{Outbox, Server, View, check};
use raft_io::{Action, Event, Message, RaftConfig, RaftLog, RaftNode};

struct Adapter {
    node: RaftNode,
    config: RaftConfig,
}

impl Adapter {
    fn step(&mut self, event: Event, out: &mut Outbox<Message>) {
        for action in self.node.step(event).unwrap() {
            match action {
                Action::Send { to, message } => out.send(to as usize, message),
                Action::Snapshot { index, .. } => {
                    self.step(Event::Snapshot { index, data: Vec::new() }, out);
                }
                _ => {}
            }
        }
    }
}

impl Server for Adapter {
    type Message = Message;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        let config = RaftConfig::new(id as u64, 0..servers as u64);
        let config = config.with_seed(seed).with_snapshot_threshold(4);
        Self { node: RaftNode::new(config.clone()), config }
    }

    fn tick(&mut self, out: &mut Outbox<Message>) {
        self.step(Event::Tick, out);
    }

    fn receive(&mut self, _: usize, message: Message, out: &mut Outbox<Message>) {
        self.step(Event::Message(message), out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Message>) {
        self.step(Event::Propose(command.to_le_bytes().to_vec()), out);
    }

    fn restart(&mut self, _: &mut Outbox<Message>) {
        self.node = RaftNode::with_log(self.config.clone(), self.node.log().clone());
    }

    fn view(&self) -> View {
        let (node, disk) = (&self.node, self.node.log());
        let snapshot = disk.snapshot_index();
        // A new leader's no-op is an entry that lists the members.
        let log = disk.entries(snapshot + 1, disk.last_index()).into_iter().map(|entry| {
            (entry.term, if entry.members().is_some() { 0 } else { crate::command(&entry.command) })
        });
        View::raft(node.term(), node.is_leader(), log, node.commit_index())
            .after_snapshot(snapshot, disk.term_at(snapshot).unwrap())
    }
}

#[test]
fn passes() {
    check::<Adapter>();
}
