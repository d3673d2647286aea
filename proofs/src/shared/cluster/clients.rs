//! Bounds and helpers for clusters in which each node serves a user, such as a store's clients.

use std::fmt::Debug;
use std::ops::RangeInclusive;

use bisim::protocol::{NodeId, Protocol};
use bisim::store::{Calls, Message, Operation, Request, Server, Store, Timer, Txn};
use proptest::strategy::Strategy;

use super::{Checked, Cluster, ClusterAction, ClusterState, Network, Output, Role, Site, scope};
use crate::refinement::Mismatch;

scope! {
    /// The limits that keep the state space of a cluster finite, where each node serves one user.
    Bounds {
        nodes: count("nodes that serve a user", (1, 8), [2; 3]),
        max: count("maximum number of updates per node, or of tasks or changes", (1, 250), [1; 3]),
        calls: count("maximum number of requests per node to the store", (0, 10_000), [4; 3]),
        timeouts: count("maximum total of retry and periodic timeouts", (0, 10_000), [2; 3]),
        crashes: count("most crashes, in total", (0, 1_000), [1; 3]),
        faulty: flag("messages may be lost or duplicated, and disk writes take time", false),
    }
}

impl Bounds {
    /// Small bounds for an exhaustive search: two nodes, one update each, and no faults.
    pub const SMALL: Self =
        Self { nodes: 2, max: 1, calls: 4, timeouts: 0, crashes: 0, faulty: false };

    /// Returns a proptest strategy of bounds for random runs. It draws `nodes` and `max` from the
    /// given ranges, enables faults, and sets generous limits on calls, timeouts and crashes.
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

    /// Returns whether a node has crashed, so that a client could mistake an old response for a new
    /// one. A `Cluster` reuses call ids after a restart, unlike a real driver and the simulator.
    pub(crate) fn reuses_call_ids<P: Checked, N>(self, state: &ClusterState<P, N>) -> bool {
        state.crashes_left < self.crashes
    }

    /// Returns `cluster` restricted to these bounds. The actions for which `repeats` is true count
    /// towards `timeouts`, and every node with its disk must satisfy `within`. Unless `faulty` is
    /// set, writes complete at once, no message is duplicated, and the network discards each
    /// message for which `ignored` says that its receiver will never act on it.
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

    /// Builds a bounded cluster of `nodes` copies of `client`, with a key-value store as the last
    /// node. `requests` returns the user's requests for the client with a given index. The store
    /// may change at most `changes` times.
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

/// A client of a key-value store that holds a lease and renews it.
pub trait Leaseholder: Checked + Protocol<Message = Message, Timer = Timer> {
    /// Returns the client's record of the requests that it has sent to the store.
    fn calls(&self) -> &Calls;
}

/// The name of the check of [`replies_hold`].
pub(crate) const REPLIES: &str = "a reply agrees with the model";

/// Checks that each reply in `output` satisfies `holds`, which compares it with the model.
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

/// Creates node `id` of a cluster that has `clients` clients, followed by one store. For a client,
/// it calls `client` with the store's id.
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

/// Returns the key-value store of a cluster's running `nodes`, of which it must be the last.
///
/// # Errors
/// Returns a message if the last node is not a store, for example because the store has crashed.
pub fn store_of<'n, C>(nodes: &[&'n Role<C, Server>]) -> Result<&'n Store, String> {
    match nodes.last() {
        Some(Role::Server(server)) => Ok(server.store()),
        _ => Err("the store's node is not running".to_owned()),
    }
}

/// Converts a number of the implementation, such as a term or an index, to the `u8` that models
/// use.
///
/// # Panics
/// Panics if `number` does not fit in a `u8`, which means that the cluster's bounds are too large.
#[inline]
pub fn small(number: impl TryInto<u8, Error: Debug>) -> u8 {
    number.try_into().expect("a scope bounds the numbers")
}

/// Returns the transaction in `message`, or `None` if the message is not a transaction request.
pub fn txn_in(message: &mut Message) -> Option<&mut Txn> {
    match message {
        Message::Request { request: Request::Operation(Operation::Txn(txn)), .. } => Some(txn),
        _ => None,
    }
}
