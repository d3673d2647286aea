//! The channels. The mapping table is in `impls/src/channel/README.md`.

pub mod channel;
pub mod rendezvous;
pub mod select;
pub mod fifo;
pub mod blocking_queue;
