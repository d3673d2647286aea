//! Clusters of replicas of a key-value store, for every consensus algorithm.

use std::ops::RangeInclusive;
use std::sync::Arc;

use bisim::consensus::{Consensus, Members, Request};
use bisim::protocol::{NodeId, Protocol};
use bisim::replica::{Replica, Reply};
use bisim::state_machine::{Command, LoggedOf};

use super::{
    Agreement, Clients, Micros, Observer, Operation, Outcome, ReplicaSettings, Rng, Simulated,
    Store,
};
use crate::cluster::{Checked, Situation};

/// A consensus algorithm that [`Replicas`] can simulate. Its nodes are created from only their id
/// and the cluster's members.
pub trait Algorithm: Consensus<Command = LoggedOf<Store>> {
    /// Whether the algorithm needs ordered connections, as TCP provides; see [`Simulated::LINKS`].
    const LINKS: bool;
    /// Whether the algorithm is safe under any timing, so that the simulator may fire timers early;
    /// see [`Simulated::ASYNCHRONOUS`].
    const ASYNCHRONOUS: bool = false;

    /// Creates the node `id` of a cluster with these `members`, in its initial state.
    fn node(id: NodeId, members: Arc<Members>) -> Self;

    /// Returns the range from which the duration of `timer` is drawn, in microseconds.
    fn timer(timer: &Self::Timer) -> RangeInclusive<Micros>;

    /// Returns an observer that checks each event of replicas with these settings, or `None` for no
    /// such checks; see [`Simulated::observer`].
    fn observer(_settings: ReplicaSettings) -> Option<Box<dyn Observer<Replica<Self, Store>>>> {
        None
    }

    /// Returns the rare states that the simulated runs should reach; see [`Simulated::situations`].
    fn situations() -> Vec<Situation<Replica<Self, Store>>> {
        Vec::new()
    }
}

/// A simulated cluster that replicates a key-value store with the consensus algorithm `A`.
pub struct Replicas<A> {
    members: Arc<Members>,
    settings: ReplicaSettings,
    algorithm: std::marker::PhantomData<A>,
}

impl<A: Algorithm> Simulated for Replicas<A>
where
    Replica<A, Store>: Checked
        + Protocol<Timer = A::Timer, Request = Request<Command<Operation>>, Reply = Reply<Outcome>>,
{
    type Node = Replica<A, Store>;
    type Workload = Clients;
    type Invariants = Agreement;

    const LINKS: bool = A::LINKS;
    const ASYNCHRONOUS: bool = A::ASYNCHRONOUS;

    fn draw(rng: &mut Rng, nodes: u32) -> Self {
        let (members, settings) = (Arc::new(Members::first(nodes)), ReplicaSettings::draw(rng));
        Self { members, settings, algorithm: std::marker::PhantomData }
    }

    fn describe(&self) -> String {
        self.settings.to_string()
    }

    fn node(&self, id: NodeId, _life: u64) -> Self::Node {
        self.settings.replica(A::node(id, Arc::clone(&self.members)))
    }

    fn timer(timer: &A::Timer) -> RangeInclusive<Micros> {
        A::timer(timer)
    }

    fn workload(&self, _nodes: u32) -> Clients {
        self.settings.clients()
    }

    fn invariants(&self) -> Agreement {
        Agreement::default()
    }

    fn observer(&self) -> Option<Box<dyn Observer<Self::Node>>> {
        A::observer(self.settings)
    }

    fn situations() -> Vec<Situation<Self::Node>> {
        A::situations()
    }
}
