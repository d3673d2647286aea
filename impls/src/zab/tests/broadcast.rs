//! Phase 3: broadcast.

use super::*;

/// l.3.1 and f.3.3, which give local primary order.
#[test]
fn outstanding_transactions_are_delivered_in_order_once_committed() {
    let mut cluster = led(3);
    for command in ["a", "b", "c"] {
        cluster.ask(0, command);
    }
    cluster.deliver_if(|letter| letter.from == 0);
    assert_eq!(cluster.server(2).last_zxid(), zxid(1, 3));
    cluster.hear(0, 1, Message::Ack(zxid(1, 2)));
    cluster.deliver();
    assert_eq!(cluster.decided(2), ["a", "b"]);
}

/// f.3.2.
#[test]
fn a_follower_accepts_only_the_next_proposal_of_its_leader() {
    for (from, after, stored) in [(0, zxid(0, 0), 1), (1, zxid(0, 0), 0), (0, zxid(1, 1), 0)] {
        let mut cluster = led(3);
        let entry = Entry { term: Epoch(1), command: "a" };
        cluster.hear(2, from, Message::Propose(after, entry.into()));
        assert_eq!(cluster.sites[2].disk.log.last_index(), LogIndex(stored));
    }
}

/// l.3.2.
#[test]
fn a_commit_needs_a_quorum() {
    let mut cluster = led(5);
    cluster.ask(0, "a");
    for (from, committed) in [(1, 0), (1, 0), (2, 1)] {
        cluster.hear(0, from, Message::Ack(zxid(1, 1)));
        assert_eq!(cluster.server(0).committed(), LogIndex(committed));
    }
}

#[test]
fn a_leader_without_a_quorum_releases_its_followers() {
    let mut cluster = led(5);
    for (lost, role) in [(4, Role::Leading), (3, Role::Leading), (2, Role::Looking)] {
        cluster.give(0, Event::Disconnected(NodeId(lost)));
        assert_eq!(cluster.server(0).role(), role);
    }
    assert_eq!(cluster.server(1).role(), Role::Looking);
}

#[test]
fn one_server_is_a_cluster() {
    let mut cluster = cluster(1);
    cluster.fire(0, Timer::Election);
    cluster.ask(0, "alone");
    assert_eq!(cluster.decided(0), ["alone"]);
}
