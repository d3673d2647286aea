//! The coverage goals of a simulated service that can be recognized from a single event.

use bisim::consensus::{Consensus as _, Managed};
use bisim::protocol::{Event, Protocol};
use bisim::service::{Body, Change, Entry, Journal, Raft, Record, Request, Role};

use super::Driver;
use crate::cluster::{Scene, Situation};

pub(super) fn all<D: Driver>() -> Vec<Situation<D>> {
    let parts = Situation::<D>::new("a core's message comes in parts", |scene| {
        matches!(body(scene), Some(Body::Part(..)))
    });
    // Raft cannot reach this goal: it keeps its messages small enough that none is split.
    let parts = (D::Core::NAME != Raft::NAME).then_some(parts);
    critical()
        .map(Situation::critical)
        .into_iter()
        .chain(crashes())
        .chain(others())
        .chain(parts)
        .collect()
}

/// Returns the coverage goals right after which the simulator may inject a fault.
fn critical<D: Driver>() -> [Situation<D>; 6] {
    [
        Situation::<D>::new("a leader is asked for a change", |scene| {
            matches!(scene.event, Some(Event::Request(Request::Reconfigure { .. })))
                && role(scene) == Role::Leader
        }),
        Situation::<D>::new("a voter stores a stop entry", |scene| {
            matches!(written(scene), Some(Change::Core(_, record))
                if record.append.iter().any(|entry| matches!(entry.command, Entry::Stop(_))))
        }),
        Situation::<D>::new("a member stores the start of a configuration", |scene| {
            matches!(written(scene), Some(Change::Start)) && is_at_start(scene)
        }),
        Situation::<D>::new("a voter stores entries of a new leader", |scene| {
            matches!(written(scene), Some(Change::Core(_, record)) if record.append.last()
                .is_some_and(|last| record.hard.is_some() || last.command == Entry::NoOp))
        }),
        Situation::<D>::new("a leader hands over to its successor", |scene| {
            matches!(body(scene), Some(Body::TimeoutNow(..)))
        }),
        Situation::<D>::new("a donor is asked for a second chunk", |scene| {
            matches!(body(scene), Some(Body::Fetch(_, Some((_, 1)))))
        }),
    ]
}

/// Returns the coverage goals of crashes: at each step of a membership change, and in a snapshot.
fn crashes<D: Driver>() -> [Situation<D>; 8] {
    [
        Situation::<D>::new("a leader crashes while new members catch up", |scene| {
            crashes_as(scene, Role::Leader) && after_stop(scene).is_none() && {
                let member = scene.node.member();
                member.contacts().any(|(id, _)| !member.configuration().members.contains(id))
            }
        }),
        Situation::<D>::new("a new member crashes before it has joined", |scene| {
            crashes_as(scene, Role::Joining) && scene.node.member().applied() > 0
        }),
        Situation::<D>::new("a leader crashes with an undecided stop", |scene| {
            crashes_as(scene, Role::Leader) && after_stop(scene).is_some()
        }),
        Situation::<D>::new("a follower crashes with an undecided stop", |scene| {
            crashes_as(scene, Role::Follower) && after_stop(scene).is_some()
        }),
        Situation::<D>::new("a member crashes between applying and storing a stop", |scene| {
            scene.event.is_none()
                && is_at_start(scene)
                && stored(scene.disk(scene.id)) < scene.node.member().base()
        }),
        Situation::<D>::new("a removed member crashes before the new ones have begun", |scene| {
            crashes_as(scene, Role::Removed) && scene.node.member().contacts().next().is_some()
        }),
        Situation::<D>::new("a first leader crashes before it is elected", |scene| {
            crashes_as(scene, Role::Follower)
                && is_at_start(scene)
                && scene.node.member().configuration().first_leader == Some(scene.id)
        }),
        Situation::<D>::new("a member crashes while it writes a snapshot", |scene| {
            let last = || scene.disk(scene.id).records().last().map(|record| &record.change);
            scene.event.is_none() && matches!(last(), Some(Change::Chunk(_)))
        }),
    ]
}

fn others<D: Driver>() -> [Situation<D>; 5] {
    [
        Situation::<D>::new("a command follows a stop entry", |scene| {
            written(scene).is_some() && after_stop(scene).is_some_and(|entries| entries > 0)
        }),
        Situation::<D>::new("a learner gets a read index", |scene| {
            matches!(body(scene), Some(Body::ReadIndex(..))) && role(scene) == Role::Learner
        }),
        Situation::<D>::new("a deposed leader is asked to read", |scene| {
            matches!(scene.event, Some(Event::Request(Request::Read(..))))
                && role(scene) == Role::Leader
                && scene.nodes().any(|it| it.member().applied() > scene.node.member().applied())
        }),
        Situation::<D>::new("a core is sent a decided prefix", |scene| {
            let Some(Body::Core(_, message)) = body(scene) else { return false };
            D::Core::snapshot_in(message).is_some()
        }),
        Situation::<D>::new("a state transfer outlives a newer snapshot", |scene| {
            let Some((donor, message)) = scene.message() else { return false };
            let Body::Chunk(_, manifest, chunk) = &message.body else { return false };
            let first = scene.disk(donor).records().first().map(|record| &record.change);
            matches!(first, Some(Change::Checkpoint(newer))
                if chunk.number > 0 && newer.manifest.index > manifest.index)
        }),
    ]
}

/// Returns the last log index that a member would recover from `disk`.
pub(super) fn stored<H>(disk: &Journal<H>) -> u64 {
    disk.records().last().map_or(0, Record::stored)
}

fn role<D: Driver>(scene: &Scene<'_, D>) -> Role {
    scene.node.member().role()
}

fn crashes_as<D: Driver>(scene: &Scene<'_, D>, wanted: Role) -> bool {
    scene.event.is_none() && role(scene) == wanted
}

fn body<'a, D: Driver>(scene: &Scene<'a, D>) -> Option<&'a Body<<D::Core as Protocol>::Message>> {
    scene.message().map(|(_, message)| &message.body)
}

fn written<'a, D: Driver>(scene: &Scene<'a, D>) -> Option<&'a Change<<D::Core as Managed>::Hard>> {
    match scene.event? {
        Event::Durable(record) => Some(&record.change),
        _ => None,
    }
}

/// Returns whether the member's last applied entry is a change of members.
fn is_at_start<D: Driver>(scene: &Scene<'_, D>) -> bool {
    let member = scene.node.member();
    member.base() > 1 && member.applied() == member.base()
}

/// Returns the number of entries after an undecided stop entry, if the core has one.
fn after_stop<D: Driver>(scene: &Scene<'_, D>) -> Option<usize> {
    let core = scene.node.member().core()?;
    let mut undecided = (core.decided() + 1..).map_while(|index| core.command(index));
    undecided.any(|entry| matches!(entry, Entry::Stop(_))).then(|| undecided.count())
}
