//! Maps the counter's clients and their store to the model `replicated-counter`. A client takes
//! `Begin` when it starts an add and `Learn` at a response, and the store's transaction is
//! `Execute`. The check compares the stored keys, the clients' states and the sent messages.
//!
//! The store's first revision is 1, and the first change of the counter makes revision 2, which is
//! 1 in the model. The map reads the keys as a client does.

use bisim::counter::replicated_counter::{Add, Added, Client, Retry, Seen, Step};
use bisim::protocol::NodeId;
use bisim::store::{
    Compare, Executed, Message, Operation, Property, Request, Revision, Server, Store, Txn,
};
use bisim_models::counter::replicated_counter::{self as model, Action, ReplicatedCounter, State};
use proptest::strategy::Strategy;

use crate::cluster::{
    Bounds, Cluster, ClusterAction, Envelope, NodeMapping, Nodes, NodesOf, Note, NotedBag, Output,
    Role, Site, StateOf, can_arrive, replies_hold, small,
};
use crate::counter::simulation::{COUNTED, Counts};
use crate::refinement::{Exception, Mismatch};
use crate::shared::store_clients::LateErrors;

/// The name of the counter.
const NAME: &str = "counter";

/// The refinement mapping from a counter's clients and their store to `replicated-counter`.
#[derive(Clone)]
pub struct CounterNodes;

impl LateErrors for CounterNodes {
    type Client = Client;

    const RETRY: Retry = Retry;
    const WITH_ERRORS: &'static [Bounds] = &[Bounds { timeouts: 0, ..COUNTED }, COUNTED];
}

impl NodeMapping for CounterNodes {
    type Node = Role<Client, Server>;
    type Model = ReplicatedCounter;
    type Network = NotedBag<Message, model::Message>;
    type Scope = Bounds;

    const CLAIM: &'static str = "the implementation refines replicated-counter";
    const EXPLORED: &'static [Bounds] = &[COUNTED];
    const SAMPLED: &'static str = "2 to 4 clients and a store";
    const DONE: &'static str = "an add was answered";
    const SERVER: Option<&'static str> = Some("store");

    fn cluster(scope: &Bounds) -> NodesOf<Self> {
        let Bounds { nodes: clients, max, .. } = *scope;
        let client = |id: u32| Client::new(NodeId(clients), NAME, &id.to_string());
        let adds = |_| (1..=max.into()).map(|number| Add { number, amount: 1 }).collect();
        let (store, network) = Default::default();
        let cluster = Cluster::of_clients(clients, client, store, network, adds);
        let fires = |action: &ClusterAction<_>| matches!(action, ClusterAction::Fire { .. });
        let ignored = |node: &Role<Client, Server>, message: &Message| match (node, message) {
            (Role::Client(client), Message::Response { result: Ok(response), .. }) => {
                Seen::of(response).is_none_or(|seen| seen.revision <= client.seen().revision)
            }
            _ => false,
        };
        scope.bound(cluster, fires, |_| true, ignored)
    }

    fn model(scope: &Bounds) -> ReplicatedCounter {
        ReplicatedCounter { clients: small(scope.nodes), adds: small(scope.max) }
    }

    fn map(_: &Nodes<Self>, state: &StateOf<Self>) -> State {
        let look = |client| seen(look(&state.server().disk.1, client));
        let model::Seen { revision, value, .. } = look(0);
        let memory = |client: &Client| model::Memory {
            seen: seen(client.seen()),
            adding: client.adding().map(|add| small(add.number)),
        };
        let clients = state.clients().map(|client| client.map(memory).unwrap_or_default());
        let clients: Vec<_> = clients.collect();
        let last = (0..).zip(&clients).map(|(id, _)| look(id).last).collect();
        State { revision, value, last, clients, msgs: state.network.sent().clone() }
    }

