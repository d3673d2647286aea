//! Maps the lock's clients and their store to the model `lease-lock`.
//!
//! A client's steps are `Hold`, `Write` and `Stop`. The store takes `Acquire` when it creates a
//! client's key, `Grant` when it reports that key as the oldest, `Accept` when it applies a write,
//! and `Expire` when a key's lease ends. The check compares the revision, the queue, the held
//! tokens, the fence and the sent messages, and validates each reply.
//!
//! The store's first revision is 1, and the model's is 0. Client `i` uses lease `i + 1`.

use bisim::lock::lease_lock::{
    Client, Outcome, Phase, Reply, Request as Asked, Step, Timer, Token, outcome, token_in,
};
use bisim::protocol::NodeId;
use bisim::store::{
    Answer, CallId, Error, Executed, KeyValue, LeaseId, Message, Operation, Request, Response,
    Revision, Server, Store, Txn,
};
use bisim_models::lock::lease_lock::{self as model, Action, Key, LeaseLock, State};

use crate::cluster::{
    Bounds, Envelope, NodeMapping, NodeRefinement as _, Nodes, NodesOf, Note, NotedBag, Output,
    Role, Site, StateOf, can_arrive, replies_hold, small,
};
use crate::refinement::{Exception, Mismatch};
use crate::shared::store_clients::LateErrors;

/// The name of the lock.
pub(super) const NAME: &str = "lock";

/// The key that holds the resource's greatest token.
pub(super) const FENCE: &str = "fence";

/// The bounds of the first exhaustive search, which takes seconds.
pub(super) const SMALL: Bounds = Bounds { max: 3, calls: 3, ..Bounds::SMALL };

/// The refinement mapping from the lock's clients and their store to the model `lease-lock`.
pub struct LeaseLockNodes;

impl LateErrors for LeaseLockNodes {
    type Client = Client;

    const RETRY: Timer = Timer::Retry;
    const WITH_ERRORS: &'static [Bounds] = &[Bounds { nodes: 1, calls: 4, ..SMALL }, SMALL];
}

impl NodeMapping for LeaseLockNodes {
    type Node = Role<Client, Server>;
    type Model = LeaseLock;
    type Network = NotedBag<Message, model::Message>;
    type Scope = Bounds;

