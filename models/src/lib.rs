//! Stateright models of concurrent and distributed algorithms, written to be read beside their
//! papers.
//!
//! Each model is a [`stateright::Model`] on a small value-type state, and implements the suite's
//! [`Spec`](common::Spec): one function per action that holds guard and effect together. Nothing
//! here knows the implementations; only `bisim-proofs` sees both.

#![forbid(unsafe_code)]

#[cfg(feature = "algorithms")]
pub mod channel;
#[cfg(feature = "algorithms")]
pub mod classics;
pub mod common;
#[cfg(feature = "algorithms")]
pub mod counter;
#[cfg(feature = "algorithms")]
pub mod hash_ring;
#[cfg(feature = "algorithms")]
pub mod lock;
#[cfg(feature = "algorithms")]
pub mod paxos;
#[cfg(feature = "algorithms")]
pub mod raft;
#[cfg(feature = "algorithms")]
pub mod rpc;
#[cfg(feature = "algorithms")]
pub mod scheduler;
pub mod scope;
#[cfg(feature = "algorithms")]
pub mod service;
#[cfg(feature = "algorithms")]
pub mod zab;
