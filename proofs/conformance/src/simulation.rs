//! A deterministic simulator that runs a cluster of real protocol nodes and their users in virtual
//! time, and injects random faults.
//!
//! A run has two phases. In the *fault phase*, the network loses, duplicates and delays messages,
//! and is partitioned in one or both directions. Nodes crash and lose everything that is not on
//! their disks, including a partly written record. Processes pause, disks become slow or full, and
//! clocks drift. The invariants must hold throughout. In the *recovery phase*, a majority of the
//! nodes is healed, and the others stay crashed or disconnected. Every user must then get a reply
//! within [`PATIENCE`]. Finally the healed nodes must agree, and the [`Workload`] checks the
//! replies that the users received, for example that they are linearizable.
//!
//! Each seed selects its own kinds and rates of faults. Some messages arrive seconds late, and some
//! faults are injected right after the [`Situation`]s that the protocol marks as critical.
//!
//! In some protocols, each user runs on a client node ([`Workload::LOCAL`]). The recovery phase
//! then heals all servers and some of the clients.
//!
//! [`Hardware`] limits the bandwidth of links and disks, and [`Clock`] makes computation take time.
//! A [`Script`] runs the requests and faults that a test chooses, instead of random ones.
//!
//! The same seed gives the same run, event for event, on every machine, and [`Summary::hash`]
//! confirms it. The simulator never reads a real clock.
//!
//! [`Situation`]: crate::cluster::Situation

pub use crate::rng::Rng;
pub use crate::simulator::*;

/// The simulation of [`bisim::service`]. It runs members with small random limits, clients that
/// send commands and reads, and an operator that transfers leadership and changes the membership.
///
/// Run it with `shipped::<Service<Member<Raft, Table>>>`. To simulate a protocol that wraps each
/// member, implement [`Driver`](service::Driver) for it.
pub mod service {
    pub use crate::service::*;
}
