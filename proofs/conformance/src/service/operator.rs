//! The operator of the simulated service, which changes the leader and the members.

use std::collections::BTreeSet;

use bisim::protocol::NodeId;
use bisim::service::{Configuration, Membership, Refusal, Reply, Request, RequestId};

use super::ledger::SharedLedger;
use crate::rng::Rng;

pub(super) struct Operator {
    ledger: SharedLedger,
    nodes: u32,
    changes_members: bool,
    /// The chance in 1,000 that the idle operator makes a request when it is polled.
    pace: u64,
    /// The id of the operator's latest request.
    id: RequestId,
    waiting: Option<Request>,
    /// Each requested change: the number of the configuration to end, and the next members.
    changes: Vec<(u64, Membership)>,
    /// The nodes that work in the recovery phase, or `None` before that phase.
    survivors: Option<BTreeSet<NodeId>>,
}

impl Operator {
    pub(super) fn new(ledger: SharedLedger, nodes: u32, changes_members: bool, pace: u64) -> Self {
        let (waiting, changes, survivors) = Default::default();
        let pace = if changes_members { pace } else { 1_000 };
        Self { ledger, nodes, changes_members, pace, id: RequestId(0), waiting, changes, survivors }
    }

    /// Returns a random member of the latest configuration; in the recovery phase, a healed one.
    pub(super) fn any_member(&self, rng: &mut Rng) -> Option<NodeId> {
        let latest = self.ledger.borrow().latest();
        let survives = |id: &NodeId| self.survivors.as_ref().is_none_or(|all| all.contains(id));
        rng.pick(&latest.members.iter().map(|(id, _)| id).filter(survives).collect::<Vec<_>>())
            .copied()
    }

    pub(super) fn awaits(&self, id: RequestId) -> bool {
        self.waiting.is_some() && self.id == id
    }

    /// Returns the pending request again, or a new one. An abandoned request may still take effect.
    pub(super) fn ask(&mut self, rng: &mut Rng) -> Option<Request> {
        let acts = match self.survivors {
            Some(_) => self.waiting.is_none(),
            None => rng.permille(if self.waiting.is_some() { 100 } else { self.pace }),
        };
        if acts {
            self.id.0 += 1;
            self.waiting = self.draw_request(rng);
        }
        self.waiting.clone()
    }

    fn draw_request(&mut self, rng: &mut Rng) -> Option<Request> {
        let latest = self.ledger.borrow().latest();
        let members = if !self.changes_members {
            latest.members.clone()
        } else if let Some(survivors) = &self.survivors {
            let broken = (0..self.nodes).map(NodeId).filter(|id| !survivors.contains(id));
            broken.fold(latest.members.clone(), Membership::without)
        } else if rng.permille(300) {
            return Some(Request::Transfer(self.id, self.any_member(rng)?));
        } else {
            self.draw_members(&latest, rng)
        };
        self.changes.push((latest.number, members.clone()));
        Some(Request::Reconfigure { id: self.id, from: latest.number, members })
    }

    /// Draws the next membership: replaces all members, or changes up to three. A removed id cannot
    /// be reused, so removals always leave three usable nodes.
    fn draw_members(&self, latest: &Configuration, rng: &mut Rng) -> Membership {
        let mut usable: Vec<_> =
            (0..self.nodes).map(NodeId).filter(|id| !latest.removed.contains(id)).collect();
        let fresh = usable.iter().copied().filter(|id| !latest.members.contains(*id));
        if fresh.clone().count() >= 3 && rng.permille(300) {
            return Membership::of(fresh);
        }
        let mut members = latest.members.clone();
        for _ in 0..rng.within(1..=3) {
            let place = rng.below(usable.len() as u64) as usize;
            members = match rng.below(10) {
                0..3 if usable.len() > 3 => members.without(usable.remove(place)),
                3..6 => members.with_learner(usable[place], ""),
                _ => members.with_voter(usable[place], ""),
            };
        }
        members
    }

    /// Handles a reply. Returns whether it completes the pending request successfully.
    pub(super) fn take(&mut self, reply: &Reply) -> bool {
        let (id, succeeded) = match *reply {
            Reply::Reconfigured(id, _) | Reply::Transferred(id) => (id, true),
            Reply::Refused(id, why) if !matches!(why, Refusal::NotLeader(_)) => (id, false),
            _ => return false,
        };
        self.waiting.take_if(|_| self.id == id).is_some() && succeeded
    }

    /// Chooses the nodes to heal: a few random ones, and a majority of the last configuration
    /// reported as begun and of each possible successor. The operator may then remove the rest.
    pub(super) fn choose_survivors(&mut self, rng: &mut Rng) -> Vec<NodeId> {
        let ledger = self.ledger.borrow();
        let latest = ledger.latest().number;
        let possible = self.changes.iter().filter(|(from, _)| *from == latest).map(|(_, it)| it);
        let mut survivors: BTreeSet<_> =
            (0..self.nodes).map(NodeId).filter(|_| rng.permille(200)).collect();
        for members in ledger.needed().chain(possible).filter(|members| members.is_valid()) {
            let voters: Vec<_> = members.voters().collect();
            while voters.iter().filter(|id| survivors.contains(id)).count() <= voters.len() / 2 {
                survivors.extend(rng.pick(&voters));
            }
        }
        // Stop changing members in half the runs: a change would replace, and hide, a stuck core.
        (self.waiting, self.changes_members) = (None, rng.permille(500));
        self.survivors.insert(survivors).iter().copied().collect()
    }
}
