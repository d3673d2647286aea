//! Runs the lock in lockstep with its model, with many unrelated (foreign) keys under its prefix.
//!
//! The store answers each request at once. The model knows no foreign keys, so a client must get
//! the lock exactly when the model grants it, however many pages of keys it has to read.

use bisim::lock::lease_lock::{Client, Outcome, Reply, Request, Timer, Token, fenced, outcome};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol as _};
use bisim::store::{self, CallId, Error, KeyValue, LeaseId, Message, Put, Response, Store};
use bisim_models::common::Spec as _;
use bisim_models::lock::lease_lock::{Action, LeaseLock, State};
use proptest::prelude::{Just, Strategy, any, prop_oneof};
use proptest::sample::select;
use serde::{Deserialize, Serialize};

use super::super::mapping::{FENCE, NAME};
use super::RESOURCE;
use crate::sequences::{Bounds, Failed, Sequential, bounds, values};

const CLIENTS: u8 = 3;
const STORE: NodeId = NodeId(CLIENTS as u32);
/// The lease of the foreign keys, which belong to no client. Some of them have no lease.
const FOREIGN: LeaseId = LeaseId(1);
/// The most foreign keys at the start. A client reads them in pages of 1, 32 and then 1,024.
const CROWD: u32 = 1_030;
/// The number of requests for one event at which the check reports an endless loop.
const REQUESTS: usize = 64;
/// The name of the check that follows every operation.
const SAME: &str = "the replies and the store are the model's";

/// An operation on the clients and on the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in super::super) enum Operation {
    /// The client requests the lock if it is idle, polls if it waits, and writes if it holds it.
    Proceed(u8),
    /// A client releases the lock, or stops waiting.
    Release(u8),
    /// The lease of a client expires.
    Expire(u8),
    /// An operator deletes a client's key, and its lease lives on.
    Delete(u8),
    /// The store executes a late copy of an earlier write.
    Duplicate(u8),
    /// Other programs put this number of unrelated keys under the lock's prefix.
    Crowd(u8),
}

/// The clients, their store, and the model.
pub(in super::super) struct Crowded {
    clients: Vec<Client>,
    /// The lease of each client that holds the lock or waits for it.
    leases: [Option<LeaseId>; CLIENTS as usize],
    /// The fencing token with which each client last acquired the lock.
    tokens: [Option<Token>; CLIENTS as usize],
    store: Store,
    /// True if the holders call `fenced` themselves, so that the resource checks only their tokens.
    tokens_only: bool,
    /// A counter that gives each lease and each foreign key a unique name.
    names: u64,
    /// The requests that clients have sent in the current operation.
    sent: Vec<store::Request>,
    /// All writes so far, and the number of them that the model has accepted.
    writes: Vec<store::Request>,
    accepted: u64,
    model: LeaseLock,
    state: State,
    /// The kinds of action that the model took in this operation, as indices, for coverage.
    taken: Vec<usize>,
}

fn same<T: PartialEq + std::fmt::Debug>(what: &str, code: T, model: T) -> Result<(), Failed> {
    crate::threads::same(what, code, model)
        .map_err(|why| Failed { check: SAME, why: why.to_string() })
}

impl Crowded {
    /// Takes an action if the model enables it, and returns whether it does.
    fn step(&mut self, action: Action) -> bool {
        let Ok(next) = self.model.step(&self.state, &action) else { return false };
        self.state = next;
        self.taken.push(LeaseLock::class_of(&action));
        true
    }

    fn execute(&mut self, request: &store::Request) -> Result<Response, Error> {
        self.store.execute(request, &mut Vec::new())
    }

    /// Delivers `event` to a client, and serves its requests until it sends no more. Returns its
    /// replies, and whether it armed the timer to poll the queue again.
    fn give(&mut self, client: u8, mut event: Event<Client>) -> Result<(Vec<Reply>, bool), Failed> {
        let (mut replies, mut looks_again) = (Vec::new(), false);
        for _ in 0..REQUESTS {
            let (mut effects, mut response) = (Effects::<Client>::new(), None);
            self.clients[usize::from(client)].handle(event, &mut effects);
            for effect in effects.drain() {
                match effect {
                    Effect::Send { message: Message::Request { id, request }, .. } => {
                        response = Some(Message::Response { id, result: self.execute(&request) });
                        self.sent.push(request);
                    }
                    Effect::Reply { reply, .. } => replies.push(reply),
                    Effect::Arm(Timer::Look) => looks_again = true,
                    _ => {}
                }
            }
            let Some(message) = response else { return Ok((replies, looks_again)) };
            event = Event::Message { from: STORE, message };
        }
        Err(Failed { check: SAME, why: format!("client {client} never stops sending requests") })
    }

