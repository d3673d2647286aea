//! The refinement mapping from the clients and their store to the model `lease-queue`.
//!
//! Clients report `Begin`, `Finish`, `GiveUp` and `Stop`. A transaction that changes a task is
//! `Submit`, `Claim`, `Complete`, `Fail` or `Bury`, and a released or expired claim is `Expire`.
//! The stored tasks, the running attempts, the sent messages and the replies must match the model.
//! Client `i` uses lease `i + 1`, and the name of a task is its number.

use bisim::protocol::NodeId;
use bisim::scheduler::lease_queue::{Client, Phase, Reply, Status, Step, Task, Timer};
use bisim::store::{
    Answer, Executed, KeyValue, Keys, LeaseId, Message, Operation, Property, Request, Response,
    Revision, Store, Txn,
};
use bisim_models::common::SortedSet;
use bisim_models::scheduler::lease_queue::{self as model, Action, LeaseQueue, Run, State, TaskId};
use serde::{Deserialize, Serialize};

use super::scenarios::{ATTEMPTS, NAME, QueueNode, SMALL, cluster};
use crate::cluster::{
    Bounds, Envelope, NodeMapping, NodeRefinement as _, Nodes, NodesOf, Note, NotedBag, Output,
    Role, Site, StateOf, can_arrive, replies_hold, small,
};
use crate::refinement::{Exception, Mismatch, Refinement as _};
use crate::shared::store_clients::LateErrors;

/// The refinement mapping from the queue's clients and their store to the model `lease-queue`.
pub struct LeaseQueueNodes;

type QueueState = StateOf<LeaseQueueNodes>;

impl LateErrors for LeaseQueueNodes {
    type Client = Client;

    const RETRY: Timer = Timer::Retry;
    const WITH_ERRORS: &'static [Bounds] = &[Bounds { nodes: 1, calls: 8, ..SMALL }, SMALL];
}

impl NodeMapping for LeaseQueueNodes {
    type Node = QueueNode;
    type Model = LeaseQueue;
    type Network = NotedBag<Message, Sent>;
    type Scope = Bounds;

    const CLAIM: &'static str = "the implementation refines lease-queue";
    /// The larger bounds allow enough requests for a second attempt, and for a batch of two tasks.
    const EXPLORED: &'static [Bounds] =
        &[SMALL, Bounds { calls: 8, ..SMALL }, Bounds { nodes: 1, max: 2, calls: 14, ..SMALL }];
    const SAMPLED: &'static str = "2 or 3 clients and a store";
    const DONE: &'static str = "a task was done";
    const SERVER: Option<&'static str> = Some("store");

    fn cluster(scope: &Bounds) -> NodesOf<Self> {
        cluster(*scope)
    }

    fn model(scope: &Bounds) -> LeaseQueue {
        LeaseQueue { tasks: small(scope.max), workers: small(scope.nodes), max_attempts: ATTEMPTS }
    }

    fn map(nodes: &Nodes<Self>, state: &QueueState) -> State {
        let store = &state.server().disk.1;
        let tasks = || (0..nodes.specification().tasks).map(|id| task(store, id));
        let running = state.clients().map(|client| running(client?));
        State {
            tasks: tasks().map(|(task, _)| task).collect(),
            effects: tasks().map(|(_, effects)| effects).collect(),
            running: running.collect(),
            msgs: state.network.sent().iter().map(|sent| sent.message(state)).collect(),
        }
    }

    fn actions(
        _: &Nodes<Self>,
        before: &QueueState,
        node: NodeId,
        step: &Role<Step, Executed>,
    ) -> Vec<Action> {
        let worker = small(node.0);
        match step {
            Role::Client(Step::Begin(task)) => vec![Action::Begin { worker, run: run_of(task) }],
            Role::Client(Step::Finish) => vec![Action::Finish(worker)],
            Role::Client(Step::GiveUp) => vec![Action::GiveUp(worker)],
            Role::Client(Step::Stop) => vec![Action::Stop(worker)],
            Role::Server(executed) => executes(before, executed),
        }
    }

