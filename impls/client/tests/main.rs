//! Tests on real etcd servers, which they start. Without one on the PATH they are skipped; with
//! `CI=true` they fail.

#![expect(clippy::unwrap_used, reason = "a test may panic")]

mod connection;
mod cost;
mod counter;
mod crowd;
mod deleted;
mod deployment;
mod differential;
mod examples;
mod faults;
mod lock;
mod queue;
mod refusals;
mod released;
mod security;
mod server;
