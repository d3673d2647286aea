//! The situations that sampling and simulation of Zab must reach.

use bisim::consensus::{Consensus as _, Opaque};
use bisim::zab::{Learner, LogIndex, Message, Node, Phase, Role, Server};

use crate::cluster::{Scene, Situation};
use crate::shared::consensus::{Host, situations};

/// Returns the situations that random schedules must reach.
pub(in crate::zab::zab) fn sampled<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    [situations::of_leaders(), discovery(), synchronization()].into_iter().flatten().collect()
}

fn discovery<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("a follower accepts the epoch of a prospective leader", |scene| {
            accepting(scene).is_some()
        })
        .critical(),
        new("a follower accepts the same epoch a second time", |scene| {
            accepting(scene).is_some_and(|(server, learner)| {
                learner.last_epoch == Some(server.epochs().accepted)
            })
        }),
        new("a follower of a later epoch joins a leader", |scene| {
            matches!(arrival(scene), Some((server, Message::CEpoch(epoch)))
                if server.role() == Role::Leading
                    && server.learners().iter().filter_map(|of| of.last_epoch).count()
                        > server.learners().len() / 2
                    && *epoch > server.epochs().accepted)
        }),
        new("a follower joins a prospective leader", |scene| {
            matches!(arrival(scene), Some((server, Message::CEpoch(_)))
                if (server.role(), server.phase()) == (Role::Leading, Phase::Discovery))
        })
        .critical(),
        new("a server is invited whose epoch no majority has accepted", |scene| {
            matches!(arrival(scene), Some((server, Message::Invite(..)))
                if server.role() == Role::Looking
                    && scene.on_majority(|disk| disk.hard.accepted < server.epochs().accepted))
        }),
        new("a server's epoch is two ahead of a majority's", |scene| {
            let epoch = scene.disk(scene.id).hard.accepted.0;
            scene.on_majority(|disk| disk.hard.accepted.0 + 1 < epoch)
        }),
        new("a follower is offered a later epoch", |scene| {
            matches!(arrival(scene), Some((server, Message::NewEpoch(epoch)))
                if *epoch > server.epochs().accepted)
        })
        .critical(),
        new("an inviter's history is longer but older than the server's", |scene| {
            matches!(arrival(scene), Some((server, Message::Invite(epoch, last)))
                if *epoch < server.epochs().current && last.counter > server.last_zxid().counter)
        }),
    ]
}

fn synchronization<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("a new leader's history holds uncommitted transactions", |scene| {
            matches!(arrival(scene), Some((server, Message::AckLeader(last)))
                if !server.is_established() && last.counter > server.committed())
        })
        .critical(),
        new("a follower truncates its history", |scene| {
            matches!(arrival(scene), Some((server, Message::NewLeader(new)))
                if new.after.counter < server.last_zxid().counter)
        })
        .critical(),
        new("a late follower acknowledges uncommitted transactions by ACKLD", |scene| {
            matches!(arrival(scene), Some((server, Message::AckLeader(last)))
                if server.is_established() && last.counter > server.committed())
        }),
        new("a proposal arrives before COMMITLD", |scene| {
            matches!(arrival(scene), Some((server, Message::Propose(..)))
                if server.phase() == Phase::Synchronization)
        }),
    ]
}

/// Returns the situations of sampled schedules in which servers compact at any index.
pub(in crate::zab::zab) fn compacting<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>>
{
    let within = Situation::<P>::new("a snapshot ends within the follower's history", |scene| {
        snapshot(scene).is_some_and(|(server, last)| last <= server.last_zxid().counter)
    });
    snapshots().into_iter().chain([within]).collect()
}

/// Returns the situations that need snapshots.
fn snapshots<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    vec![
        new("a follower gets a snapshot", |scene| snapshot(scene).is_some()).critical(),
        new("a snapshot comes from a leader that is not established", |scene| {
            snapshot(scene).is_some() && !scene.nodes().any(|node| node.core().leads())
        }),
        new("a follower's last epoch is before all that the leader keeps", |scene| {
            matches!(arrival(scene), Some((server, Message::AckEpoch(_, last)))
                if server.history().term_at(server.history().discarded()) > Some(last.epoch))
        }),
    ]
}

/// Returns the situations that need snapshots or slow writes. Only simulated nodes write slowly.
pub(super) fn storage<C: Opaque + 'static, P: Host<Node<C>>>() -> Vec<Situation<P>> {
    let new = Situation::<P>::new;
    let own = [new("a server crashes before its new epoch is durable", |scene| {
        let server = scene.node.core().server().filter(|_| scene.event.is_none());
        server.is_some_and(|server| server.epochs() != scene.disk(scene.id).hard)
    })];
    situations::of_disks().into_iter().chain(snapshots()).chain(own).collect()
}

fn arrival<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(&'a Server<C>, &'a Message<C>)> {
    Some((scene.node.core().server()?, scene.message()?.1))
}

/// Returns the last index of a snapshot that arrives.
fn snapshot<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(&'a Server<C>, LogIndex)> {
    let (server, Message::NewLeader(new)) = arrival(scene)? else { return None };
    Some((server, new.snapshot.as_ref()?.last_included_index))
}

/// Returns the follower whose ACKEPOCH reaches a leader during discovery.
fn accepting<'a, C: Opaque + 'static, P: Host<Node<C>>>(
    scene: &Scene<'a, P>,
) -> Option<(&'a Server<C>, &'a Learner)> {
    let (from, Message::AckEpoch(..)) = scene.message()? else { return None };
    let server = scene.node.core().server().filter(|server| server.phase() == Phase::Discovery)?;
    Some((server, server.learners().get(from.0 as usize)?))
}