    fn crash(before: &Site<QueueNode>, node: NodeId) -> Option<Action> {
        let Some(Role::Client(client)) = &before.node else { return None };
        running(client).map(|_| Action::Stop(small(node.0)))
    }

    fn observe(
        nodes: &Nodes<Self>,
        _: &StateOf<Self>,
        output: &Output<Self::Node>,
        after: &StateOf<Self>,
    ) -> Result<(), Mismatch> {
        let run = || after.clients().nth(output.node.0 as usize).flatten().and_then(running);
        let tasks =
            || (0..nodes.specification().tasks).map(|id| task(&after.server().disk.1, id).0);
        replies_hold(output, |reply| match reply {
            Role::Client(Reply::Claimed(task)) => {
                output.steps.contains(&Role::Client(Step::Begin(task.clone())))
            }
            Role::Client(Reply::Status(_) | Reply::Refused(_))
                if nodes.scope().reuses_call_ids(after) =>
            {
                true
            }
            // The reply does not name its task, so any task with this status justifies it.
            Role::Client(Reply::Status(status)) => tasks().any(|task| match status {
                Status::Waiting => task != model::Task::Unknown,
                Status::Done(_) => task == model::Task::Done,
                Status::Dead(_) => task == model::Task::Dead,
            }),
            Role::Client(Reply::Lost | Reply::Stopped) => run().is_none(),
            // The model's store never refuses a request, so a refusal is a mismatch.
            Role::Client(Reply::Refused(_)) | Role::Server(()) => false,
        })
    }

    fn exceptions(scope: &Bounds) -> Vec<Exception<Nodes<Self>>> {
        if scope.faulty {
            return Vec::new();
        }
        let mut exceptions: Vec<Exception<Nodes<Self>>> = vec![
            Exception {
                name: "the message has arrived",
                reason: "the model can deliver a message repeatedly, but this network delivers it \
                         once",
                applies: |_, state, action| {
                    let Action::Begin { worker, run } = *action else { return false };
                    let claimed = model::Message::Claimed { worker, run };
                    !can_arrive(state, |note| note.message(state) == claimed)
                },
            },
            Exception {
                name: "the client has a task",
                reason: "a client claims another task only after it has finished the current one",
                applies: |_, state, action| client_of(state, action).is_some_and(is_running),
            },
            Exception {
                name: "the client has had its lease",
                reason: "the search limits each client to one lease and a few requests to the \
                         store",
                applies: |_, state, action| {
                    let has_begun =
                        |client: &Client| client.calls().count() > 0 && !is_running(client);
                    client_of(state, action).is_some_and(has_begun)
                },
            },
        ];
        if scope.max > 1 {
            exceptions.push(Exception {
                name: "an older task is free",
                reason: "the model may claim any free task, but a client tries the oldest first",
                applies: |_, state, action| {
                    let is_new = |client: &Client| client.calls().count() == 0;
                    matches!(action, Action::Claim { task, .. } if has_older(state, *task))
                        && client_of(state, action).is_some_and(is_new)
                },
            });
        }
        exceptions
    }

    fn scopes() -> impl proptest::strategy::Strategy<Value = Bounds> {
        Bounds::sampled(2..=3, 1..=2)
    }

    fn done(state: &QueueState) -> bool {
        let is_done = |reply: &_| matches!(reply, Role::Client(Reply::Status(Status::Done(_))));
        state.replies.iter().any(is_done)
    }
}

/// Returns whether a task that was submitted before this one has no claim.
fn has_older(state: &StateOf<LeaseQueueNodes>, task: TaskId) -> bool {
    let find = |part, task: TaskId| state.server().disk.1.get(&format!("{NAME}/{part}/{task}"));
    let created = |task| find("task", task).map(|kv| kv.create_revision);
    let mut free = (0..2).filter(|other| find("claim", *other).is_none()).filter_map(created);
    free.any(|other| Some(other) < created(task))
}

