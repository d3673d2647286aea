//! The clients and stores that are explored, sampled and simulated.

mod backlog;
mod observer;

pub(super) use backlog::Backlogs;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use bisim::protocol::NodeId;
use bisim::scheduler::lease_queue::{Client, Phase, Queue, Reply, Request, Status, Task, Timer};
use bisim::store::{
    Bytes, CallId, Calls, Compare, Error, LeaseId, Message, Operation, Property, Put, Relation,
    Request as Ask, Server, Txn,
};

use crate::cluster::{
    Bag, Bounds, Cluster, Envelope, Leaseholder, Network, Role, client_or_store, store_of,
};
use crate::simulation::{Answers, Local, Micros, Observer, Rng, Turn, lease_timer};

/// A node of the task queue's cluster: a client or the store.
pub type QueueNode = Role<Client, Server>;

pub(super) const NAME: &str = "queue";

/// The maximum number of attempts at each task.
pub(super) const ATTEMPTS: u8 = 2;

/// The bounds of the first search, with enough requests for each client to finish one attempt.
pub(super) const SMALL: Bounds = Bounds { calls: 5, ..Bounds::SMALL };

/// The error message for two different claims of a task that have the same attempt number.
pub(super) const SAME_ATTEMPT: &str = "two attempts have one number";
pub(super) const WRONGLY_REFUSED: &str = "a valid request was reported as refused";

impl Leaseholder for Client {
    fn calls(&self) -> &Calls {
        self.calls()
    }
}

pub(super) fn cluster<N: Network<Message> + Sync + 'static>(
    scope: Bounds,
) -> Cluster<QueueNode, N> {
    let (store, queue) = (NodeId(scope.nodes), Queue::new(NAME, ATTEMPTS.into()));
    // Start with two submissions of each task in flight, to test deduplication.
    let mut network = N::default();
    for task in (0..scope.max).chain(0..scope.max) {
        let request = queue.submit(&name(task), "".into()).into();
        let message = Message::Request { id: CallId(0), request };
        network.send(Envelope { message, from: NodeId(0), to: store });
    }
    let requests = |client| {
        let mut requests = vec![
            Request::Work { lease: LeaseId(u64::from(client) + 1) },
            Request::Complete { result: "".into(), effect: Vec::new() },
            Request::Fail { reason: "".into() },
        ];
        // Only client 0 needs `Stop`: to other clients, a stop looks like an expired lease.
        if scope.faulty && client == 0 {
            requests.push(Request::Submit { id: name(0), payload: "".into() });
            requests.push(Request::Stop);
        }
        requests
    };
    // Enable batching only if there are at least two tasks to put into a batch.
    let client = Client::new(store, queue, 10, CallId(0));
    let client = if scope.max > 1 { client.with_batches(1) } else { client };
    let cluster = scope.with_leases(&client, requests, network, u64::MAX);
    // Without faults, prune the states in which a client asks for a second lease.
    cluster.bounded_by(move |node| match node {
        Role::Client(client) => scope.faulty || client.calls().count() < 2 || !begins(client),
        Role::Server(_) => true,
    })
}

/// Returns the cluster of the scripted runs: two workers that take claims back, and one task.
pub(super) fn two_workers() -> Cluster<QueueNode, Bag<Message>> {
    let client = Client::new(NodeId(2), Queue::new(NAME, ATTEMPTS.into()), 10, CallId(0));
    let requests = |id| {
        let submit = Request::Submit { id: name("a"), payload: "".into() };
        let work = Request::Work { lease: LeaseId(u64::from(id) + 1) };
        vec![submit, work, Request::Fail { reason: "".into() }, Request::Stop]
    };
    let client = |_| client.clone().taking_back();
    Cluster::of_clients(2, client, Server::default(), Bag::default(), requests).with_crashes(1)
}

fn name(task: impl ToString) -> Bytes {
    task.to_string().as_str().into()
}

/// Returns whether a client asks for a lease.
fn begins(client: &Client) -> bool {
    client.calls().waiting().any(|request| matches!(request, Ask::LeaseGrant { .. }))
}

/// A simulated workload in which clients submit and run tasks. Each task writes to a key of its
/// own, so the check can count how often the task took effect.
#[derive(Clone, Copy)]
pub struct SimulatedQueue {
    clients: u32,
    max_attempts: u64,
    /// Whether the queue gets 16 extra tasks whose claims never expire.
    is_crowded: bool,
    /// Whether the clients use `with_batches` and `taking_back`, as on etcd but with tiny batches.
    has_batches: bool,
}

impl SimulatedQueue {
    /// Returns the writes that complete task `id`. Some use an empty key, which the store refuses.
    fn effect(self, id: &Bytes, turn: Turn) -> Vec<Operation> {
        let key = [b"effect/", &id[..]].concat().into();
        let key = if turn.number.is_multiple_of(16) { Bytes::default() } else { key };
        let crowd = self.is_crowded.then(|| crowd().into());
        // Tasks from `burst()` must omit it: a transaction cannot both delete and put their key.
        let burst = (self.has_batches && !id.starts_with(b"burst")).then(|| burst().into());
        [Put::new(&key, "").into()].into_iter().chain(crowd).chain(burst).collect()
    }
}

/// Returns an idempotent transaction that fills a worker's first listing with claimed tasks.
fn crowd() -> Txn {
    let key = |part, task| Bytes::from(format!("{NAME}/{part}/crowd {task}").as_str());
    let keys = (0..16).flat_map(|task| [key("task", task), key("claim", task)]);
    Txn {
        compare: vec![Compare::key(&key("task", 0), Relation::Equal, Property::Version(0))],
        success: keys.map(|key| Put::new(&key, "").into()).collect(),
        failure: Vec::new(),
    }
}