    const CLAIM: &'static str = "the implementation refines lease-lock";
    const EXPLORED: &'static [Bounds] = &[
        SMALL,
        Bounds { calls: 4, ..SMALL },
        Bounds { nodes: 1, crashes: 1, ..SMALL },
        Bounds { nodes: 1, timeouts: 2, ..SMALL },
    ];
    const SAMPLED: &'static str = "2 to 4 clients and a store";
    const DONE: &'static str = "a client held the lock";
    const SERVER: Option<&'static str> = Some("store");

    fn cluster(scope: &Bounds) -> NodesOf<Self> {
        let client = Client::new(NodeId(scope.nodes), NAME, 10, CallId(0));
        let requests = |client| {
            let acquire = Asked::Acquire { lease: LeaseId(u64::from(client) + 1) };
            let write = Asked::Write { fence: FENCE.into(), operations: Vec::new() };
            vec![acquire, write, Asked::Release]
        };
        scope.with_leases(&client, requests, Default::default(), scope.max.into())
    }

    fn model(scope: &Bounds) -> LeaseLock {
        LeaseLock { clients: small(scope.nodes), max_revision: small(scope.max) }
    }

    fn map(_: &Nodes<Self>, state: &StateOf<Self>) -> State {
        let store = &state.server().disk.1;
        let mut queue: Vec<_> = store.keys().filter_map(key_of).collect();
        queue.sort_unstable_by_key(|key| key.token);
        let holding = state.clients().map(|client| Some(number(held(client?)?.0)));
        State {
            revision: number(store.revision()),
            queue,
            holding: holding.collect(),
            msgs: state.network.sent().clone(),
            fence: store.get(FENCE).map_or(0, |kv| parse(&kv.value)),
        }
    }

    fn actions(
        _: &Nodes<Self>,
        before: &StateOf<Self>,
        node: NodeId,
        step: &Role<Step, Executed>,
    ) -> Vec<Action> {
        let client = small(node.0);
        match step {
            Role::Client(Step::Hold(token)) => {
                vec![Action::Hold { client, token: number(token.0) }]
            }
            Role::Client(Step::Write(_)) => vec![Action::Write { client }],
            Role::Client(Step::Stop) => vec![Action::Stop { client }],
            Role::Server(executed) => executes(&before.server().disk.1, executed),
        }
    }

    fn crash(before: &Site<Self::Node>, node: NodeId) -> Option<Action> {
        let Some(Role::Client(client)) = &before.node else { return None };
        held(client).map(|_| Action::Stop { client: small(node.0) })
    }

    fn observe(
        nodes: &Nodes<Self>,
        before: &StateOf<Self>,
        output: &Output<Self::Node>,
        after: &StateOf<Self>,
    ) -> Result<(), Mismatch> {
        let holding = || after.clients().nth(output.node.0 as usize).flatten().and_then(held);
        let fence = || after.server().disk.1.get(FENCE).and_then(|kv| token_in(&kv.value));
        replies_hold(output, |reply| match *reply {
            Role::Client(Reply::Acquired(token)) => {
                output.steps.contains(&Role::Client(Step::Hold(token)))
            }
            Role::Client(Reply::Written(token)) => {
                holding() == Some(token)
                    && (fence() >= Some(token) || nodes.scope().reuses_call_ids(after))
            }
            // All writes here are valid, so only a reused call id can explain a refusal.
            Role::Client(Reply::Refused(_)) => {
                holding().is_some() && nodes.scope().reuses_call_ids(after)
            }
            Role::Client(Reply::Lost) => {
                let times_out = matches!(output.fired, Some(Role::Client(Timer::Lease(_))));
                let hears = output.fired.is_none() && has_ended(before, output.node);
                holding().is_none() && (times_out || hears || nodes.scope().reuses_call_ids(after))
            }
            Role::Client(Reply::Released) => holding().is_none(),
            Role::Server(()) => false,
        })
    }

    fn exceptions(scope: &Bounds) -> Vec<Exception<Nodes<Self>>> {
        if scope.faulty {
            return Vec::new();
        }
        vec![
            Exception {
                name: "the client believes that it holds the lock",
                reason: "a client requests the lock again only after it has released or lost it",
                applies: |_, state, action| {
                    wants(state, action).is_some_and(|of| held(of).is_some())
                },
            },
            Exception {
                name: "the lease has ended",
                reason: "the resource is in the store, which also rejects a write if the holder's \
                         key is gone",
                applies: |_, state, action| has_key(state, action) == Some(false),
            },
            Exception {
                name: "the message has arrived",
                reason: "the model can deliver a message repeatedly, but this network delivers it \
                         once",
                applies: |nodes, state, action| match *action {
                    Action::Hold { client, token } => {
                        !can_arrive(state, |note| note == model::Message::Granted { client, token })
                            || nodes.scope().reuses_call_ids(state)
                    }
                    _ => has_key(state, action) == Some(true),
                },
            },
            Exception {
                name: "the client has few requests left",
                reason: "the client reaches the search's limit on requests before it can take the \
                         step",
                applies: |nodes, state, action| {
                    let (client, needed) = match *action {
                        Action::Write { client } => {
                            (state.clients().nth(client.into()).flatten(), 1)
                        }
                        _ => (wants(state, action).filter(|client| held(client).is_none()), 3),
                    };
                    let most = u64::from(nodes.scope().calls);
                    client.is_some_and(|client| client.calls().count() + needed > most)
                },
            },
        ]
    }

    fn scopes() -> impl proptest::strategy::Strategy<Value = Bounds> {
        // No sampled schedule reaches the bound of 250 revisions.
        Bounds::sampled(2..=4, 250..=250)
    }
}

/// Returns the client of an `Acquire` or `Grant` action, or `None` for any other action.
fn wants<'s>(state: &'s StateOf<LeaseLockNodes>, action: &Action) -> Option<&'s Client> {
    let (Action::Acquire { client } | Action::Grant { client }) = *action else { return None };
    state.clients().nth(client.into())?
}

/// Returns whether the writer's key is still in the store, or `None` unless `action` is `Accept`.
fn has_key(state: &StateOf<LeaseLockNodes>, action: &Action) -> Option<bool> {
    let Action::Accept { token } = *action else { return None };
    // The first revision is 0 in the model, and 1 in the store.
    Some(has_key_of(&state.server().disk.1, Token(Revision(u64::from(token) + 1))))
}

