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

/// An algorithm whose nodes need to know nothing but their members.
pub trait Algorithm: Consensus<Command = LoggedOf<Store>> {
    /// See [`Simulated::LINKS`].
    const LINKS: bool;
    /// See [`Simulated::ASYNCHRONOUS`].
    const ASYNCHRONOUS: bool = false;

    /// A node.
    fn node(id: NodeId, members: Arc<Members>) -> Self;

    /// Between which bounds a timer runs.
    fn timer(timer: &Self::Timer) -> RangeInclusive<Micros>;

    /// See [`Simulated::observer`].
    fn observer(_settings: ReplicaSettings) -> Option<Box<dyn Observer<Replica<Self, Store>>>> {
        None
    }

    /// See [`Simulated::situations`].
    fn situations() -> Vec<Situation<Replica<Self, Store>>> {
        Vec::new()
    }
}

/// A cluster of replicas.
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
