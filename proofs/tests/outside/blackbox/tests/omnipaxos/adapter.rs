//! The adapter for all releases of `omnipaxos`. Its ids count from 1.

use bisim_blackbox::{Outbox, Server, View};
use omnipaxos::storage::{Entry, NoSnapshot};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig, messages::Message, util::LogEntry};

use super::release::{self, Disk};

#[derive(Clone, Debug)]
pub struct Command(pub u64);

impl Entry for Command {
    type Snapshot = NoSnapshot;
}

pub type Node = OmniPaxos<Command, Disk>;

/// Starts a node. A round of heartbeats lasts one tick, and it resends messages after five.
pub fn start(pid: u64, servers: u64, disk: Disk) -> Node {
    let nodes = (1..=servers).collect();
    let cluster = ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None };
    let mut server = ServerConfig { pid, buffer_size: 8, ..ServerConfig::default() };
    (server.election_tick_timeout, server.resend_message_tick_timeout) = (1, 5);
    cluster.build_for_server(server, disk).unwrap()
}

pub fn decided(node: &Node) -> Vec<u64> {
    let entries = node.read_decided_suffix(0).into_iter().flatten();
    entries
        .filter_map(|it| if let LogEntry::Decided(it) = it { Some(it.0) } else { None })
        .collect()
}

pub struct Adapter {
    node: Node,
    pid: u64,
    servers: u64,
    disk: Disk,
}

impl Adapter {
    fn flush(&mut self, out: &mut Outbox<Message<Command>>) {
        for message in release::take_outgoing(&mut self.node) {
            out.send(message.get_receiver() as usize - 1, message);
        }
    }
}

impl Server for Adapter {
    type Message = Message<Command>;

    fn new(id: usize, servers: usize, _: u64) -> Self {
        let (pid, servers, disk) = (id as u64 + 1, servers as u64, Disk::default());
        Self { node: start(pid, servers, disk.clone()), pid, servers, disk }
    }

    fn tick(&mut self, out: &mut Outbox<Self::Message>) {
        self.node.tick();
        self.flush(out);
    }

    fn receive(&mut self, _: usize, message: Self::Message, out: &mut Outbox<Self::Message>) {
        self.node.handle_incoming(message);
        self.flush(out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Self::Message>) {
        self.node.append(Command(command)).expect("no change of members is pending");
        self.flush(out);
    }

    fn restart(&mut self, out: &mut Outbox<Self::Message>) {
        self.node = start(self.pid, self.servers, self.disk.clone());
        self.flush(out);
    }

    fn reconnect(&mut self, peer: usize, out: &mut Outbox<Self::Message>) {
        self.node.reconnected(peer as u64 + 1);
        self.flush(out);
    }

    fn view(&self) -> View {
        View::new(release::leader(&self.node) == Some(self.pid), decided(&self.node))
    }
}