    fn key(&self, client: u8) -> Option<&KeyValue> {
        let lease = self.leases[usize::from(client)]?;
        self.store.keys().find(|kv| kv.lease == lease)
    }

    /// Returns the model's token of a client's key.
    fn queued(&self, client: u8) -> Option<u8> {
        self.state.queue.iter().find(|key| key.client == client).map(|key| key.token)
    }

    /// Puts `keys` keys under the lock's name: without a lease, or of a nested lock. Some come with
    /// a key of another lock, whose name begins with that of this one.
    fn crowd(&mut self, keys: u32) {
        for _ in 0..keys {
            self.names += 1;
            let puts = match self.names % 4 {
                0 => vec![("/note-", LeaseId(0))],
                1 => vec![("/inner/", FOREIGN), ("s/", FOREIGN)],
                2 => vec![("/inner/", LeaseId(0))],
                _ => vec![("/inner/", FOREIGN)],
            };
            for (infix, lease) in puts {
                let key = format!("{NAME}{infix}{}", self.names);
                _ = self.execute(&Put { lease, ..Put::new(&key.as_str().into(), "") }.into());
            }
        }
    }

    /// Lets a client join or poll the lock's queue, and compares its reply with the model.
    fn look(&mut self, client: u8) -> Result<(), Failed> {
        let index = usize::from(client);
        let (event, is_alive) = if let Some(lease) = self.leases[index] {
            (Event::Fired(Timer::Look), self.store.leases().any(|(id, _)| id == lease))
        } else {
            // Scramble the lease id, so that keys sort differently by name and by creation.
            self.names += 1;
            let lease = LeaseId(self.names.wrapping_mul(0x9e37_79b9_7f4a_7c15));
            self.leases[index] = Some(lease);
            (Event::Request(Request::Acquire { lease }), true)
        };
        let found = self.give(client, event)?;
        if !is_alive {
            self.leases[index] = None;
            return same("the client replies", found.0, vec![Reply::Lost]);
        }
        self.step(Action::Acquire { client });
        let Some(token) = self.queued(client).filter(|_| self.step(Action::Grant { client }))
        else {
            return same("the client replies and looks again:", found, (Vec::new(), true));
        };
        self.step(Action::Hold { client, token });
        self.tokens[index] = self.key(client).map(|kv| Token(kv.create_revision));
        same("the client holds the lock:", !found.0.is_empty(), true)?;
        same("the client replies", found.0, Vec::from_iter(self.tokens[index].map(Reply::Acquired)))
    }

    /// Lets a holder write. Its fencing token is `token` in the model and `real` in the code.
    fn write(&mut self, client: u8, token: u8, real: Token) -> Result<(), Failed> {
        let (fence, operations) = (FENCE.into(), vec![Put::new(&RESOURCE.into(), "").into()]);
        self.step(Action::Write { client });
        let may_write = self.tokens_only || self.queued(client) == Some(token);
        let is_accepted = may_write && self.step(Action::Accept { token });
        self.accepted += u64::from(is_accepted);
        if self.tokens_only {
            let txn = fenced(&fence, real, self.writes.len() as u64, &[], operations);
            let found = self.execute(&txn.clone().into()).map(|response| outcome(&txn, &response));
            self.writes.push(txn.into());
            let expected = if is_accepted { Outcome::Accepted } else { Outcome::Refused };
            return same("the write is", found, Ok(expected));
        }
        let (replies, _) =
            self.give(client, Event::Request(Request::Write { fence, operations }))?;
        self.writes.append(&mut self.sent);
        if !is_accepted {
            self.step(Action::Stop { client });
            self.leases[usize::from(client)] = None;
        }
        let expected = if is_accepted { Reply::Written(real) } else { Reply::Lost };
        same("the client replies", replies, vec![expected])
    }

    fn release(&mut self, client: u8) -> Result<(), Failed> {
        let (replies, _) = self.give(client, Event::Request(Request::Release))?;
        self.step(Action::Stop { client });
        self.step(Action::Expire { client });
        same("the client has a key:", self.key(client).is_some(), false)?;
        let expected = self.leases[usize::from(client)].take().map(|_| Reply::Released);
        same("the client replies", replies, Vec::from_iter(expected))
    }

