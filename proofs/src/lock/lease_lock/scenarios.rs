//! The clients and stores that are explored, sampled and simulated.

use std::ops::RangeInclusive;

use bisim::lock::lease_lock::{Client, Phase, Reply, Request, Timer, Token, token_in};
use bisim::protocol::NodeId;
use bisim::store::{CallId, Calls, LeaseId, Server, Store};

use super::mapping::held;
use crate::cluster::{Bounds, Leaseholder, Role, client_or_store, store_of};
use crate::simulation::{Answers, Follows, Local, Micros, Rng, Turn, lease_timer};

/// The name of the lock.
pub(super) const NAME: &str = "lock";
/// The key that holds the resource's greatest token.
pub(super) const FENCE: &str = "fence";

/// The cluster that is explored first. It takes seconds.
pub(super) const SMALL: Bounds = Bounds { max: 3, calls: 3, ..Bounds::SMALL };

impl Leaseholder for Client {
    fn calls(&self) -> &Calls {
        self.calls()
    }
}

/// Users who take the lock, write to the resource a few times, and give the lock back.
#[derive(Clone, Copy)]
pub struct SimulatedLock {
    clients: u32,
}

impl Local for SimulatedLock {
    type Node = Role<Client, Server>;

    const FOLLOWS: Option<Follows<Self::Node>> =
        Some(("a stale token was accepted", |disk, next| fence_of(&disk.1) <= fence_of(&next.1)));

    fn draw(_: &mut Rng, clients: u32) -> Self {
        Self { clients }
    }

    fn node(&self, id: NodeId, life: u64) -> Self::Node {
        client_or_store(id, self.clients, |store| {
            Client::new(store, NAME, 1).after(CallId(life << 32))
        })
    }

    fn timer(timer: &Role<Timer, LeaseId>) -> RangeInclusive<Micros> {
        lease_timer(timer)
    }

    fn request(&self, node: &Self::Node, turn: Turn, rng: &mut Rng) -> Option<Role<Request, ()>> {
        let Role::Client(client) = node else { return None };
        let request = match client.phase() {
            Phase::Idle => Request::Acquire { lease: LeaseId(turn.number) },
            Phase::Holding(..) if turn.again => return None,
            Phase::Holding(..) if rng.permille(300) => Request::Release,
            Phase::Holding(..) => Request::Write { fence: FENCE.into(), operations: Vec::new() },
            Phase::Waiting(_) | Phase::Leaving(_) => return None,
        };
        Some(Role::Client(request))
    }

    fn holds(node: &Self::Node) -> Option<String> {
        let Role::Client(client) = node else { return None };
        held(client).map(|_| "the lock".to_owned())
    }

    fn judge(&self, answers: &Answers<Self>, nodes: &[&Self::Node]) -> Result<(), String> {
        if answers.iter().any(|(_, reply)| matches!(reply, Role::Client(Reply::Refused(_)))) {
            return Err("a valid write was reported as refused".to_owned());
        }
        let written = answers.iter().filter_map(|(_, reply)| match reply {
            Role::Client(Reply::Written(token)) => Some(*token),
            _ => None,
        });
        match written.max() <= fence_of(store_of(nodes)?) {
            true => Ok(()),
            false => Err("the resource has lost a write".to_owned()),
        }
    }
}

/// The greatest token that the resource has accepted.
fn fence_of(store: &Store) -> Option<Token> {
    token_in(&store.get(FENCE)?.value)
}
