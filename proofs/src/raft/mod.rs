//! Raft. The README of `impls/src/raft` maps paper, model, code and evidence.

pub mod raft;

pub mod etcd;
