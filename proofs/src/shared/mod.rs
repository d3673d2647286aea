//! The code that several families use. Each module imports only those declared before it.

// The types that describe a target, re-exported from `bisim-conformance`.
pub mod evidence;
// The check of mutual exclusion, for locks and counters.
pub(crate) mod exclusion;
// Two more modules of `bisim-conformance`, with the traits that the orphan rule keeps here.
pub mod cluster;
pub mod simulation;
// Cases on the operating system's threads, and timed calls on the real clock.
pub(crate) mod real_threads;
// The check that a proved specification follows its model and its code.
pub(crate) mod ties;
// The checks of the distributed lock, counter and queue.
pub(crate) mod store_clients;
// Counterexamples as sentences.
pub(crate) mod sentences;
// The checks of Raft, Zab and Multi-Paxos, and the wording of their counterexamples.
pub(crate) mod consensus;
// A target's entry in the catalogue.
pub(crate) mod entry;
