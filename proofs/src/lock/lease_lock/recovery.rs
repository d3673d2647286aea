//! Checks recovery: a client that can reach the store gets the lock, even if the others crashed.

use bisim::lock::lease_lock::{Client, Phase, Reply, Request, Timer};
use bisim::protocol::{Effect, NodeId};
use bisim::store::{CallId, Server};
use bisim_conformance::recovery::{Calm, Recoveries, Recovers, Recovery};
use stateright::Property;

use super::LeaseLockNodes;
use super::mapping::{FENCE, NAME};
use crate::cluster::{NodeMapping, NodeMutation, NodesOf, Role};
use crate::evidence::{Bug, known};
use crate::shared::store_clients::recovery::{Clients, round};
use crate::simulation::Rng;

pub(super) type Check = Recoveries<Lock>;
type Node = Role<Client, Server>;

pub(super) struct Lock;

impl Recovers for Lock {
    type Node = Node;
    type Network = <LeaseLockNodes as NodeMapping>::Network;
    type Scope = Clients;

    const TARGET: &'static str = "lease-lock";
    const CLAIM: &'static str = "each client, alone or with all others, gets the lock and writes";
    const ROUNDS: u32 = 6;
    const STATES: u64 = 4_000;
    const SCHEDULES: u64 = 300;
    const STEPS: usize = 200;

    fn explored() -> Vec<Clients> {
        vec![Clients { clients: 2 }]
    }

    fn draw(rng: &mut Rng) -> Clients {
        Clients { clients: rng.one_of([2, 3]) }
    }

    fn recovery(scope: Clients) -> Recovery<Node, Self::Network> {
        let waits =
            Property::<NodesOf<LeaseLockNodes>>::sometimes("two clients queue", |_, state| {
                state
                    .server()
                    .disk
                    .1
                    .keys()
                    .filter(|it| it.key.starts_with(NAME.as_bytes()))
                    .count()
                    > 1
            });
        let client = Client::new(NodeId(scope.clients), NAME, 10, CallId(0));
        let requests = |lease| vec![Request::Acquire { lease }, write(), Request::Release];
        scope.recovery(&client, requests, waits, Self::ROUNDS, all_write)
    }
}

fn write() -> Request {
    Request::Write { fence: FENCE.into(), operations: Vec::new() }
}

/// Returns whether a client has acquired the lock since the faults stopped, and then written.
fn progress(calm: &Calm<'_, Node>, id: NodeId) -> (bool, bool) {
    let mut replies = calm.replies().iter().filter(|(of, _)| *of == id).map(|(_, reply)| reply);
    let has_acquired = replies.any(|reply| matches!(reply, Role::Client(Reply::Acquired(_))));
    (has_acquired, replies.any(|reply| matches!(reply, Role::Client(Reply::Written(_)))))
}

/// Runs one fault-free round, and returns whether all clients have written. A client first releases
/// a lock that it got before the faults stopped. Then it acquires, writes and releases.
fn all_write(calm: &mut Calm<'_, Node>) -> bool {
    round(calm, |calm, id, client, lease| match (client.phase(), progress(calm, id)) {
        (Phase::Idle, (_, false)) => Some(Request::Acquire { lease }),
        (Phase::Holding(..), (true, false)) => Some(write()),
        (Phase::Holding(..), _) => Some(Request::Release),
        _ => None,
    });
    let is_done = |id| matches!(calm.node(id), Role::Server(_)) || progress(calm, id).1;
    calm.group().into_iter().all(is_done)
}

pub(super) fn looks_once() -> Bug {
    let code = NodeMutation::<Node>::on_effects(|_, _, effects, _| {
        effects.retain(|effect| *effect != Effect::Arm(Role::Client(Timer::Look)));
    });
    known("lock/looks-once", "own")
        .title(
            "a client that finds the lock held keeps renewing its lease, but never checks the lock \
             again",
        )
        .source("the polling timer of this client")
        .killed_by([Check::mutant(code)])
        .note("The bug violates liveness, but not safety.")
}
