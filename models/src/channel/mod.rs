//! Channels. `docs/algorithms/channel.md` and `docs/algorithms/select.md` explain them.

pub mod blocking_queue;
pub mod channel;
pub mod channel_futures;
pub mod fifo;
pub mod rendezvous;
pub mod select;