    /// Removes a client's key from the store, with or without its lease.
    fn remove(&mut self, client: u8, with_lease: bool) {
        let request = match with_lease {
            true => self.leases[usize::from(client)].map(store::Request::LeaseRevoke),
            false => {
                self.key(client).map(|kv| store::Operation::DeleteRange((&kv.key).into()).into())
            }
        };
        if let Some(request) = request {
            _ = self.execute(&request);
            self.step(Action::Expire { client });
        }
    }

    fn compare(&self) -> Result<(), Failed> {
        let mut queue: Vec<_> = (0..CLIENTS).filter(|client| self.key(*client).is_some()).collect();
        queue.sort_by_key(|client| self.key(*client).map(|kv| kv.create_revision));
        same("the queue is", queue, self.state.queue.iter().map(|key| key.client).collect())?;
        let applied = self.store.get(RESOURCE).map_or(0, |kv| kv.version);
        same("the number of applied writes is", applied, self.accepted)
    }
}

impl Sequential for Crowded {
    type Model = LeaseLock;
    type Operation = Operation;
    type Bug = ();

    const SYSTEM_NAME: &'static str = "crowded queue";
    const SAMPLED: &'static str = "3 clients behind 0 to 1,030 foreign keys, up to 60 operations";
    const CHECKS: &'static [&'static str] = &[SAME];

    fn bounds() -> impl Strategy<Value = Bounds> {
        let crowd = prop_oneof![19 => select(vec![0, 0, 1, 2, 30, 31, 32, 33]), 1 => Just(CROWD)];
        let drawn = (crowd, 0..=1_u32);
        drawn.prop_map(|(crowd, only)| bounds([("crowd", crowd), ("tokens_only", only)]))
    }

    fn operations() -> impl Strategy<Value = Operation> {
        prop_oneof![
            12 => (0..CLIENTS).prop_map(Operation::Proceed),
            3 => (0..CLIENTS).prop_map(Operation::Release),
            1 => (0..CLIENTS).prop_map(Operation::Expire),
            1 => (0..CLIENTS).prop_map(Operation::Delete),
            2 => any::<u8>().prop_map(Operation::Duplicate),
            1 => select(vec![1, 1, 2, 31]).prop_map(Operation::Crowd),
        ]
    }

    fn begin(bounds: &Bounds, _: Option<()>, _: Option<&'static str>) -> Option<Self> {
        let [crowd, tokens_only] = values(bounds, [("crowd", 0..=CROWD), ("tokens_only", 0..=1)])?;
        let model = LeaseLock { clients: CLIENTS, max_revision: u8::MAX };
        let mut crowded = Self {
            clients: vec![Client::new(STORE, NAME, 10, CallId(0)); CLIENTS.into()],
            leases: Default::default(),
            tokens: Default::default(),
            store: Store::default(),
            tokens_only: tokens_only == 1,
            names: 0,
            sent: Vec::new(),
            writes: Vec::new(),
            accepted: 0,
            state: model.initial().pop()?,
            model,
            taken: Vec::new(),
        };
        crowded.execute(&store::Request::LeaseGrant { id: FOREIGN, ttl: 10 }).ok()?;
        crowded.crowd(crowd);
        Some(crowded)
    }

    fn state(&self) -> &State {
        &self.state
    }

    fn take(&mut self, operation: &Operation) -> Result<Vec<usize>, Failed> {
        self.sent.clear();
        match *operation {
            Operation::Proceed(client) => {
                let (client, index) = (client % CLIENTS, usize::from(client % CLIENTS));
                match self.state.holding[index].zip(self.tokens[index]) {
                    Some((token, real)) => self.write(client, token, real)?,
                    None => self.look(client)?,
                }
            }
            Operation::Release(client) => self.release(client % CLIENTS)?,
            Operation::Expire(client) => self.remove(client % CLIENTS, true),
            Operation::Delete(client) => self.remove(client % CLIENTS, false),
            Operation::Duplicate(which) => {
                let index = usize::from(which) % self.writes.len().max(1);
                if let Some(write) = self.writes.get(index).cloned() {
                    _ = self.execute(&write);
                }
            }
            Operation::Crowd(keys) => self.crowd(keys.into()),
        }
        self.compare()?;
        Ok(std::mem::take(&mut self.taken))
    }
}
