//! The coverage goals that all consensus algorithms share.

use bisim::consensus::Request;
use bisim::protocol::Event;
use bisim::replica::Replica;
use bisim::session::SequenceNumber;
use bisim::state_machine::{Internal, Logged, LoggedOf};

use super::{Core, Host};
use crate::cluster::{Scene, Situation};
use crate::simulation::Store;

/// Returns the coverage goals that concern concurrent and crashing leaders.
pub(crate) fn of_leaders<C: Core, P: Host<C>>() -> Vec<Situation<P>> {
    vec![
        Situation::<P>::new("two leaders at once", |scene| {
            scene.node.core().leads() && scene.nodes().filter(|of| of.core().leads()).count() > 1
        }),
        Situation::<P>::new("a leader crashes with undecided entries", |scene| {
            let core = scene.node.core();
            scene.event.is_none() && core.leads() && core.command(core.decided() + 1).is_some()
        }),
    ]
}

/// Returns the coverage goals that are reachable only if disk writes take time.
pub(crate) fn of_disks<C: Core, P: Host<C>>() -> Vec<Situation<P>> {
    vec![
        Situation::<P>::new("a leader crashes with an unsynced tail", |scene| {
            let core = scene.node.core();
            scene.event.is_none() && core.leads() && core.command(synced(scene) + 1).is_some()
        }),
        Situation::<P>::new("a leader has decided ahead of its own disk", |scene| {
            scene.node.core().leads() && scene.node.core().decided() > synced(scene)
        }),
    ]
}

/// Returns the coverage goals that concern the sessions and snapshots of simulated replicas.
pub(crate) fn of_replicas<C: Core<Command = LoggedOf<Store>>>() -> Vec<Situation<Replica<C, Store>>>
{
    let new = Situation::<Replica<C, Store>>::new;
    vec![
        new("a client retries a command that the leader has", |scene| {
            matches!(scene.event, Some(Event::Request(Request::Propose(command)))
                if scene.node.core().leads() && scene.node.knows(command.client, command.sequence))
        }),
        new("a leader gets the first command of its term", |scene| {
            let core = scene.node.core();
            matches!(scene.event, Some(Event::Request(_)))
                && core.leads()
                && core.memory().is_some_and(|(_, log)| !core.is_own(log.last_index().0))
        })
        .critical(),
        new("a command reaches the leader after its successor", |scene| {
            matches!(scene.event, Some(Event::Request(Request::Propose(command)))
                if scene.node.core().leads()
                    && !scene.node.knows(command.client, command.sequence)
                    && scene.node.knows(command.client, SequenceNumber(command.sequence.0 + 1)))
        }),
        new("a node restarts from a snapshot with expired sessions", |scene| {
            let Some(Event::Recover(disk)) = scene.event else { return false };
            let mut parts = C::stored(disk).1.snapshot().into_iter().flat_map(|of| &of.state);
            parts.any(
                |part| matches!(part, Logged::Internal(of) if matches!(**of, Internal::Expired(_))),
            )
        }),
    ]
}

/// Returns the last index on the node's disk.
fn synced<C: Core, P: Host<C>>(scene: &Scene<'_, P>) -> u64 {
    C::stored(scene.disk(scene.id)).1.last_index().0
}
