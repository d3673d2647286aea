//! Checks that a simulated leader proposes a new membership only once its voters have caught up.
//!
//! The recovery phase heals a majority of every possible configuration. That would hide the outage
//! after a change to members that are down or far behind. So each proposal is checked when the
//! leader makes it, against the status messages that the leader has received.

use std::collections::BTreeMap;

use bisim::consensus::{Consensus as _, Managed as _, Term};
use bisim::protocol::{Effect, Event};
use bisim::service::{Change, Entry, Membership, Request, Settings};

use super::Driver;
use super::elections::is_majority;
use super::inbox::Inbox;
use super::ledger::Ledger;
use crate::cluster::Scene;
use crate::simulator::failures::OUTAGE;

/// The membership changes requested from one member, in one configuration and since its restart.
#[derive(Default)]
pub(super) struct Changes {
    /// For each requested membership, the number of the event that first requested it.
    asked: BTreeMap<Membership, u64>,
    /// The term in which the member led after its last event.
    led: Option<Term>,
    /// The member's applied index after its last event.
    applied: u64,
}

impl Changes {
    /// Checks the membership changes that one event proposes. `inbox` must include that event.
    pub(super) fn check<D: Driver>(
        &mut self,
        scene: &Scene<'_, D>,
        effects: &[Effect<D>],
        inbox: &Inbox,
        (ledger, settings): (&Ledger, &Settings),
    ) -> Result<(), String> {
        let member = scene.node.member();
        if let Some(Event::Request(Request::Reconfigure { members, .. })) = scene.event {
            self.asked.entry(members.clone()).or_insert(inbox.events);
        }
        let leads = member.core().filter(|core| core.leads()).map(D::Core::promised);
        let applied = std::mem::replace(&mut self.applied, member.applied());
        // Check only an established leader: a new one may have to repeat an earlier proposal.
        if std::mem::replace(&mut self.led, leads) != leads || leads.is_none() {
            return Ok(());
        }
        // A node has caught up if it lacks no more than two full proposals.
        let tail = 2 * (settings.undecided_bytes.max(settings.message_bytes) + Entry::OVERHEAD);
        for next in effects.iter().filter_map(proposed_members) {
            let asked = self.asked.get(next).copied().unwrap_or_default();
            let is_ready = |id| {
                let peer = inbox.live(id).filter(|it| it.status > asked && it.stored > 0);
                id == scene.id || peer.is_some_and(|it| ledger.bytes(it.applied, applied) <= tail)
            };
            let mut new = next.voters().filter(|id| !member.configuration().members.is_voter(*id));
            if let Some(id) = new.find(|id| !is_ready(*id)) {
                let why = format!("the leader proposes voter {id} before it catches up");
                return Err(format!("{OUTAGE}: {why}"));
            }
            if !is_majority(next, is_ready) {
                let why = "the leader proposes voters of which no majority has caught up";
                return Err(format!("{OUTAGE}: {why}"));
            }
        }
        Ok(())
    }
}

/// Returns the next members, if an effect writes a stop entry to the core's log.
fn proposed_members<D: Driver>(effect: &Effect<D>) -> Option<&Membership> {
    let Effect::Write { record, .. } = effect else { return None };
    let Change::Core(_, record) = &record.change else { return None };
    record.append.iter().find_map(|entry| match &entry.command {
        Entry::Stop(next) => Some(&next.members),
        _ => None,
    })
}
