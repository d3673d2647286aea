//! Plain Stateright models in one file each, to read and to copy.
//!
//! No module uses another, and each needs only Stateright. The file of the same name in
//! `proofs/small` searches the model, and checks the code of `impls/small` against it.

#![forbid(unsafe_code)]
#![expect(missing_docs, reason = "the text of a step or a type explains its fields")]

pub mod channel;
pub mod counter;
pub mod hash_ring;
pub mod lease_lock;
pub mod lease_queue;
pub mod mutex;
pub mod paxos;
pub mod raft;
pub mod raft_membership;
pub mod thread_pool;
