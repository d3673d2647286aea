//! Maps RPC clients and their server to the model `rpc`. Each step that a node reports is the
//! action of the same name. The check compares the epochs, the pending and completed calls, the
//! number of executions and the sent messages, and validates each reply.
//!
//! The procedure adds 1 to a counter, so its output identifies the execution. The mapping uses each
//! node's state from before its oldest pending write, because other nodes see no later state.

use bisim::protocol::NodeId;
use bisim::rpc::{CallId, Client, ClientStep, Message, Reply, Server, ServerStep};
use bisim::state_machine::Counter;
use bisim_models::rpc::rpc::{self as model, Action, Caller, Rpc, Semantics, Waiting};
use proptest::strategy::Strategy;

use super::scenarios::{PROMISES, RpcScope};
use crate::cluster::{
    ActionOf, Cluster, Envelope, NodeMapping, NodeRefinement as _, Nodes, NodesOf, Note, NotedBag,
    Output, Role, Site, StateOf, replies_hold, small,
};
use crate::refinement::{Exception, Mismatch};

/// A client or the server.
pub(super) type Node = Role<Client<Counter>, Server<Counter>>;

/// The refinement mapping from a cluster of RPC clients and their server to the model `rpc`.
pub struct RpcNodes;

impl NodeMapping for RpcNodes {
    type Node = Node;
    type Model = Rpc;
    type Network = NotedBag<Message<u64, u64>, model::Message>;
    type Scope = RpcScope;

    const CLAIM: &'static str = "the implementation refines rpc";
    /// One scope for each call semantics: exactly once, at most once and at least once.
    const EXPLORED: &'static [RpcScope] =
        &[RpcScope::small(2), RpcScope::small(1), RpcScope::small(0)];
    const SAMPLED: &'static str = "1 to 3 clients and a server, with each call semantics";
    const DONE: &'static str = "a call ended";
    const SERVER: Option<&'static str> = Some("server");

    fn cluster(&scope: &RpcScope) -> NodesOf<Self> {
        let server = Server::<Counter>::new(PROMISES[scope.semantics as usize]);
        let client = |_| Client::new(NodeId(scope.clients));
        let most = u64::from(Self::model(&scope).most_effects());
        let network = Default::default();
        let cluster = Cluster::of_clients(scope.clients, client, server, network, |_| vec![1])
            .with_crashes(scope.crashes)
            .keeping_before()
            .without_write_names()
            .bounded_by(move |node| match node {
                Role::Client(client) => client.last().number <= scope.calls.into(),
                Role::Server(server) => server.state().machine.0 <= most,
            });
        match scope.faulty {
            true => cluster,
            false => cluster.writing_at_once().keeping_messages().forgetting_replies(|_| true),
        }
    }

    fn model(scope: &RpcScope) -> Rpc {
        let semantics = Some(Semantics::ALL[scope.semantics as usize]);
        let (clients, calls, crashes) =
            (small(scope.clients), small(scope.calls), small(scope.crashes));
        Rpc { semantics, clients, calls, crashes }
    }

    fn map(nodes: &Nodes<Self>, state: &StateOf<Self>) -> model::State {
        let (server, clients) = state.sites.split_last().expect("there is a server");
        // Use the server's memory once its epoch has begun, or else its disk and the next epoch.
        let (known, ahead) = match seen(server) {
            Some(Role::Server(node)) if node.state().epoch.0 > 0 => (node.state(), 0),
            _ => (&server.disk.1, 1),
        };
        let mut first = vec![(0, 0); clients.len()];
        for (client, id) in known.answers.clients() {
            first[client.0 as usize] = (small(id.epoch.0), small(id.number));
        }
        model::State {
            semantics: Semantics::ALL[nodes.scope().semantics as usize],
            clients: clients.iter().map(|site| caller(site)).collect(),
            epoch: small(known.epoch.0 + ahead),
            effects: small(known.machine.0),
            completed: known.answers.calls().map(|(client, id)| call(client, id)).collect(),
            first,
            msgs: state.network.sent().clone(),
        }
    }

