//! Checks that the queue recovers from faults: even one worker alone can finish all tasks.

use bisim::protocol::{Effect, NodeId};
use bisim::scheduler::lease_queue::{Client, Phase, Queue, Request, Timer};
use bisim::store::{CallId, Store};
use bisim_conformance::recovery::{Calm, Recoveries, Recovers, Recovery};
use stateright::Property;

use super::scenarios::{ATTEMPTS, NAME, two_workers};
use super::{LeaseQueueNodes, QueueNode};
use crate::cluster::{NodeMapping, NodeMutation, NodesOf, Role};
use crate::evidence::{Bug, known};
use crate::shared::script::Script;
use crate::shared::store_clients::recovery::{Clients, round};
use crate::simulation::Rng;

pub(super) type Check = Recoveries<Workers>;

pub(super) struct Workers;

/// The id of the task that is submitted after the faults have stopped.
const NEW: &str = "new";

impl Recovers for Workers {
    type Node = QueueNode;
    type Network = <LeaseQueueNodes as NodeMapping>::Network;
    type Scope = Clients;

    const TARGET: &'static str = "lease-queue";
    const CLAIM: &'static str =
        "each worker, alone or with all others, ends all tasks and a new one";
    const ROUNDS: u32 = 4;
    const STATES: u64 = 3_000;
    const SCHEDULES: u64 = 200;
    const STEPS: usize = 200;

    fn explored() -> Vec<Clients> {
        vec![Clients { clients: 2 }]
    }

    fn draw(rng: &mut Rng) -> Clients {
        Clients { clients: rng.one_of([2, 3]) }
    }

    fn recovery(scope: Clients) -> Recovery<QueueNode, Self::Network> {
        let claimed =
            Property::<NodesOf<LeaseQueueNodes>>::sometimes("a task is claimed", |_, it| {
                has(&it.server().disk.1, "claim/")
            });
        let client =
            Client::new(NodeId(scope.clients), Queue::new(NAME, ATTEMPTS.into()), 10, CallId(0));
        let client = client.with_batches(1).taking_back();
        let requests = |lease| {
            let (work, fail) = (Request::Work { lease }, Request::Fail { reason: "".into() });
            vec![submit("a"), submit("b"), submit("c"), work, complete(), fail, Request::Stop]
        };
        scope.recovery(&client, requests, claimed, Self::ROUNDS, ends_all_tasks)
    }
}

fn submit(id: &str) -> Request {
    Request::Submit { id: id.into(), payload: "".into() }
}

fn complete() -> Request {
    Request::Complete { result: "".into(), effect: Vec::new() }
}

/// Returns whether the store has a key with the prefix `start` under the queue's name.
fn has(store: &Store, start: &str) -> bool {
    let start = format!("{NAME}/{start}");
    store.keys().any(|it| it.key.starts_with(start.as_bytes()))
}

/// Returns whether the recovering cluster's store has a queue key with the prefix `start`.
fn stores(calm: &Calm<'_, QueueNode>, start: &str) -> bool {
    calm.nodes().any(|node| matches!(node, Role::Server(server) if has(server.store(), start)))
}

/// Runs one fault-free round, in which clients finish the old tasks, and then submit and run `NEW`.
/// Returns whether `NEW` has succeeded and no task is left.
fn ends_all_tasks(calm: &mut Calm<'_, QueueNode>) -> bool {
    let result = format!("result/{NEW}");
    round(calm, |calm, _, client, lease| match (client.phase(), stores(calm, "task/")) {
        (Phase::Running(_), _) => Some(complete()),
        (Phase::Idle, true) => Some(Request::Work { lease }),
        _ if stores(calm, &result) => None,
        (Phase::Idle, false) => Some(submit(NEW)),
        (Phase::Looking { .. }, false) => Some(Request::Stop),
        _ => None,
    });
    stores(calm, &result) && !stores(calm, &format!("dead/{NEW}")) && !stores(calm, "task/")
}

pub(super) fn looks_once() -> Bug {
    let code = NodeMutation::<QueueNode>::on_effects(|_, _, effects, _| {
        effects.retain(|effect| *effect != Effect::Arm(Role::Client(Timer::Look)));
    });
    let script = Script {
        cluster: two_workers,
        bug: code,
        steps: "hide 1 node:1 Submit; hide 2 Deliver; hide 1 node:1 Work; hide 8 Deliver; \
                show 1 node:0 Work; show 4 Deliver; show 1 Crash node:1; show 1 Fire Server:2; \
                show 1 Fire node:0 Renew; show 2 Deliver; show 1 Fire Look; show 6 Deliver",
        is_harmed: |state| !has(&state.server().disk.1, "claim/"),
    };
    known("scheduler/looks-once", "own")
        .title(
            "a worker that finds no free task keeps renewing its lease, but never checks the queue \
             again",
        )
        .source("the polling timer of this client")
        .killed_by([script.mutant(), Check::mutant(code)])
        .note("The bug violates liveness, but not safety.")
}