fn is_running(client: &Client) -> bool {
    matches!(client.phase(), Phase::Running(_))
}

/// Returns the client that would have to send the request for a `Claim` or a `Bury`.
fn client_of<'s>(state: &'s StateOf<LeaseQueueNodes>, action: &Action) -> Option<&'s Client> {
    let mut clients = state.clients().flatten();
    match *action {
        Action::Claim { worker, .. } => clients.nth(worker.into()),
        // Any client can dead-letter a task, so prefer one that is not running a task.
        Action::Bury(_) => clients.min_by_key(|client| is_running(client)),
        _ => None,
    }
}

/// A message of the model. The clients name an attempt by its revision, and the model by its
/// number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Sent {
    /// See [`model::Message::Claimed`].
    Claimed(model::Worker, Run, Revision),
    /// See [`model::Message::Complete`].
    Complete(TaskId, Revision),
    /// See [`model::Message::Fail`].
    Fail(TaskId, Revision),
}

impl Note<Message> for Sent {
    fn of(Envelope { to, message, .. }: &Envelope<Message>) -> impl IntoIterator<Item = Self> {
        match message {
            Message::Request { request: Request::Operation(Operation::Txn(txn)), .. } => {
                match asked(txn) {
                    Asked::Complete(task, revision) => Some(Self::Complete(task, revision)),
                    Asked::Fail(task, revision) => Some(Self::Fail(task, revision)),
                    _ => None,
                }
            }
            Message::Response { result: Ok(Response { answer, .. }), .. } => {
                let Answer::Txn { succeeded: true, answers } = answer else { return None };
                let [Answer::Put, Answer::Put, _, Answer::Range { kvs, .. }] = &answers[..] else {
                    return None;
                };
                let task = kvs.first()?;
                let run = Run { task: id(&task.key)?, attempt: attempts(task) };
                let worker = small(to.0);
                Some(Self::Claimed(worker, run, task.mod_revision))
            }
            _ => None,
        }
    }
}

impl Sent {
    fn message(&self, state: &QueueState) -> model::Message {
        match *self {
            Self::Claimed(worker, run, _) => model::Message::Claimed { worker, run },
            Self::Complete(task, revision) => model::Message::Complete(run(state, task, revision)),
            Self::Fail(task, revision) => model::Message::Fail(run(state, task, revision)),
        }
    }
}

/// Returns the attempt at `task` that was claimed at the store revision `revision`.
fn run(state: &QueueState, task: TaskId, revision: Revision) -> Run {
    let sent: &SortedSet<Sent> = state.network.sent();
    let named = sent.iter().find_map(|sent| match *sent {
        Sent::Claimed(_, run, at) if (run.task, at) == (task, revision) => Some(run),
        _ => None,
    });
    named.expect("a worker ends a task by comparing the revision of one of its claims")
}

fn running(client: &Client) -> Option<Run> {
    match client.phase() {
        Phase::Running(task) => Some(run_of(task)),
        _ => None,
    }
}

fn run_of(task: &Task) -> Run {
    let attempt = small(task.attempt);
    Run { task: number(&task.id).expect("the name of a task is a number"), attempt }
}

/// Returns the model's state of `task` in `store`, and the number of times that it took effect.
fn task(store: &Store, task: TaskId) -> (model::Task, u8) {
    let find =
        |part| store.keys().find(|kv| *kv.key == *format!("{NAME}/{part}/{task}").as_bytes());
    let results = find("result").map_or(0, |kv| u8::try_from(kv.version).unwrap_or(u8::MAX));
    match (find("task"), find("claim"), find("dead")) {
        (Some(kv), Some(_), _) => (model::Task::Claimed { attempt: attempts(kv) }, results),
        (Some(kv), None, _) => (model::Task::Waiting { attempts: attempts(kv) }, results),
        (None, _, Some(_)) => (model::Task::Dead, results - 1),
        (None, _, None) if results > 0 => (model::Task::Done, results),
        (None, _, None) => (model::Task::Unknown, 0),
    }
}

