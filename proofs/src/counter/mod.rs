//! The counters. The shipped ones are described in `impls/src/counter/README.md`.

pub mod counter;
pub(crate) mod shared_counter;
pub mod striped_counter;
pub mod g_counter;
pub mod pn_counter;
pub mod escrow_counter;
pub mod replicated_counter;

pub mod gossip;
pub mod simulation;

mod edges;
mod gossip_amounts;
