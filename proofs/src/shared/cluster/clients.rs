//! Clusters whose nodes have users, and among them the clients of one store.

use std::fmt::Debug;
use std::ops::RangeInclusive;

use bisim::protocol::{NodeId, Protocol};
use bisim::store::{Calls, Message, Operation, Request, Server, Store, Timer, Txn};
use proptest::strategy::Strategy;

use super::{Checked, Cluster, ClusterAction, ClusterState, Network, Output, Role, Site, scope};
use crate::refinement::Mismatch;

scope! {
    /// The bounds of a cluster whose nodes have users.
    Bounds {
        nodes: count("nodes with a user", (1, 8), [2; 3]),
        max: count("updates for each node, tasks, or changes", (1, 250), [1; 3]),
        calls: count("requests of each node to a store", (0, 10_000), [4; 3]),
        timeouts: count("timers that repeat something, in all", (0, 10_000), [2; 3]),
        crashes: count("crashes in all", (0, 1_000), [1; 3]),
        faulty: flag("messages are lost and doubled, writes take time", false),
    }
}

impl Bounds {
    /// Two nodes without faults.
    pub const SMALL: Self =
        Self { nodes: 2, max: 1, calls: 4, timeouts: 0, crashes: 0, faulty: false };

    /// More of everything than a schedule can use.
    pub fn sampled(
        nodes: RangeInclusive<u32>,
        max: RangeInclusive<u32>,
    ) -> impl Strategy<Value = Self> {
        let (calls, timeouts) = (10_000, 10_000);
        (nodes, max).prop_map(move |(nodes, max)| Self {
            nodes,
            max,
            calls,
            timeouts,
            crashes: 20,
            faulty: true,
        })
    }

    /// Returns whether a client with a lease may take an answer to its earlier life for a new one.
    /// A cluster restarts it with the same call ids, which a real driver and the simulator avoid.
    pub(crate) fn reuses_call_ids<P: Checked, N>(self, state: &ClusterState<P, N>) -> bool {
        state.crashes_left < self.crashes
    }

    /// Bounds a cluster: the timers that `repeat`, and the sites. The nodes ignore some messages
    /// now and for ever.
    pub fn bound<P: Checked, N: Network<P::Message> + Sync + 'static>(
        self,
        cluster: Cluster<P, N>,
        repeats: fn(&ClusterAction<P>) -> bool,
        within: impl Fn(&Site<P>) -> bool + Send + Sync + 'static,
        ignored: fn(&P, &P::Message) -> bool,
    ) -> Cluster<P, N> {
        let cluster =
            cluster.with_crashes(self.crashes).counting(repeats).exploring(move |state| {
                state.counted <= self.timeouts && state.sites.iter().all(|site| within(site))
            });
        if self.faulty {
            return cluster;
        }
        cluster.writing_at_once().delivering_once().forgetting_replies(|_| true).discarding(ignored)
    }

    /// Clients with leases, the requests of their users, and a store as the last node, which
    /// changes at most `changes` times.
    pub fn with_leases<C: Leaseholder, N: Network<Message> + Sync + 'static>(
        self,
        client: &C,
        requests: impl Fn(u32) -> Vec<C::Request>,
        network: N,
        changes: u64,
    ) -> Cluster<Role<C, Server>, N> {
        self.bound(
            Cluster::of_clients(
                self.nodes,
                |_| client.clone(),
                Server::default(),
                network,
                requests,
            ),
            |action| match action {
                ClusterAction::Fire { timer: Role::Client(timer), .. } => {
                    matches!(timer, Timer::Renew | Timer::Retry)
                }
                _ => false,
            },
            move |site| match &site.node {
                Some(Role::Client(client)) => client.calls().count() <= self.calls.into(),
                // The revision of an empty store is 1.
                _ => site.disk.1.revision().0 <= changes.saturating_add(1),
            },
            |node, message| match (node, message) {
                (Role::Client(client), Message::Response { id, .. }) => {
                    !client.calls().waits_for(*id)
                }
                _ => false,
            },
        )
    }
}

/// A client of a store that keeps a lease alive.
pub trait Leaseholder: Checked + Protocol<Message = Message, Timer = Timer> {
    /// Its requests to the store.
    fn calls(&self) -> &Calls;
}

/// The name of the check of [`replies_hold`].
pub(crate) const REPLIES: &str = "a reply agrees with the model";

/// Checks that the model explains each reply of a step.
pub(crate) fn replies_hold<P: Checked>(
    output: &Output<P>,
    holds: impl Fn(&P::Reply) -> bool,
) -> Result<(), Mismatch> {
    output.replies.iter().try_for_each(|reply| {
        Mismatch::unless(holds(reply), REPLIES, || {
            format!("{} replies {reply:?} with the steps {:?}", output.node, output.steps)
        })
    })
}

/// The node `id` of so many clients and their store, which is the last node.
pub fn client_or_store<C>(
    NodeId(id): NodeId,
    clients: u32,
    client: impl FnOnce(NodeId) -> C,
) -> Role<C, Server> {
    match id < clients {
        true => Role::Client(client(NodeId(clients))),
        false => Role::Server(Server::default()),
    }
}

/// The store of clients, which is the last node.
///
/// # Errors
/// No store runs.
pub fn store_of<'n, C>(nodes: &[&'n Role<C, Server>]) -> Result<&'n Store, String> {
    match nodes.last() {
        Some(Role::Server(server)) => Ok(server.store()),
        _ => Err("no store runs".to_owned()),
    }
}

/// A number of a cluster as a number of its model.
///
/// # Panics
/// The bounds of the cluster let the number grow beyond the model's.
pub fn small(number: impl TryInto<u8, Error: Debug>) -> u8 {
    number.try_into().expect("a scope bounds the numbers")
}

/// The transaction that a message asks the store for.
pub fn txn_in(message: &mut Message) -> Option<&mut Txn> {
    match message {
        Message::Request { request: Request::Operation(Operation::Txn(txn)), .. } => Some(txn),
        _ => None,
    }
}
