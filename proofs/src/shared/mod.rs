//! The code that several families use. Each module imports only those declared before it.

// The types that describe a target, re-exported from `bisim-conformance`.
pub mod evidence;
// The check of mutual exclusion, for locks and counters.
pub(crate) mod exclusion;
// Re-exports of `bisim-conformance`, plus traits that the orphan rule requires in this crate.
pub mod cluster;
pub mod simulation;
// Mutants that follow one chosen run.
pub(crate) mod script;
// Test cases on the operating system's threads, and timed calls on the real clock.
pub(crate) mod real_threads;
// The check that a proved specification can simulate its model and its implementation.
pub(crate) mod ties;
pub(crate) mod words;
// The checks of the distributed lock, counter and queue.
pub(crate) mod store_clients;
// The printing of counterexamples as English sentences.
pub(crate) mod sentences;
// The checks of Raft, Zab and Multi-Paxos, and the wording of their counterexamples.
pub(crate) mod consensus;
// A target's entry in the catalogue.
pub(crate) mod entry;
