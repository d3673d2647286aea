//! The settings of simulated replicas, drawn for each seed.

use std::fmt;

use bisim::replica::Replica;
use bisim::session::Limits;

use super::{Clients, Rng, Store};

/// The settings of the replicas in one simulated run, drawn at random from its seed: the snapshot
/// interval, the log entries kept, and the limits on sessions and on undecided commands.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaSettings {
    pub(crate) snapshot_every: u64,
    pub(crate) kept: u64,
    pub(crate) sessions: Limits,
    pub(crate) most_undecided: usize,
}

impl ReplicaSettings {
    /// Draws random settings, often small enough that a run of a few seconds reaches their limits.
    pub(crate) fn draw(rng: &mut Rng) -> Self {
        type Usual = Replica<(), Store>;
        let snapshot_every = rng.one_of([1, 4, 30, Usual::SNAPSHOT_EVERY]);
        let clients = rng.one_of([5, Limits::default().clients]);
        Self {
            snapshot_every,
            kept: rng.one_of([0, snapshot_every]),
            sessions: Limits { clients, in_flight: rng.one_of([1, 1, 2]) },
            most_undecided: if rng.permille(250) { 64 } else { Usual::MOST_UNDECIDED },
        }
    }

    /// Creates clients that use these limits.
    pub(crate) fn clients(&self) -> Clients {
        Clients::pipelined(self.sessions.in_flight)
    }

    /// Creates a replica with these limits.
    pub(crate) fn replica<C>(&self, core: C) -> Replica<C, Store> {
        Replica::new(core)
            .with_snapshots(self.snapshot_every, self.kept)
            .with_sessions(self.sessions)
            .with_most_undecided(self.most_undecided)
    }
}

impl fmt::Display for ReplicaSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { snapshot_every, kept, sessions, most_undecided } = self;
        let Limits { clients, in_flight } = sessions;
        write!(f, "snapshot interval {snapshot_every}, {kept} entries kept, {clients} sessions ")?;
        write!(f, "with {in_flight} commands in flight, at most {most_undecided} bytes undecided")
    }
}
