//! The election, and phase 1: discovery.

use super::*;

#[test]
fn a_server_follows_no_leader_with_an_earlier_history() {
    let mut cluster = led(3);
    cluster.ask(0, "a");
    cluster.deliver_among(&[0, 1]);
    cluster.restart_all();
    cluster.fire(2, Timer::Election);
    cluster.deliver();
    assert_eq!([0, 1].map(|id| cluster.server(id).role()), [Role::Looking; 2]);
    cluster.fire(2, Timer::Election);
    assert_eq!(cluster.server(2).role(), Role::Looking, "it has found no quorum in time");
}

/// l.1.1.
#[test]
fn the_new_epoch_is_later_than_any_of_a_quorum() {
    let mut cluster = cluster(5);
    cluster.fire(0, Timer::Election);
    for (from, epoch, accepted) in [(1, 7, 0), (2, 3, 8)] {
        cluster.hear(0, from, Message::CEpoch(Epoch(epoch)));
        assert_eq!(cluster.sites[0].disk.hard.accepted, Epoch(accepted));
    }
}

/// f.1.1 and f.1.2.
#[test]
fn a_follower_keeps_its_promise_over_a_restart() {
    let mut cluster = cluster(3);
    cluster.hear(2, 0, Message::Invite(Epoch(0), zxid(0, 0)));
    cluster.hear(2, 0, Message::NewEpoch(Epoch(5)));
    cluster.restart_all();
    cluster.hear(2, 1, Message::Invite(Epoch(0), zxid(0, 0)));
    assert_eq!(cluster.take()[0].message, Message::CEpoch(Epoch(5)));
    cluster.hear(2, 1, Message::NewEpoch(Epoch(4)));
    assert_eq!(cluster.server(2).role(), Role::Looking);
}

/// l.1.2: the current epoch decides first, then the last transaction.
#[test]
fn a_leader_needs_the_latest_history_of_its_quorum() {
    let pasts = [(1, zxid(1, 1), true), (1, zxid(1, 2), false), (2, zxid(0, 0), false)];
    for (current, last, leads) in pasts {
        let mut cluster = led(3);
        cluster.ask(0, "a");
        cluster.restart_all();
        cluster.fire(0, Timer::Election);
        cluster.hear(0, 1, Message::CEpoch(Epoch(2)));
        cluster.hear(0, 1, Message::AckEpoch(Epoch(current), last));
        assert_eq!(cluster.server(0).role() == Role::Leading, leads);
    }
}

/// Two leaders can propose the same epoch. A follower helps only one of them to a quorum.
#[test]
fn a_follower_of_another_leader_does_not_count() {
    let leads = |epoch: u64| {
        let mut cluster = cluster(5);
        cluster.fire(4, Timer::Election);
        for (id, before) in [(2, 0), (3, 0), (1, epoch)] {
            cluster.hear(4, id, Message::CEpoch(Epoch(before)));
        }
        for id in [3, 1] {
            cluster.hear(4, id, Message::AckEpoch(Epoch(0), Zxid::default()));
        }
        let server = cluster.sites[4].node.server().unwrap();
        (server.role(), server.phase())
    };
    assert_eq!(leads(0), (Role::Leading, Phase::Synchronization));
    assert_eq!(leads(1).0, Role::Looking, "the follower has accepted epoch 1 before");
    assert_eq!(leads(2).0, Role::Looking, "the follower will refuse epoch 1");
}