/// Returns whether the key that has given a holder its token is still in the store.
pub(super) fn has_key_of(store: &Store, Token(created): Token) -> bool {
    store.keys().any(|kv| kv.create_revision == created)
}

/// Returns whether a client's lease has ended: its key is gone, or `LeaseNotFound` is in flight to
/// it. The store's leases cannot decide this, as a duplicate request may grant the lease again.
fn has_ended(state: &StateOf<LeaseLockNodes>, node: NodeId) -> bool {
    let Some(Some(client)) = state.clients().nth(node.0 as usize) else { return false };
    let says_so = |envelope: &Envelope<Message>| match envelope.message {
        Message::Response { id, result: Err(Error::LeaseNotFound) } => {
            envelope.to == node && client.calls().waits_for(id)
        }
        _ => false,
    };
    held(client).is_some_and(|token| !has_key_of(&state.server().disk.1, token))
        || state.network.under_way().iter().any(says_so)
}

/// Returns the client's fencing token if the client believes that it holds the lock.
pub(super) fn held(client: &Client) -> Option<Token> {
    match client.phase() {
        Phase::Holding(_, token) => Some(token),
        _ => None,
    }
}

/// Returns the model's actions for a request that the store has executed.
fn executes(before: &Store, Executed { client, request, result }: &Executed) -> Vec<Action> {
    let Ok(response) = result else { return Vec::new() };
    match request {
        Request::LeaseRevoke(lease) => {
            let has_key = before.keys().any(|kv| kv.lease == *lease);
            has_key.then_some(Action::Expire { client: owner(*lease) }).into_iter().collect()
        }
        Request::Operation(Operation::Range(_)) => {
            let own = first(response).filter(|key| Some(NodeId(key.client.into())) == *client);
            own.map(|key| Action::Grant { client: key.client }).into_iter().collect()
        }
        Request::Operation(Operation::Txn(txn)) => match lease_of(txn) {
            Some(lease) => {
                let client = owner(lease);
                let entered = matches!(response.answer, Answer::Txn { succeeded: true, .. });
                let acquire = entered.then_some(Action::Acquire { client });
                let granted = first(response).is_some_and(|key| key.client == client);
                acquire.into_iter().chain(granted.then_some(Action::Grant { client })).collect()
            }
            None if outcome(txn, response) == Outcome::Accepted => {
                vec![Action::Accept { token: written(txn) }]
            }
            None => Vec::new(),
        },
        _ => Vec::new(),
    }
}

impl Note<Message> for model::Message {
    fn of(Envelope { to, message, .. }: &Envelope<Message>) -> impl IntoIterator<Item = Self> {
        match message {
            Message::Request { request: Request::Operation(Operation::Txn(txn)), .. } => {
                lease_of(txn).is_none().then(|| Self::Write { token: written(txn) })
            }
            Message::Response { result: Ok(response), .. } => {
                let Key { client, token } = first(response)?;
                (u32::from(client) == to.0).then_some(Self::Granted { client, token })
            }
            _ => None,
        }
    }
}

/// The lease with which a transaction puts a key into the queue; `None` if it writes to the
/// resource.
fn lease_of(txn: &Txn) -> Option<LeaseId> {
    match txn.success.first() {
        Some(Operation::Put(put)) => Some(put.lease).filter(|lease| *lease != LeaseId(0)),
        _ => None,
    }
}

/// Returns the fencing token of a write to the resource.
fn written(txn: &Txn) -> model::Revision {
    match txn.success.first() {
        Some(Operation::Put(put)) => parse(&put.value),
        _ => 0,
    }
}

/// Returns the oldest key of the lock's queue, if `response` reports one.
fn first(response: &Response) -> Option<Key> {
    let last = match &response.answer {
        Answer::Txn { answers, .. } => answers.last()?,
        read => read,
    };
    let Answer::Range { kvs, .. } = last else { return None };
    key_of(kvs.first()?)
}

fn key_of(kv: &KeyValue) -> Option<Key> {
    let is_key = kv.key.starts_with(NAME.as_bytes());
    is_key.then(|| Key { client: owner(kv.lease), token: number(kv.create_revision) })
}

/// The client that uses a lease.
fn owner(lease: LeaseId) -> model::Client {
    small(lease.0 - 1)
}

fn parse(fence: &[u8]) -> model::Revision {
    number(token_in(fence).expect("a fence holds a token").0)
}

fn number(Revision(number): Revision) -> model::Revision {
    small(number - 1)
}
