//! Single-decree Paxos: the chain `consensus <- voting <- paxos`.

pub mod consensus;
pub mod voting;
pub mod paxos;
pub mod multi_paxos;
