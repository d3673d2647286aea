//! The channels. Each target's `rules.toml` relates its model to its code.

pub mod channel;
pub mod rendezvous;
pub mod select;
pub mod fifo;
pub mod blocking_queue;

mod timeouts;
