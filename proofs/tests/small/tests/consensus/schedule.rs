//! The proptest strategy that draws the next event of a cluster.

use bisim_small_proofs::cluster::{Cluster, Event, Id};
use proptest::prelude::*;
use proptest::sample::select;

use super::Checked;

/// One step of a sampled run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Call {
    Event(Event),
    /// Changes the odds of the later events, and nothing else. So shrinking removes it.
    Change(Conditions),
}

/// The odds of the events for a while. Uniform odds would rarely let two logs diverge.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Conditions {
    /// A bit for each node whose messages are delayed, as if it were partitioned from the rest.
    slow: u8,
    /// The kind of message that is delayed and often lost, so that one phase stays incomplete.
    slow_kind: Option<&'static str>,
    /// The weights of losing and of duplicating a message.
    loss: u32,
    duplication: u32,
    /// The weights of starting a term or a ballot, and of a restart.
    haste: u32,
    restart: u32,
}

/// The weight of delivering a message that is not delayed.
const DELIVERY: u32 = 64;
/// The conditions last this many events on average, for each node.
const DURATION: u32 = 8;

fn any_conditions<A: Checked>() -> impl Strategy<Value = Conditions> {
    let slow = any::<[u8; 3]>().prop_map(|[a, b, c]| a & (b | c));
    let slow_kind = prop::option::of(select(A::KINDS));
    let faults = (select(&[0, 2, 16]), select(&[0, 2, 12]));
    let timers = (select(&[1, 4, 12]), select(&[0, 1, 4]));
    (slow, slow_kind, faults, timers).prop_map(
        |(slow, slow_kind, (loss, duplication), (haste, restart))| Conditions {
            slow,
            slow_kind,
            loss,
            duplication,
            haste,
            restart,
        },
    )
}

/// Returns the strategy for the next call. Shrinking removes calls, but does not alter them.
pub(super) fn any_call<A: Checked>(
    cluster: &Cluster<A>,
    conditions: Option<Conditions>,
) -> BoxedStrategy<Call> {
    let change = || any_conditions::<A>().prop_map(Call::Change).no_shrink();
    let Some(conditions) = conditions else { return change().boxed() };

    let events = weighted_events(cluster, conditions);
    let total: u32 = events.iter().map(|(weight, _)| weight).sum();
    if total == 0 {
        return change().boxed();
    }
    let event = (0..total).prop_map(move |point| {
        let mut sum = 0;
        let chosen = events.iter().find(|(weight, _)| {
            sum += weight;
            sum > point
        });
        Call::Event(chosen.expect("the point is below the total").1)
    });
    let duration = DURATION * cluster.nodes().len() as u32;
    prop_oneof![duration => event, 1 => change()].no_shrink().boxed()
}

fn weighted_events<A: Checked>(cluster: &Cluster<A>, conditions: Conditions) -> Vec<(u32, Event)> {
    let Conditions { slow, slow_kind, loss, duplication, haste, restart } = conditions;
    let is_slow = |id: Id| slow >> id & 1 == 1;
    let mut events = Vec::new();
    for (id, node) in cluster.nodes().iter().enumerate() {
        events.extend(A::NODE_EVENTS.iter().map(|event| match event(id) {
            Event::Restart(id) => (restart, Event::Restart(id)),
            event => (A::weight(node, event, haste), event),
        }));
    }
    for name in cluster.message_names() {
        let weights = if is_slow(name.route.from) != is_slow(name.route.to) {
            [1, 1 + loss, 0]
        } else if slow_kind == Some(name.route.kind) {
            [4, 4 + loss, duplication / 2]
        } else {
            [DELIVERY, loss, duplication]
        };
        let fates = [Event::Deliver(name), Event::Drop(name), Event::Duplicate(name)];
        events.extend(weights.into_iter().zip(fates));
    }
    events
}