    fn actions(
        _: &Nodes<Self>,
        _: &StateOf<Self>,
        node: NodeId,
        step: &Role<ClientStep<u64>, ServerStep>,
    ) -> Vec<ActionOf<Self>> {
        vec![match *step {
            Role::Client(ClientStep::Call(_)) => Action::Call(small(node.0)),
            Role::Client(ClientStep::Return(id, effect)) => {
                Action::Return { id: call(node, id), effect: small(effect) }
            }
            Role::Client(ClientStep::Bind(id, epoch)) => {
                Action::Bind { id: call(node, id), epoch: small(epoch.0) }
            }
            Role::Client(ClientStep::GiveUp(id, epoch)) => {
                Action::GiveUp { id: call(node, id), epoch: small(epoch.0) }
            }
            Role::Server(ServerStep::Execute(client, id, bound)) => {
                Action::Execute { id: call(client, id), bound: small(bound.0) }
            }
            Role::Server(ServerStep::Refuse(client, id, bound)) => {
                Action::Refuse { id: call(client, id), bound: small(bound.0) }
            }
        }]
    }

    /// Maps a crash to no action if the node's epoch is not yet durable, as the restart reuses it.
    fn crash(before: &Site<Node>, node: NodeId) -> Option<Action> {
        match seen(before)? {
            Role::Client(client) => {
                (client.epoch().0 > 0).then_some(Action::CrashClient(small(node.0)))
            }
            Role::Server(server) => (server.state().epoch.0 > 0).then_some(Action::CrashServer),
        }
    }

    fn observe(
        _: &Nodes<Self>,
        _: &StateOf<Self>,
        output: &Output<Self::Node>,
        _: &StateOf<Self>,
    ) -> Result<(), Mismatch> {
        let takes = |step| output.steps.contains(&Role::Client(step));
        replies_hold(output, |reply| match *reply {
            Role::Client(Reply::Returned { id, output }) => takes(ClientStep::Return(id, output)),
            Role::Client(Reply::Unknown { id }) => output.steps.iter().any(
                |step| matches!(step, Role::Client(ClientStep::GiveUp(call, _)) if *call == id),
            ),
            Role::Server(()) => false,
        })
    }

    fn exceptions(scope: &RpcScope) -> Vec<Exception<Nodes<Self>>> {
        let notices = Semantics::ALL[scope.semantics as usize] == Semantics::AtMostOnce;
        let crash = Exception {
            name: "the server has crashed",
            reason: "a crash of a server whose whole state is on disk counts toward the bound on \
                     crashes, but does not change the model's state",
            applies: |_, state: &StateOf<Self>, action| {
                matches!(action, Action::CrashClient(_)) && state.crashes_left == 0
            },
        };
        if notices || scope.crashes == 0 { Vec::new() } else { vec![crash] }
    }

    fn scopes() -> impl Strategy<Value = RpcScope> {
        // The bounds on calls and crashes are too high for a sampled schedule to reach.
        let most = RpcScope { calls: 60, crashes: 20, faulty: true, ..RpcScope::small(0) };
        (1..=3_u32, 0..3_u32).prop_map(move |(clients, semantics)| RpcScope {
            semantics,
            clients,
            ..most
        })
    }
}

/// Returns the node as its peers can observe it: as it was before its oldest pending write.
fn seen(site: &Site<Node>) -> Option<&Node> {
    let before = site.pending.first().and_then(|pending| pending.before.as_ref());
    before.map(|before| &*before.node).or(site.node.as_ref())
}

fn caller(site: &Site<Node>) -> Caller {
    match seen(site) {
        Some(Role::Client(client)) if client.epoch().0 > 0 => Caller {
            epoch: small(client.epoch().0),
            last: small(client.last().number),
            bound: small(client.bound().0),
            waiting: client
                .waiting()
                .map(|(number, first, bound)| Waiting {
                    number: small(number),
                    first: small(first),
                    bound: small(bound.0),
                })
                .collect(),
        },
        _ => Caller { epoch: small(site.disk.0.0 + 1), last: 0, bound: 0, waiting: Vec::new() },
    }
}

fn call(client: NodeId, id: CallId) -> model::CallId {
    let client = small(client.0);
    model::CallId { client, epoch: small(id.epoch.0), number: small(id.number) }
}

impl Note<Message<u64, u64>> for model::Message {
    fn of(
        Envelope { from, to, message }: &Envelope<Message<u64, u64>>,
    ) -> impl IntoIterator<Item = Self> {
        Some(match *message {
            Message::Call { id, first, bound, .. } => {
                Self::Call { id: call(*from, id), first: small(first), bound: small(bound.0) }
            }
            Message::Answer { id, output } => {
                Self::Answer { id: call(*to, id), effect: small(output) }
            }
            Message::Refusal { id, bound, epoch } => {
                Self::Refusal { id: call(*to, id), bound: small(bound.0), epoch: small(epoch.0) }
            }
        })
    }
}
