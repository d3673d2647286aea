//! Algorithms in one file each, to read and to copy.
//!
//! No module uses another, so each file compiles alone. The test of the same name in `proofs/small`
//! checks each file, exactly as it is written here, against its model in `models/small`. The tests
//! in `proofs/tests/small` also check six of the files against the full models.

pub mod channel;
pub mod counter;
pub mod hash_ring;
#[expect(missing_docs, reason = "the text of a message or a type explains its fields")]
pub mod lease_lock;
#[expect(missing_docs, reason = "the text of a message or a type explains its fields")]
pub mod lease_queue;
#[cfg(not(target_family = "wasm"))]
pub mod mutex;
#[expect(missing_docs, reason = "the text of a message or a type explains its fields")]
pub mod paxos;
#[expect(missing_docs, reason = "the text of a message or a type explains its fields")]
pub mod raft;
#[expect(missing_docs, reason = "the text of a message or a type explains its fields")]
pub mod raft_membership;
pub mod thread_pool;
