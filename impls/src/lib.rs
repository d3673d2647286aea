//! Reference implementations of concurrent and distributed algorithms.
//!
//! Each algorithm is written to be read beside its paper and its model, and is meant to be used.
//! The shared-memory algorithms (feature `std`, on by default) stand on the facade [`sync`], so
//! that the same source is also compiled on the types of two schedule explorers. The protocols
//! are state machines without any input or output, on `core` and `alloc` alone.
//!
//! The folder `impls/examples` has a short program for each module, such as
//! `cargo run -p bisim --example raft`:
//!
//! | example | what it shows |
//! |---|---|
//! | `lock` | a deadlock, and the order of locks that avoids it |
//! | `counter` | the time that an addition takes in each counter |
//! | `distributed_counter` | three nodes that count together, also while one is cut off |
//! | `channel` | lines that are written in batches: a `select` with a timeout |
//! | `scheduler` | work that divides itself, and a task that fails |
//! | `distributed_tasks` | tasks for workers on several machines, one of which crashes |
//! | `hash_ring` | the keys that move when a node goes, and the requests for a hot key |
//! | `paxos` | every message, when two nodes propose different values |
//! | `raft` | three servers, their driver, a client that repeats its commands, and crashes |
//! | `rpc` | the same calls with each promise, over a network that loses messages |

#![cfg_attr(not(feature = "std"), no_std)]
#![deny(unsafe_code)]

#[cfg(not(any(model_loom, model_shuttle)))]
extern crate alloc;

#[cfg(feature = "std")]
pub mod channel;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod consensus;
#[cfg(feature = "std")]
pub mod counter;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod hash_ring;
#[cfg(feature = "std")]
#[expect(unsafe_code, reason = "shared memory; each block says why it is sound")]
pub mod lock;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod paxos;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod protocol;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod raft;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod replica;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod rpc;
#[cfg(feature = "std")]
#[expect(unsafe_code, reason = "shared memory; each block says why it is sound")]
pub mod scheduler;
#[cfg(all(feature = "service", not(any(model_loom, model_shuttle))))]
pub mod service;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod session;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod state_machine;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod store;
#[cfg(feature = "std")]
pub mod sync;
#[cfg(not(any(model_loom, model_shuttle)))]
pub mod zab;
