//! The clients and stores that are explored, sampled and simulated.

mod crowded;
mod observer;

use std::ops::RangeInclusive;

use bisim::lock::lease_lock::{Client, Phase, Reply, Request, Timer, Token, token_in};
use bisim::protocol::NodeId;
use bisim::store::{CallId, Calls, LeaseId, Put, Server, Store};

use super::mapping::{FENCE, NAME, held};
use crate::cluster::{Leaseholder, Role, client_or_store, store_of};
use crate::simulation::{Answers, Follows, Local, Micros, Observer, Rng, Turn, lease_timer};

pub(super) use crowded::Crowded;
pub(super) use observer::{LOST_EARLY, WAITS_FOR_NOBODY};

/// The key that simulated holders write to.
const RESOURCE: &str = "resource";

/// The fence of another lock, whose name begins with that of this one.
const NESTED: &str = "lock/inner.fence";

impl Leaseholder for Client {
    fn calls(&self) -> &Calls {
        self.calls()
    }
}

/// A simulated workload in which clients acquire the lock, write a few times, and release it.
#[derive(Clone, Copy)]
pub struct SimulatedLock {
    clients: u32,
    /// Until its first restart, a client numbers its calls from just below `10^digits`.
    digits: u64,
    /// The number of low bits that are zero in all lease ids.
    shift: u64,
}

impl SimulatedLock {
    /// Returns the call id from which a client counts after `life` restarts. It is just below a
    /// power of ten where possible, so that write numbers gain a digit, and above earlier ids.
    fn last_call(&self, NodeId(client): NodeId, life: u64) -> CallId {
        const MOST_DIGITS: u64 = u64::MAX.ilog10() as u64;
        let digits = if life == 0 { self.digits } else { self.digits.max(4) + life };
        let beyond = digits.saturating_sub(MOST_DIGITS) << 32;
        CallId(10_u64.pow(digits.min(MOST_DIGITS) as u32) + beyond - 3 - u64::from(client % 3))
    }

    /// Returns whether holders in this run also write an unrelated key under the lock's prefix.
    fn is_nested(&self) -> bool {
        self.shift.is_multiple_of(5)
    }

    /// Returns a request to write `key`. The store refuses it if `key` is empty.
    fn write(&self, key: &str) -> Request {
        let keys = [key].into_iter().chain(self.is_nested().then_some(NESTED));
        let operations = keys.map(|key| Put::new(&key.into(), "").into()).collect();
        Request::Write { fence: FENCE.into(), operations }
    }
}

pub(super) const STALE_TOKEN: &str = "a stale token was accepted";
pub(super) const WRONGLY_REFUSED: &str = "a valid write was reported as refused";

impl Local for SimulatedLock {
    type Node = Role<Client, Server>;

    const FOLLOWS: Option<Follows<Self::Node>> =
        Some((STALE_TOKEN, |disk, next| fence_of(&disk.1) <= fence_of(&next.1)));

    fn draw(rng: &mut Rng, clients: u32) -> Self {
        // Use a copy of the generator, so that these draws do not change the faults of a seed.
        let mut rng = rng.clone();
        Self { clients, digits: rng.within(1..=19), shift: rng.within(0..=40) }
    }

    fn describe(&self) -> String {
        format!("call ids near 10^{}, lease ids in steps of 2^{}", self.digits, self.shift)
    }

    fn node(&self, id: NodeId, life: u64) -> Self::Node {
        client_or_store(id, self.clients, |store| {
            Client::new(store, NAME, 1, self.last_call(id, life))
        })
    }

    fn timer(timer: &Role<Timer, LeaseId>) -> RangeInclusive<Micros> {
        lease_timer(timer)
    }

    fn request(&self, node: &Self::Node, turn: Turn, rng: &mut Rng) -> Option<Role<Request, ()>> {
        let Role::Client(client) = node else { return None };
        let request = match client.phase() {
            Phase::Idle => Request::Acquire { lease: LeaseId(turn.number << self.shift) },
            Phase::Holding(..) if turn.again => return None,
            Phase::Holding(..) if rng.permille(300) => Request::Release,
            Phase::Holding(..) => {
                self.write(if turn.number.is_multiple_of(16) { "" } else { RESOURCE })
            }
            Phase::Waiting(_) | Phase::Leaving(_) => return None,
        };
        Some(Role::Client(request))
    }

    fn holds(node: &Self::Node) -> Option<String> {
        let Role::Client(client) = node else { return None };
        held(client).map(|_| "the lock".to_owned())
    }

    fn outputs(&self) -> Option<Box<dyn Observer<Self::Node>>> {
        Some(Box::new(observer::Leases::default()))
    }

    fn judge(&self, answers: &Answers<Self>, nodes: &[&Self::Node]) -> Result<(), String> {
        let invalid = Role::Client(self.write(""));
        for (request, reply) in answers {
            match reply {
                Role::Client(Reply::Refused(_)) if *request != invalid => {
                    return Err(WRONGLY_REFUSED.to_owned());
                }
                Role::Client(Reply::Written(_)) if *request == invalid => {
                    return Err("a refused write was reported as written".to_owned());
                }
                _ => {}
            }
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
