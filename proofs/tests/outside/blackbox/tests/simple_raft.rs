//! `simple-raft`. It saves nothing, and sends a message again only after `reset_peer`.

use std::cell::RefCell;

use bisim_blackbox::{Outbox, Server, Test, View};
use rand::{SeedableRng, rngs::StdRng};
use simple_raft::log::{RaftLog, mem::RaftLogMemory};
use simple_raft::message::{LogIndex, RaftMessage, RaftMessageDestination, SendableRaftMessage};
use simple_raft::node::{RaftConfig, RaftNode};

const CONFIG: RaftConfig = RaftConfig {
    election_timeout_ticks: 10,
    heartbeat_interval_ticks: 3,
    replication_chunk_size: 64,
};

struct Adapter {
    /// Reading the log takes a mutable reference.
    node: RefCell<RaftNode<RaftLogMemory, StdRng, usize>>,
    peers: Vec<usize>,
}

fn send(peers: &[usize], sent: SendableRaftMessage<usize>, out: &mut Outbox<RaftMessage>) {
    match sent.dest {
        RaftMessageDestination::To(to) => out.send(to, sent.message),
        RaftMessageDestination::Broadcast => {
            peers.iter().for_each(|&to| out.send(to, sent.message.clone()));
        }
    }
}

impl Server for Adapter {
    type Message = RaftMessage;

    fn new(id: usize, servers: usize, seed: u64) -> Self {
        let (log, random) = (RaftLogMemory::new_unbounded(), StdRng::seed_from_u64(seed));
        let node = RaftNode::new(id, (0..servers).collect(), log, random, CONFIG);
        Self { peers: node.peers().iter().copied().collect(), node: RefCell::new(node) }
    }

    fn tick(&mut self, out: &mut Outbox<RaftMessage>) {
        self.node.get_mut().timer_tick().for_each(|it| send(&self.peers, it, out));
    }

    fn receive(&mut self, from: usize, message: RaftMessage, out: &mut Outbox<RaftMessage>) {
        self.node.get_mut().receive(message, from).for_each(|it| send(&self.peers, it, out));
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<RaftMessage>) {
        let sent = self.node.get_mut().append(command.to_le_bytes().to_vec());
        sent.into_iter().flatten().for_each(|it| send(&self.peers, it, out));
    }

    fn restart(&mut self, _: &mut Outbox<RaftMessage>) {
        unreachable!("the node cannot restore its term and vote");
    }

    fn reconnect(&mut self, peer: usize, out: &mut Outbox<RaftMessage>) {
        let sent = self.node.get_mut().state_mut().reset_peer(peer);
        sent.into_iter().for_each(|it| send(&self.peers, it, out));
    }

    fn view(&self) -> View {
        let mut node = self.node.borrow_mut();
        let (term, leads) = (node.leader().1.id, node.is_leader());
        let commit = node.last_committed_log_index().id;
        let entries = (1..).map_while(|id| node.log_mut().get(LogIndex { id }));
        View::raft(term, leads, entries.map(|it| (it.term.id, crate::command(&it.data))), commit)
    }
}

#[test]
fn passes() {
    Test::new().ordered_links().no_disk().check::<Adapter>();
}
