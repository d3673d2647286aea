//! Checks that a member enforces its limits: it refuses excessive requests and trims its log.
//!
//! Simulated users stay within the limits, so the excessive requests go to a copy of a member.

use bisim::protocol::{Effect, Effects, Event, NodeId};
use bisim::service::{
    Body, Change, Entry, Fault, Member, Membership, Refusal, Reply, Request, RequestId, Role,
    Settings,
};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;

use super::damage::react;
use super::ledger::{EXCESS, Ledger};
use super::restarts::sealed;
use super::{Driver, LEAST_MESSAGE};
use crate::cluster::{Scene, handle};

/// Checks once per run that a follower refuses invalid input. No member's limits exceed `settings`.
pub(super) fn check_refusals<D: Driver>(
    scene: &Scene<'_, D>,
    settings: Settings,
    ledger: &mut Ledger,
) -> Result<(), String> {
    let member = scene.node.member();
    if matches!(scene.event, Some(Event::Request(Request::Read(..))))
        && !ledger.has_reached(EXCESS)
        && member.role() == Role::Follower
        && member.leader().is_some_and(|leader| leader != scene.id)
    {
        ledger.reach(EXCESS, true);
        check_sizes(scene.node, settings)?;
        check_room(scene.node, settings)?;
        check_founders::<D>(scene.id, settings)?;
    }
    Ok(())
}

/// Checks, from the entries that a member sends to a lagging peer, that it trims its log. Before
/// its snapshot it may keep four snapshot intervals, or eight proposals if those are larger.
pub(super) fn check_history<D: Driver>(
    scene: &Scene<'_, D>,
    effect: &Effect<D>,
    settings: Settings,
    ledger: &Ledger,
) -> Result<(), String> {
    let Effect::Send { message, .. } = effect else { return Ok(()) };
    let Body::Entries(_, after, ref entries) = message.body else { return Ok(()) };
    let disk = scene.disk(scene.id);
    let Some((_, checkpoint)) = sealed(disk).filter(|_| !entries.is_empty()) else { return Ok(()) };
    let chunks = disk.records().iter().filter(|it| matches!(it.change, Change::Chunk(_)));
    let interval = settings.snapshot_bytes.max(chunks.map(|it| it.size()).sum());
    let kept = ledger.bytes(after, checkpoint.manifest.index);
    match kept <= 4 * interval.max(2 * proposal_bytes(settings)) {
        true => Ok(()),
        false => Err(format!(
            "the member keeps too many log entries that its snapshot covers: {kept} bytes"
        )),
    }
}

fn proposal_bytes(settings: Settings) -> usize {
    settings.undecided_bytes.max(settings.message_bytes) + Entry::OVERHEAD
}

/// Checks that a member replies `TooLarge` to a command or query that does not fit in a message.
fn check_sizes<D: Driver>(node: &D, settings: Settings) -> Result<(), String> {
    let large = || vec![0; settings.message_bytes + 1].into();
    let (client, sequence, id) = (ClientId(u64::MAX), SequenceNumber(1), RequestId(u64::MAX));
    let call = Request::Call(Command { client, sequence, command: large() });
    let cases = [
        (call, Reply::TooLarge(client, sequence)),
        (Request::Read(id, large()), Reply::Refused(id, Refusal::TooLarge)),
    ];
    for (request, refusal) in cases {
        if !replies(&react(node, Event::Request(request)).1, &refusal) {
            return Err(format!("the member does not reply {refusal:?} to an oversized request"));
        }
    }
    Ok(())
}

/// Checks that a follower replies `Busy` before its queued reads exceed the size of one proposal.
fn check_room<D: Driver>(node: &D, settings: Settings) -> Result<(), String> {
    let room = proposal_bytes(settings);
    let mut copy = node.clone();
    let is_busy = |number: usize| {
        let id = RequestId(!(number as u64));
        let read = Event::Request(Request::Read(id, vec![0; LEAST_MESSAGE].into()));
        let (effects, _) = handle(&mut copy, read, None, &mut Effects::new());
        replies(&effects, &Reply::Refused(id, Refusal::Busy))
    };
    match (0..=room / LEAST_MESSAGE).position(is_busy) {
        Some(_) => Ok(()),
        None => Err(format!("the member queues over {room} bytes of reads without replying Busy")),
    }
}

/// Checks that a member stops if its initial membership has no voter, or does not include it.
fn check_founders<D: Driver>(id: NodeId, settings: Settings) -> Result<(), String> {
    for founders in [Membership::default().with_learner(id, ""), Membership::of([NodeId(!id.0)])] {
        let member = D::around(Member::founding(id, founders.clone(), settings), settings);
        let (member, _) = react(&member, Event::Recover(D::Durable::default()));
        if member.member().fault() != Some(Fault::InvalidFounders) {
            return Err(format!("the member accepts the invalid initial membership {founders:?}"));
        }
    }
    Ok(())
}

fn replies<D: Driver>(effects: &[Effect<D>], wanted: &Reply) -> bool {
    effects.iter().any(|effect| matches!(effect, Effect::Reply { reply, .. } if reply == wanted))
}