fn attempts(task: &KeyValue) -> model::Attempt {
    small(task.version - 1)
}

/// Returns the model's actions for a request that the store has applied.
fn executes(before: &QueueState, Executed { client, request, result }: &Executed) -> Vec<Action> {
    let store = &before.server().disk.1;
    let Ok(Response { answer, .. }) = result else { return Vec::new() };
    let txn = match (request, answer) {
        (Request::LeaseRevoke(lease), _) => return expired(store, *lease),
        (Request::Operation(Operation::Txn(txn)), Answer::Txn { succeeded: true, .. }) => txn,
        _ => return Vec::new(),
    };
    let frees_nothing = |answer: &Answer| match answer {
        Answer::Txn { answers, .. } => answers[0] == Answer::DeleteRange { deleted: 0 },
        _ => false,
    };
    match asked(txn) {
        Asked::Nothing | Asked::TakeBack => Vec::new(),
        Asked::Submit(task) => vec![Action::Submit(task)],
        Asked::Claim(task) => {
            let client = client.expect("only a lease ends without a client");
            vec![Action::Claim { worker: small(client.0), task }]
        }
        Asked::Complete(task, revision) => vec![Action::Complete(run(before, task, revision))],
        Asked::Fail(..) if frees_nothing(answer) => Vec::new(),
        Asked::Fail(task, revision) => vec![Action::Fail(run(before, task, revision))],
        Asked::Bury(task) => vec![Action::Bury(task)],
        Asked::Release(task) => vec![Action::Expire(task)],
    }
}

fn expired(store: &Store, lease: LeaseId) -> Vec<Action> {
    let claims = store.keys().filter(|kv| kv.lease == lease);
    claims.filter_map(|claim| id(&claim.key)).map(Action::Expire).collect()
}

/// The purpose of a transaction. A client names an attempt by its revision.
pub(super) enum Asked {
    Nothing,
    Submit(TaskId),
    Claim(TaskId),
    Complete(TaskId, Revision),
    Fail(TaskId, Revision),
    Bury(TaskId),
    Release(TaskId),
    /// Undoes a claim. Only simulated workers send this, and the model has no such action.
    TakeBack,
}

pub(super) fn asked(txn: &Txn) -> Asked {
    let Some(compare) = txn.compare.first() else { return Asked::Nothing };
    let compares = |part: &str| {
        let prefix = format!("{NAME}/{part}/");
        matches!(&compare.keys, Keys::One(key) if key.starts_with(prefix.as_bytes()))
    };
    if compares(".batch") {
        return Asked::Nothing;
    }
    if let Property::Lease(_) = compare.property {
        return Asked::TakeBack;
    }
    let changed = txn.success.iter().find_map(|operation| match operation {
        Operation::Put(put) => id(&put.key),
        Operation::DeleteRange(Keys::One(key)) => id(key),
        _ => None,
    });
    let task = changed.expect("a client changes a task");
    let puts = |part: &str| {
        let prefix = format!("{NAME}/{part}/");
        txn.success.iter().any(|operation| match operation {
            Operation::Put(put) => put.key.starts_with(prefix.as_bytes()),
            _ => false,
        })
    };
    match compare.property {
        Property::Mod(_) if compares("claim") => Asked::Release(task),
        Property::Mod(_) if puts("claim") => Asked::Claim(task),
        Property::Mod(_) if txn.failure.is_empty() => Asked::Bury(task),
        Property::Mod(revision) if puts("result") && !puts("dead") => {
            Asked::Complete(task, revision)
        }
        Property::Mod(revision) => Asked::Fail(task, revision),
        _ => Asked::Submit(task),
    }
}

/// Parses the task id at the end of a key of the queue.
fn id(key: &[u8]) -> Option<TaskId> {
    key.starts_with(NAME.as_bytes()).then(|| number(key.rsplit(|byte| *byte == b'/').next()?))?
}

fn number(text: &[u8]) -> Option<TaskId> {
    std::str::from_utf8(text).ok()?.parse().ok()
}