/// Returns an idempotent transaction that adds more tasks than one page of a batch holds. One id is
/// so long that the page needs two bytes to encode its length.
fn burst() -> Txn {
    let ids = (0..20).map(|task| format!("burst {task}")).chain(["burst".repeat(26)]);
    let keys = ids.map(|id| format!("{NAME}/task/{id}").into()).chain(["burst".into()]);
    Txn {
        compare: vec![Compare::key(&"burst".into(), Relation::Equal, Property::Version(0))],
        success: keys.map(|key| Put::new(&key, "").into()).collect(),
        failure: Vec::new(),
    }
}

/// Checks that different claims of a task have different attempt numbers, all within `1..=most`.
fn attempts_count(answers: &Answers<SimulatedQueue>, most: u64) -> Result<(), String> {
    let mut tokens = BTreeMap::new();
    for (_, reply) in answers {
        let Role::Client(Reply::Claimed(Task { id, attempt, token, .. })) = reply else { continue };
        if *tokens.entry((id, attempt)).or_insert(token) != token {
            return Err(format!("{SAME_ATTEMPT}: {attempt} of task {id}"));
        }
        if !(1..=most).contains(attempt) {
            return Err(format!("task {id} has attempt number {attempt}, outside 1 to {most}"));
        }
    }
    Ok(())
}

impl Local for SimulatedQueue {
    type Node = QueueNode;

    fn draw(rng: &mut Rng, clients: u32) -> Self {
        let max_attempts = rng.within(1..=5);
        // Draw the flags from a copy of the generator, so that they do not change a seed's faults.
        let mut rng = rng.clone();
        Self {
            clients,
            max_attempts,
            is_crowded: rng.permille(100),
            has_batches: rng.permille(700),
        }
    }

    fn describe(&self) -> String {
        let crowd = if self.is_crowded { ", 16 tasks stay claimed" } else { "" };
        let batches = if self.has_batches { ", batches" } else { "" };
        format!("max_attempts {}{crowd}{batches}", self.max_attempts)
    }

    fn node(&self, id: NodeId, life: u64) -> QueueNode {
        let queue = Queue::new(NAME, self.max_attempts);
        client_or_store(id, self.clients, |store| {
            let client = Client::new(store, queue, 1, CallId(life << 32));
            if self.has_batches { client.with_batches(1).taking_back() } else { client }
        })
    }

    fn timer(timer: &Role<Timer, LeaseId>) -> RangeInclusive<Micros> {
        lease_timer(timer)
    }

    fn request(&self, node: &QueueNode, turn: Turn, rng: &mut Rng) -> Option<Role<Request, ()>> {
        let Role::Client(client) = node else { return None };
        let request = match client.phase() {
            // Submit a recent id, which may be a duplicate, as after a lost response.
            Phase::Idle if rng.permille(500) => {
                let id = name(turn.number - rng.below(turn.number.min(20)));
                Request::Submit { id: id.clone(), payload: id }
            }
            Phase::Idle => Request::Work { lease: LeaseId(turn.number) },
            Phase::Looking { .. } | Phase::Claiming if turn.again => Request::Stop,
            // Tasks take a while, and some take longer than a lease.
            Phase::Running(_) if rng.permille(800) => return None,
            Phase::Running(_) if rng.permille(200) => Request::Fail { reason: "chance".into() },
            Phase::Running(task) => {
                Request::Complete { result: name(turn.number), effect: self.effect(&task.id, turn) }
            }
            _ => return None,
        };
        Some(Role::Client(request))
    }

    fn holds(node: &QueueNode) -> Option<String> {
        let Role::Client(client) = node else { return None };
        let Phase::Running(task) = client.phase() else { return None };
        Some(format!("task {}", task.id))
    }

    fn outputs(&self) -> Option<Box<dyn Observer<QueueNode>>> {
        Some(Box::new(observer::Workers))
    }

    /// Checks that no task is lost or has two results, and that each done task took effect once.
    fn judge(&self, answers: &Answers<Self>, nodes: &[&QueueNode]) -> Result<(), String> {
        let is_wrong = |reply: &_| matches!(reply, Reply::Refused(why) if *why != Error::EmptyKey);
        if answers.iter().any(|(_, reply)| matches!(reply, Role::Client(it) if is_wrong(it))) {
            return Err(WRONGLY_REFUSED.to_owned());
        }
        attempts_count(answers, self.max_attempts)?;
        let store = store_of(nodes)?;
        let tasks = answers.iter().filter_map(|answer| match answer {
            (Role::Client(Request::Submit { id, .. }), Role::Client(Reply::Status(status))) => {
                Some((id, Some(status)))
            }
            (_, Role::Client(Reply::Claimed(task))) => Some((&task.id, None)),
            _ => None,
        });
        for (id, status) in tasks {
            let find = |part| store.get(&format!("{part}/{id}"));
            let times = |part| find(part).map_or(0, |kv| kv.version);
            let (results, effects) = (times("queue/result"), times("effect"));
            if results == 0 && find("queue/task").is_none() {
                return Err(format!("task {id} is lost"));
            }
            let is_done = results > 0 && find("queue/dead").is_none();
            if effects != u64::from(is_done) || results > 1 {
                return Err(format!(
                    "the store has {effects} effects of task {id}, and {results} results"
                ));
            }
            if let Some(Status::Done(seen) | Status::Dead(seen)) = status
                && find("queue/result").is_none_or(|kv| kv.value != *seen)
            {
                return Err(format!("the stored result of task {id} is not the reported {seen}"));
            }
        }
        Ok(())
    }
}
