//! Linearizability checks of the primitives' public calls.
//!
//! A conformance check passes if the code and its model break a promise in the same way. These
//! tests use none of those models. Each specification is written from the item's documentation.

mod channels;
mod deque;
mod locks;
mod specification;
mod task_queue;
mod timers;
