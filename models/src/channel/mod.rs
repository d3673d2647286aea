//! Channels. The problem, the picture and the mapping from model to code are in
//! `impls/src/channel/README.md`.

pub mod blocking_queue;
pub mod channel;
pub mod fifo;
pub mod rendezvous;
pub mod select;
