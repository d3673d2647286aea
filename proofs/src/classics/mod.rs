//! Published models without an implementation. They are described in
//! `models/src/classics/README.md`.

pub mod abstract_lock;
pub mod dijkstra_mutex;
pub mod bakery;
pub mod lamport_mutex;
pub mod readers_writers;
pub mod peterson;
pub mod two_phase_commit;
pub mod termination_detection;
