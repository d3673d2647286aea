//! Algorithms in one file each, to read and to copy.
//!
//! No module uses another, so each file compiles alone. The crate `bisim-small-proofs` checks the
//! properties and the steps of the files, exactly as they are written here.

pub mod counter;
pub mod hash_ring;
#[cfg(not(target_family = "wasm"))]
pub mod mutex;
#[expect(missing_docs, reason = "the text of a message or a type explains its fields")]
pub mod paxos;
#[expect(missing_docs, reason = "the text of a message or a type explains its fields")]
pub mod raft;
pub mod thread_pool;
