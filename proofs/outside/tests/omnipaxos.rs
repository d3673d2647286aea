//! OmniPaxos on links, against the model of one decided log.

// The two releases differ in their storage trait and in two methods.
#[cfg_attr(feature = "mended", path = "omnipaxos/mended.rs")]
#[cfg_attr(not(feature = "mended"), path = "omnipaxos/old.rs")]
mod release;

use ::omnipaxos::messages::Message;
use ::omnipaxos::storage::{Entry, NoSnapshot};
use ::omnipaxos::util::LogEntry;
use ::omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use bisim::consensus::Timeout;
use bisim::protocol::NodeId;
use bisim_conformance::cluster::Links;
use bisim_conformance::{Refines, Test};
use stateright::Model;

use self::release::Memory;
use crate::foreign::{self, COMMANDS, Engine, NODES, cluster};

#[derive(Clone, Debug)]
struct Command(u8);

impl Entry for Command {
    type Snapshot = NoSnapshot;
}

struct Server {
    pid: u64,
    paxos: OmniPaxos<Command, Memory>,
}

fn create(id: NodeId) -> Box<dyn Engine> {
    let (pid, nodes) = (u64::from(id.0) + 1, (1..=NODES.into()).collect());
    let cluster = ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None };
    let server =
        ServerConfig { pid, election_tick_timeout: 1, buffer_size: 8, ..ServerConfig::default() };
    Box::new(Server { pid, paxos: cluster.build_for_server(server, Memory::default()).unwrap() })
}

impl Engine for Server {
    fn timers(&self) -> &'static [Timeout] {
        &[Timeout::Heartbeat]
    }

    fn receive(&mut self, message: &foreign::Message) {
        self.paxos.handle_incoming(message.content());
    }

    fn fire(&mut self, _: Timeout) {
        self.paxos.tick();
    }

    fn propose(&mut self, command: u8) {
        self.paxos.append(Command(command)).expect("no change of members is pending");
    }

    fn reconnect(&mut self, peer: NodeId) {
        self.paxos.reconnected(u64::from(peer.0) + 1);
    }

    fn sent(&mut self) -> Vec<(NodeId, foreign::Message)> {
        let named = |message: Message<Command>| {
            let content = match &message {
                Message::SequencePaxos(paxos) => format!("{:?}", paxos.msg),
                Message::BLE(election) => format!("Heartbeat{:?}", election.msg),
            };
            let kind = content.split('(').next().unwrap_or_default();
            (NodeId(message.get_receiver() as u32 - 1), foreign::Message::new(kind, message))
        };
        release::take_outgoing(&mut self.paxos).into_iter().map(named).collect()
    }

    fn leads(&self) -> bool {
        release::leader(&self.paxos) == Some(self.pid)
    }

    fn decided(&self) -> Vec<u8> {
        let entries = self.paxos.read_decided_suffix(0).into_iter().flatten();
        entries
            .filter_map(|it| if let LogEntry::Decided(it) = it { Some(it.0) } else { None })
            .collect()
    }
}

/// A log that only grows. A node learns its next command, or one that it holds.
struct OneLog;

#[derive(Clone, Debug, PartialEq)]
struct Learn {
    index: usize,
    command: u8,
}

impl Model for OneLog {
    type State = Vec<u8>;
    type Action = Learn;

    fn init_states(&self) -> Vec<Vec<u8>> {
        vec![Vec::new()]
    }

    fn actions(&self, log: &Vec<u8>, actions: &mut Vec<Learn>) {
        actions.extend(log.iter().enumerate().map(|(index, &command)| Learn { index, command }));
        actions.extend(COMMANDS.map(|command| Learn { index: log.len(), command }));
    }

    fn next_state(&self, log: &Vec<u8>, Learn { index, command }: Learn) -> Option<Vec<u8>> {
        Some(log.iter().copied().chain((index == log.len()).then_some(command)).collect())
    }
}

#[test]
fn nodes_decide_one_log() {
    let claim = Refines::new(
        cluster::<Links<_>>(create),
        OneLog,
        |state| {
            let logs = state.sites.iter().flat_map(|site| &site.node).map(|node| &node.decided);
            logs.max_by_key(|log| log.len()).cloned().unwrap_or_default()
        },
        |_, &(index, command)| [Learn { index, command }],
    );
    crate::finds(&Test::new().cases(500).max_steps(600).sample(&claim), "disabled step");
}
