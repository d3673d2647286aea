//! The interface of omnipaxos 0.2.3 and 0.2.4.

use std::{cell::RefCell, rc::Rc};

use omnipaxos::storage::{NoSnapshot, StopSign, Storage, StorageOp, StorageResult};
use omnipaxos::{ballot_leader_election::Ballot, messages::Message};
use omnipaxos_storage::memory_storage::MemoryStorage;

use super::adapter::{Command, Node};

pub fn take_outgoing(node: &mut Node) -> Vec<Message<Command>> {
    let mut messages = Vec::new();
    node.take_outgoing_messages(&mut messages);
    messages
}

pub fn leader(node: &Node) -> Option<u64> {
    node.get_current_leader().map(|(pid, _)| pid)
}

/// The crate's storage in memory. Clones share it, so that it outlives a node.
#[derive(Clone, Default)]
pub struct Disk(Rc<RefCell<MemoryStorage<Command>>>);

/// Defines methods that call the shared storage.
macro_rules! forward {
    ($this:ty; $($name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {$(
        fn $name(self: $this, $($argument: $type),*) -> StorageResult<$result> {
            self.0.borrow_mut().$name($($argument),*)
        }
    )*};
}

impl Storage<Command> for Disk {
    forward! { &mut Self;
        write_atomically(operations: Vec<StorageOp<Command>>) -> ();
        append_entry(entry: Command) -> ();
        append_entries(entries: Vec<Command>) -> ();
        append_on_prefix(from: usize, entries: Vec<Command>) -> ();
        set_promise(ballot: Ballot) -> ();
        set_decided_idx(index: usize) -> ();
        set_accepted_round(ballot: Ballot) -> ();
        set_stopsign(sign: Option<StopSign>) -> ();
        trim(index: usize) -> ();
        set_compacted_idx(index: usize) -> ();
        set_snapshot(snapshot: Option<NoSnapshot>) -> ();
    }
    forward! { &Self;
        get_entries(from: usize, to: usize) -> Vec<Command>;
        get_suffix(from: usize) -> Vec<Command>;
        get_log_len() -> usize;
        get_promise() -> Option<Ballot>;
        get_decided_idx() -> usize;
        get_accepted_round() -> Option<Ballot>;
        get_stopsign() -> Option<StopSign>;
        get_compacted_idx() -> usize;
        get_snapshot() -> Option<NoSnapshot>;
    }
}
