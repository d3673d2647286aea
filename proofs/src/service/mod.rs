//! The layer around Raft, Zab and Multi-Paxos: changes of members, and reads.

pub mod read_index;
pub mod reconfiguration;
mod sampled;
