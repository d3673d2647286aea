//! The adapter. With fixed members, a server compacts its log after every four commits.

use bisim_blackbox::{Outbox, Server, View};
use raft_io::{Action, Error, Event, Message, RaftConfig, RaftLog, RaftNode};

/// With `CHANGES`, some proposals change the members. With `WAITS`, a leader makes such a change
/// only after it has committed an entry of its own term.
pub struct Adapter<const CHANGES: bool, const WAITS: bool> {
    node: RaftNode,
    config: RaftConfig,
    servers: u64,
}

impl<const CHANGES: bool, const WAITS: bool> Adapter<CHANGES, WAITS> {
    fn step(&mut self, event: Event, out: &mut Outbox<Message>) {
        let actions = match self.node.step(event) {
            Err(Error::ConfigInProgress) => return,
            result => result.unwrap(),
        };
        for action in actions {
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

impl<const CHANGES: bool, const WAITS: bool> Server for Adapter<CHANGES, WAITS> {
    type Message = Message;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        let config = RaftConfig::new(id as u64, 0..servers as u64).with_seed(seed);
        let config = if CHANGES { config } else { config.with_snapshot_threshold(4) };
        Self { node: RaftNode::new(config.clone()), config, servers: servers as u64 }
    }

    fn tick(&mut self, out: &mut Outbox<Message>) {
        self.step(Event::Tick, out);
    }

    fn receive(&mut self, _: usize, message: Message, out: &mut Outbox<Message>) {
        self.step(Event::Message(message), out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Message>) {
        let node = &self.node;
        let has_committed = node.log().term_at(node.commit_index()) == Some(node.term());
        let may_change = CHANGES && (has_committed || !WAITS);
        let event = match crate::toggled_voter(command, self.servers).filter(|_| may_change) {
            Some(id) if !node.members().contains(&id) => Event::AddServer(id),
            Some(id) if node.members().len() > 1 => Event::RemoveServer(id),
            _ => Event::Propose(command.to_le_bytes().to_vec()),
        };
        self.step(event, out);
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
