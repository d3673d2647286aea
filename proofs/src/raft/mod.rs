//! Raft. The README of `impls/src/raft` maps paper, model, code and evidence.

pub mod etcd;
pub mod raft;
