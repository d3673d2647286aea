//! The interface of omnipaxos 0.2.0.

use ::omnipaxos::ballot_leader_election::Ballot;
use ::omnipaxos::messages::Message;
use ::omnipaxos::storage::{NoSnapshot, StopSign, Storage, StorageResult};

use super::adapter::{Command, Node};

pub fn take_outgoing(paxos: &mut Node) -> Vec<Message<Command>> {
    paxos.outgoing_messages()
}

pub fn leader(paxos: &Node) -> Option<u64> {
    paxos.get_current_leader()
}

/// A storage for a log that is never compacted or stopped. It does not outlive its node.
#[derive(Clone, Default)]
pub struct Disk {
    log: Vec<Command>,
    promise: Option<Ballot>,
    accepted: Option<Ballot>,
    decided: u64,
}

impl Storage<Command> for Disk {
    fn append_entry(&mut self, entry: Command) -> StorageResult<u64> {
        self.append_entries(vec![entry])
    }

    fn append_entries(&mut self, entries: Vec<Command>) -> StorageResult<u64> {
        self.log.extend(entries);
        self.get_log_len()
    }

    fn append_on_prefix(&mut self, from: u64, entries: Vec<Command>) -> StorageResult<u64> {
        self.log.truncate(from as usize);
        self.append_entries(entries)
    }

    fn set_promise(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.promise = Some(ballot);
        Ok(())
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.promise)
    }

    fn set_decided_idx(&mut self, index: u64) -> StorageResult<()> {
        self.decided = index;
        Ok(())
    }

    fn get_decided_idx(&self) -> StorageResult<u64> {
        Ok(self.decided)
    }

    fn set_accepted_round(&mut self, ballot: Ballot) -> StorageResult<()> {
        self.accepted = Some(ballot);
        Ok(())
    }

    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.accepted)
    }

    fn get_entries(&self, from: u64, to: u64) -> StorageResult<Vec<Command>> {
        Ok(self.log.get(from as usize..to as usize).unwrap_or_default().to_vec())
    }

    fn get_log_len(&self) -> StorageResult<u64> {
        Ok(self.log.len() as u64)
    }

    fn get_suffix(&self, from: u64) -> StorageResult<Vec<Command>> {
        self.get_entries(from, self.log.len() as u64)
    }

    fn set_stopsign(&mut self, _: Option<StopSign>) -> StorageResult<()> {
        Ok(())
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(None)
    }

    fn trim(&mut self, _: u64) -> StorageResult<()> {
        Err("the log is never compacted".into())
    }

    fn set_compacted_idx(&mut self, _: u64) -> StorageResult<()> {
        Ok(())
    }

    fn get_compacted_idx(&self) -> StorageResult<u64> {
        Ok(0)
    }

    fn set_snapshot(&mut self, _: Option<NoSnapshot>) -> StorageResult<()> {
        Ok(())
    }

    fn get_snapshot(&self) -> StorageResult<Option<NoSnapshot>> {
        Ok(None)
    }
}
