//! Checks the effects of the simulated nodes: a client reports the lock as lost only when its lease
//! may have ended, and the store applies each accepted write once.

use std::collections::BTreeMap;

use bisim::lock::lease_lock::{Client, Reply, Timer, Token};
use bisim::protocol::{Effect, Event, NodeId};
use bisim::store::{Answer, CallId, Error, Message, Request, Server};

use super::super::mapping::{FENCE, has_key_of, held};
use super::RESOURCE;
use crate::cluster::{Role, Scene};
use crate::simulation::Observer;

type Node = Role<Client, Server>;

/// The text of the failure when a client replies `Lost` without a cause.
pub(in crate::lock::lease_lock) const LOST_EARLY: &str = "lost a lease that cannot have ended";

/// The text of the failure when a client waits behind a key that belongs to no other client.
pub(in crate::lock::lease_lock) const WAITS_FOR_NOBODY: &str = "waits without seeing a contender";

/// The leases of the clients, as their events and effects show them.
#[derive(Default)]
pub(super) struct Leases(BTreeMap<NodeId, Lease>);

/// The observed state of one client's lease since the client last started.
#[derive(Default)]
struct Lease {
    /// For each of the two lease timers, the client's latest call when the timer was armed.
    armed_at: [CallId; 2],
    /// The latest renewal that the client has asked for.
    asked: CallId,
    /// The latest renewal that the store has confirmed to the client.
    renewed: CallId,
    /// True while the timer for the next renewal runs.
    renews: bool,
    token: Option<Token>,
}

impl Lease {
    /// Returns whether an event tells the client that its lease may have ended.
    fn may_have_ended(&self, scene: &Scene<'_, Node>) -> bool {
        match scene.event {
            Some(&Event::Fired(Role::Client(Timer::Lease(side)))) => {
                let is_latest = self.renewed <= self.armed_at[usize::from(side)];
                is_latest && (self.renews || self.token.is_none())
            }
            Some(Event::Message { message: Message::Response { result, .. }, .. }) => {
                let store = scene.disks().last().map(|(_, store)| store);
                let key_is_gone = |(token, store)| !has_key_of(store, token);
                *result == Err(Error::LeaseNotFound)
                    || self.token.zip(store).is_some_and(key_is_gone)
            }
            _ => false,
        }
    }

    /// Returns whether the client starts a lease timer for a new renewal while the last renewal has
    /// no response. That would restart the only timer that the store has confirmed.
    fn is_extended_unconfirmed(
        &self,
        client: &Client,
        event: Option<&Event<Node>>,
        effects: &[Effect<Node>],
    ) -> bool {
        let arms = |of: &Effect<Node>| matches!(of, Effect::Arm(Role::Client(Timer::Lease(_))));
        matches!(event, Some(Event::Fired(Role::Client(Timer::Renew))))
            && client.calls().waits_for(self.asked)
            && effects.iter().any(arms)
    }

    fn follow(&mut self, client: &Client, event: Option<&Event<Node>>, effects: &[Effect<Node>]) {
        match event {
            Some(Event::Recover(_)) => *self = Self::default(),
            Some(Event::Fired(Role::Client(Timer::Renew))) => self.renews = false,
            Some(Event::Message { message: Message::Response { id, result: Ok(_) }, .. })
                if *id == self.asked =>
            {
                self.renewed = *id;
            }
            _ => {}
        }
        for effect in effects {
            match *effect {
                Effect::Arm(Role::Client(Timer::Lease(side))) => {
                    self.armed_at[usize::from(side)] = CallId(client.calls().count());
                }
                Effect::Arm(Role::Client(Timer::Renew)) => self.renews = true,
                Effect::Cancel(Role::Client(Timer::Renew)) => self.renews = false,
                Effect::Send {
                    message: Message::Request { id, request: Request::LeaseKeepAlive(_) },
                    ..
                } => self.asked = id,
                _ => {}
            }
        }
        self.token = held(client);
    }
}

impl Observer<Node> for Leases {
    fn handled(&mut self, scene: &Scene<'_, Node>, effects: &[Effect<Node>]) -> Result<(), String> {
        let client = match scene.node {
            Role::Client(client) => client,
            Role::Server(server) => return applies_once(server),
        };
        let lease = self.0.entry(scene.id).or_default();
        let is_lost = |of: &Effect<Node>| {
            matches!(of, Effect::Reply { reply: Role::Client(Reply::Lost), .. })
        };
        if effects.iter().any(is_lost) && !lease.may_have_ended(scene) {
            return Err(format!("{} has {LOST_EARLY}", scene.id));
        }
        if effects.contains(&Effect::Arm(Role::Client(Timer::Look))) && !sees_a_lease(scene) {
            return Err(format!("{} {WAITS_FOR_NOBODY}", scene.id));
        }
        if lease.is_extended_unconfirmed(client, scene.event, effects) {
            return Err(format!("{} extends its lease before a renewal is confirmed", scene.id));
        }
        lease.follow(client, scene.event, effects);
        Ok(())
    }
}

/// Returns whether the event is a response that lists a key with a lease.
fn sees_a_lease(scene: &Scene<'_, Node>) -> bool {
    let Some((_, Message::Response { result: Ok(response), .. })) = scene.message() else {
        return false;
    };
    let Answer::Txn { answers, .. } = &response.answer else { return false };
    let Some(Answer::Range { kvs, .. }) = answers.last() else { return false };
    kvs.iter().any(|kv| kv.lease.0 != 0)
}

/// Checks that the fence and the resource have equal versions, as each write puts both once.
fn applies_once(server: &Server) -> Result<(), String> {
    let puts = |key| server.store().get(key).map_or(0, |kv| kv.version);
    match (puts(FENCE), puts(RESOURCE)) {
        (accepted, applied) if accepted == applied => Ok(()),
        (accepted, applied) => {
            Err(format!("the store accepted {accepted} writes, but applied {applied}"))
        }
    }
}
