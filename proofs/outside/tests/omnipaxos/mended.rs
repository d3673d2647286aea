//! The interface of omnipaxos 0.2.3.

use ::omnipaxos::OmniPaxos;
use ::omnipaxos::messages::Message;

use super::Command;

pub type Memory = omnipaxos_storage::memory_storage::MemoryStorage<Command>;

pub fn take_outgoing(paxos: &mut OmniPaxos<Command, Memory>) -> Vec<Message<Command>> {
    let mut messages = Vec::new();
    paxos.take_outgoing_messages(&mut messages);
    messages
}

pub fn leader(paxos: &OmniPaxos<Command, Memory>) -> Option<u64> {
    paxos.get_current_leader().map(|(pid, _)| pid)
}
