//! Phase 2: synchronization.

use super::*;

/// Server 0 has a transaction of epoch 1 that no other has, and sends it to server 1 in epoch 2.
fn synchronizing() -> Cores {
    let mut cluster = led(3);
    cluster.ask(0, "inherited");
    cluster.restart_all();
    cluster.fire(0, Timer::Election);
    cluster.deliver_if(|of| of.to != 2 && !matches!(of.message, Message::AckLeader(_)));
    cluster
}

/// l.2.1 and f.2.1.
#[test]
fn a_follower_stores_history_and_epoch_before_it_delivers() {
    let cluster = synchronizing();
    assert_eq!(cluster.sites[1].disk, cluster.sites[0].disk);
    assert_eq!(cluster.server(1).epochs().current, Epoch(2));
    assert_eq!(cluster.server(1).committed(), LogIndex(0));
}

/// l.2.2 and f.2.2, which give primary integrity.
#[test]
fn a_leader_delivers_earlier_epochs_before_it_broadcasts() {
    let mut cluster = synchronizing();
    cluster.ask(0, "too early");
    cluster.hear(0, 1, Message::AckLeader(zxid(1, 1)));
    assert_eq!(cluster.decided(0), ["inherited"]);
    cluster.ask(0, "new");
    cluster.deliver();
    assert_eq!(cluster.decided(1), ["inherited", "new"]);
}

#[test]
fn a_leader_waits_for_a_transfer_until_the_link_breaks() {
    let mut cluster = synchronizing();
    cluster.give(0, Event::Fired(Timer::Election));
    assert_eq!(cluster.server(0).phase(), Phase::Synchronization);
    cluster.give(0, Event::Disconnected(NodeId(1)));
    assert_eq!(cluster.server(0).role(), Role::Looking);
    assert!(cluster.sites[0].armed.contains(&Timer::Election));
}

/// The third server was away, and has what nobody else has.
#[test]
fn a_late_server_takes_over_the_history() {
    let mut cluster = cluster(3);
    cluster.fire(2, Timer::Election);
    cluster.deliver();
    cluster.ask(2, "kept");
    cluster.deliver();
    cluster.ask(2, "lost");
    cluster.take();
    for id in [0, 1] {
        cluster.give(id, Event::Disconnected(NodeId(2)));
    }
    cluster.fire(0, Timer::Election);
    cluster.deliver_among(&[0, 1]);
    cluster.ask(0, "new");
    cluster.deliver_among(&[0, 1]);
    assert_eq!(cluster.decided(1), ["kept", "new"]);
    cluster.give(2, Event::Disconnected(NodeId(0)));
    cluster.give(2, Event::Disconnected(NodeId(1)));
    assert!(!cluster.sites[2].node.leads(), "it has no quorum");
    cluster.fire(0, Timer::Invite);
    cluster.deliver();
    assert_eq!(cluster.decided(2), ["kept", "new"]);
}

/// The follower was sent the transaction with the history, and acknowledges the history alone. Had
/// the leader waited for another acknowledgment, it would never have committed again.
#[test]
fn the_acknowledgment_of_the_history_commits() {
    let mut cluster = cluster(2);
    cluster.fire(0, Timer::Election);
    cluster.deliver();
    cluster.ask(0, "under way");
    cluster.take();
    // The leader has not noticed yet that the link was broken.
    cluster.give(1, Event::Disconnected(NodeId(0)));
    cluster.hear(1, 0, Message::Invite(Epoch(1), Zxid { epoch: Epoch(1), counter: LogIndex(1) }));
    cluster.deliver();
    assert_eq!(cluster.decided(0), ["under way"]);
    assert_eq!(cluster.decided(1), ["under way"]);
}

#[test]
fn a_server_far_behind_gets_a_snapshot() {
    let mut cluster = cluster(3);
    cluster.fire(0, Timer::Election);
    cluster.deliver_among(&[0, 1]);
    for command in ["a", "b", "c"] {
        cluster.ask(0, command);
        cluster.deliver_among(&[0, 1]);
    }
    let site = &mut cluster.sites[0];
    site.node.compact(2, vec!["a and b"], 0, &mut site.buffer);
    cluster.fire(0, Timer::Invite);
    cluster.deliver();
    let late = &cluster.sites[2].node;
    assert_eq!(late.snapshot(), (2, &["a and b"][..]));
    assert_eq!(cluster.decided(2), ["c"]);
}
