//! Checks each file of `bisim-small`, unchanged, against its model.
//!
//! The library holds the parts that also run in a browser. The tests hold the sampling and the
//! searches.

pub mod cluster;
pub mod edits;
pub mod hash_ring;
pub mod paxos;
pub mod raft;

// The macros name this crate through `$crate`.
#[doc(hidden)]
pub use bisim_small;

// For each small file, a macro such as `raft_copies!`. The module `edits` describes them.
include!(concat!(env!("OUT_DIR"), "/copies.rs"));

#[cfg(doctest)]
#[doc = include_str!("../../../../docs/one-pair.md")]
mod one_pair {}
