//! The layer around Raft, Zab and Multi-Paxos: changes of members, and reads.

pub mod reconfiguration;
pub mod read_index;

mod sampled;
