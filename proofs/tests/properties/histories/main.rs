//! Linearizability checks of the primitives' public calls.
//!
//! A conformance check passes if the code and its model break a promise in the same way. These
//! tests use no model. Each specification is written from the item's documentation.

mod channels;
mod check;
mod deque;
mod locks;
#[expect(dead_code, reason = "these tests need only the seed")]
#[path = "../runner/sampling.rs"]
mod sampling;
mod task_queue;
mod timers;
