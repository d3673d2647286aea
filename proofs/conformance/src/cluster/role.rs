//! Two kinds of nodes in one cluster: clients and servers.

use std::marker::PhantomData;

use bisim::protocol::{Event, NodeId, Out, Protocol, WriteId};
use serde::{Deserialize, Serialize};

use super::{Checked, Cluster, ClusterState, Network, Shared, Site};

/// A client or a server, so that one cluster can run two protocols that share a message type. The
/// same enum tags their records, requests, replies, timers and steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Role<C, S> {
    /// A client node, or a value that belongs to one.
    Client(C),
    /// A server node, or a value that belongs to one.
    Server(S),
}

/// Converts a cluster's event to that of one role, or to `None` if it is for the other role.
macro_rules! event_of {
    ($role:ident, $disk:tt, $event:expr) => {
        match $event {
            Event::Recover(disks) => Some(Event::Recover(disks.$disk)),
            Event::Message { from, message } => Some(Event::Message { from, message }),
            Event::Fired(Role::$role(timer)) => Some(Event::Fired(timer)),
            Event::Request(Role::$role(request)) => Some(Event::Request(request)),
            Event::Durable(Role::$role(record)) => Some(Event::Durable(record)),
            Event::Disconnected(peer) => Some(Event::Disconnected(peer)),
            Event::Fired(_) | Event::Request(_) | Event::Durable(_) => None,
        }
    };
}

/// Adapts a cluster's output buffer so that the nodes of one role can emit effects into it.
macro_rules! out_of {
    ($role:ident, $node:ident, $other:ident, $out:ident) => {
        struct $out<'o, Other, O>(&'o mut O, PhantomData<Other>);

        impl<C, S, O> Out<$node> for $out<'_, $other, O>
        where
            C: Protocol,
            S: Protocol<Message = C::Message>,
            O: Out<Role<C, S>>,
        {
            fn write(&mut self, record: $node::Record) -> WriteId {
                self.0.write(Role::$role(record))
            }

            fn write_behind(&mut self, record: $node::Record) -> WriteId {
                self.0.write_behind(Role::$role(record))
            }

            fn latest_write(&self) -> Option<WriteId> {
                self.0.latest_write()
            }

            fn send(&mut self, after: impl Into<Option<WriteId>>, to: NodeId, m: C::Message) {
                self.0.send(after, to, m);
            }

            fn reply(&mut self, after: impl Into<Option<WriteId>>, reply: $node::Reply) {
                self.0.reply(after, Role::$role(reply));
            }

            fn step(
                &mut self,
                after: impl Into<Option<WriteId>>,
                step: impl FnOnce() -> $node::Step,
            ) {
                self.0.step(after, || Role::$role(step()));
            }

            fn disconnect(&mut self, peer: NodeId) {
                self.0.disconnect(peer);
            }

            fn arm(&mut self, timer: $node::Timer) {
                self.0.arm(Role::$role(timer));
            }

            fn cancel(&mut self, timer: $node::Timer) {
                self.0.cancel(Role::$role(timer));
            }

            fn ignore(&mut self, why: $node::Ignored) {
                self.0.ignore(Role::$role(why));
            }
        }
    };
}

out_of!(Client, C, S, ClientOut);
out_of!(Server, S, C, ServerOut);

impl<C: Protocol, S: Protocol<Message = C::Message>> Protocol for Role<C, S> {
    type Durable = (C::Durable, S::Durable);
    type Record = Role<C::Record, S::Record>;
    type Message = C::Message;
    type Request = Role<C::Request, S::Request>;
    type Reply = Role<C::Reply, S::Reply>;
    type Timer = Role<C::Timer, S::Timer>;
    type Step = Role<C::Step, S::Step>;
    type Ignored = Role<C::Ignored, S::Ignored>;

    fn apply((client, server): &mut Self::Durable, record: &Self::Record) {
        match record {
            Role::Client(record) => C::apply(client, record),
            Role::Server(record) => S::apply(server, record),
        }
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        match self {
            Role::Client(node) => {
                let Some(event) = event_of!(Client, 0, event) else { return };
                node.handle(event, &mut ClientOut::<S, O>(out, PhantomData));
            }
            Role::Server(node) => {
                let Some(event) = event_of!(Server, 1, event) else { return };
                node.handle(event, &mut ServerOut::<C, O>(out, PhantomData));
            }
        }
    }
}

impl<C, S, N> Cluster<Role<C, S>, N>
where
    C: Checked,
    S: Checked + Protocol<Message = C::Message>,
    N: Network<C::Message>,
{
    /// Creates a cluster of `clients` client nodes, followed by `server` as the last node. Client
    /// `i` is `client(i)`, and may receive the requests `requests(i)`.
    pub fn of_clients(
        clients: u32,
        client: impl Fn(u32) -> C,
        server: S,
        network: N,
        requests: impl Fn(u32) -> Vec<C::Request>,
    ) -> Self {
        let nodes = (0..clients).map(|id| Role::Client(client(id))).chain([Role::Server(server)]);
        let requests = (0..clients).flat_map(|id| {
            requests(id).into_iter().map(move |request| (NodeId(id), Role::Client(request)))
        });
        Self::new(nodes.collect(), network).with_requests(requests.collect())
    }
}

impl<C: Checked, S: Checked + Protocol<Message = C::Message>, N> ClusterState<Role<C, S>, N> {
    /// Returns the server with its disk. The server is the last node of the cluster.
    pub fn server(&self) -> &Site<Role<C, S>> {
        self.sites.last().expect("there is a server")
    }

    /// Returns the client nodes in the order of their ids, with `None` for each crashed one.
    pub fn clients(&self) -> impl Iterator<Item = Option<&C>> {
        self.sites[..self.sites.len() - 1].iter().map(|site| Self::client(site))
    }

    fn client(site: &Shared<Site<Role<C, S>>>) -> Option<&C> {
        match &site.node {
            Some(Role::Client(client)) => Some(client),
            _ => None,
        }
    }
}
