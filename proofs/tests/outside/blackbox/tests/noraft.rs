//! `noraft`. Its log has only the positions of commands, so the caller stores and sends those.

use std::collections::BTreeMap;

use bisim_blackbox::{Outbox, Server, View, check};
use noraft::{Action, ClusterConfig, Log, LogEntries, LogPosition, Message, Node, NodeId, Term};

/// The commands of some entries. A term and an index identify an entry.
type Commands = BTreeMap<LogPosition, u64>;

struct Adapter {
    node: Node,
    disk: (Term, Option<NodeId>, Log),
    /// These are on disk too.
    commands: Commands,
    random: fastrand::Rng,
    /// The ticks until the node's only timer fires.
    timer: u32,
}

impl Adapter {
    fn send(&self, to: NodeId, message: Message, out: &mut Outbox<(Message, Commands)>) {
        let mut commands = Commands::new();
        if let Message::AppendEntriesCall { entries, .. } = &message {
            let positions = entries.iter_with_positions().map(|(position, _)| position);
            commands.extend(positions.filter_map(|it| Some((it, *self.commands.get(&it)?))));
        }
        out.send(to.get() as usize, (message, commands));
    }

    fn perform(&mut self, out: &mut Outbox<(Message, Commands)>) {
        while let Some(action) = self.node.actions_mut().next() {
            match action {
                Action::SetElectionTimeout if self.node.role().is_leader() => self.timer = 3,
                Action::SetElectionTimeout => self.timer = self.random.u32(10..20),
                Action::SaveCurrentTerm => self.disk.0 = self.node.current_term(),
                Action::SaveVotedFor => self.disk.1 = self.node.voted_for(),
                Action::AppendLogEntries(entries) => assert!(self.disk.2.append_suffix(&entries)),
                Action::SendMessage(to, message) => self.send(to, message, out),
                Action::BroadcastMessage(message) => {
                    self.node.peers().for_each(|to| self.send(to, message.clone(), out));
                }
                Action::InstallSnapshot(_) => unreachable!("no log is compacted"),
            }
        }
    }
}

impl Server for Adapter {
    type Message = (Message, Commands);

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        let voters = (0..servers as u64).map(NodeId::new).collect();
        let config = ClusterConfig { voters, ..ClusterConfig::new() };
        let log = Log::new(config, LogEntries::new(LogPosition::ZERO));
        let node = Node::restart(NodeId::new(id as u64), Term::ZERO, None, log.clone());
        let (disk, random) = ((Term::ZERO, None, log), fastrand::Rng::with_seed(seed));
        Self { node, disk, commands: Commands::new(), random, timer: 10 }
    }

    fn tick(&mut self, out: &mut Outbox<Self::Message>) {
        self.timer -= 1;
        if self.timer == 0 {
            self.node.handle_election_timeout();
        }
        self.perform(out);
    }

    fn receive(&mut self, _: usize, message: Self::Message, out: &mut Outbox<Self::Message>) {
        self.node.handle_message(&message.0).unwrap();
        self.commands.extend(message.1);
        self.perform(out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Self::Message>) {
        self.commands.insert(self.node.propose_command(), command);
        self.perform(out);
    }

    fn restart(&mut self, out: &mut Outbox<Self::Message>) {
        let (term, vote, log) = self.disk.clone();
        self.node = Node::restart(self.node.id(), term, vote, log);
        self.perform(out);
    }

    fn view(&self) -> View {
        let (node, command) = (&self.node, |at| self.commands.get(&at).copied().unwrap_or(0));
        let entries = node.log().entries().iter_with_positions();
        let log = entries.map(|(position, _)| (position.term.get(), command(position)));
        let (term, commit) = (node.current_term().get(), node.commit_index().get());
        View::raft(term, node.role().is_leader(), log, commit)
    }
}

#[test]
fn passes() {
    check::<Adapter>();
}