    fn actions(
        _: &Nodes<Self>,
        _: &StateOf<Self>,
        node: NodeId,
        step: &Role<Step, Executed>,
    ) -> Vec<Action> {
        let client = small(node.0);
        match step {
            Role::Client(Step::Begin(add)) => {
                vec![Action::Begin { client, number: small(add.number) }]
            }
            Role::Client(Step::Learn(answer)) => {
                vec![Action::Learn { client, seen: seen(*answer) }]
            }
            Role::Server(Executed { client: Some(client), request, .. }) => {
                match add_of(*client, request) {
                    Some(model::Message::Add { client, revision, added }) => {
                        vec![Action::Execute { client, revision, added }]
                    }
                    _ => Vec::new(),
                }
            }
            Role::Server(_) => Vec::new(),
        }
    }

    fn crash(before: &Site<Self::Node>, node: NodeId) -> Option<Action> {
        let is_client = matches!(before.node, Some(Role::Client(_)));
        is_client.then_some(Action::Crash { client: small(node.0) })
    }

    fn observe(
        _: &Nodes<Self>,
        _: &StateOf<Self>,
        output: &Output<Self::Node>,
        after: &StateOf<Self>,
    ) -> Result<(), Mismatch> {
        let client = after.clients().nth(output.node.0 as usize).flatten();
        let last = client.filter(|client| client.adding().is_none()).and_then(|of| of.seen().last);
        replies_hold(output, |reply| Some(*reply) == last.map(Role::Client))
    }

    fn exceptions(_: &Bounds) -> Vec<Exception<Nodes<Self>>> {
        vec![
            Exception {
                name: "no crash is left",
                reason: "the bounds of the search limit the number of crashes",
                applies: |_, state, action| {
                    matches!(action, Action::Crash { .. }) && state.crashes_left == 0
                },
            },
            Exception {
                name: "arrived",
                reason: "the network does not redeliver a message unless a client resends its \
                         request",
                applies: |_, state, action| {
                    let message = match *action {
                        Action::Execute { client, revision, added } => {
                            model::Message::Add { client, revision, added }
                        }
                        Action::Learn { client, seen } => model::Message::Answer { client, seen },
                        _ => return false,
                    };
                    !can_arrive(state, |note| note == message)
                },
            },
        ]
    }

    fn scopes() -> impl Strategy<Value = Bounds> {
        Bounds::sampled(2..=4, 60..=60)
    }
}

impl Counts for CounterNodes {
    /// Returns whether the stored count equals the number of adds that the store has recorded.
    fn follows(_: &((), Store), (_, store): &((), Store)) -> bool {
        let last = store.keys().filter_map(|kv| Added::parse(&kv.value));
        u64::try_from(look(store, 0).value) == Ok(last.map(|last| last.number).sum())
    }
}

/// The counter and the last add of a client, as the client would read them.
fn look(store: &Store, client: usize) -> Seen {
    let seen = Seen::read(store.get(NAME), store.get(&format!("{NAME}/{client}")));
    seen.expect("the clients alone write here")
}

impl Note<Message> for model::Message {
    fn of(Envelope { from, to, message }: &Envelope<Message>) -> impl IntoIterator<Item = Self> {
        match message {
            Message::Request { request, .. } => add_of(*from, request),
            Message::Response { result, .. } => {
                let answer = Seen::of(result.as_ref().ok()?)?;
                Some(Self::Answer { client: small(to.0), seen: seen(answer) })
            }
        }
    }
}

/// Converts a client's request to the model's `Add` message, or returns `None` if it is no add.
fn add_of(NodeId(client): NodeId, request: &Request) -> Option<model::Message> {
    let Request::Operation(Operation::Txn(Txn { compare, success, .. })) = request else {
        return None;
    };
    let ([Compare { property: Property::Mod(revision), .. }], [_, Operation::Put(marker), ..]) =
        (&compare[..], &success[..])
    else {
        return None;
    };
    let (client, added) = (small(client), added(Added::parse(&marker.value)?));
    Some(model::Message::Add { client, revision: number(*revision), added })
}

fn seen(Seen { revision, value, last }: Seen) -> model::Seen {
    model::Seen { revision: number(revision), value: small(value), last: last.map(added) }
}

fn added(Added { number, value }: Added) -> model::Added {
    model::Added { number: small(number), value: small(value) }
}

/// Converts a store revision to the model's, which is 1 less. A missing key has 0 in both.
fn number(Revision(number): Revision) -> u8 {
    small(number.saturating_sub(1))
}
