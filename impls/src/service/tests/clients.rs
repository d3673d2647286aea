//! Calls, reads and leaders.

use super::*;
use crate::service::Body;

for_each_core!(
    every_member_reads_without_a_write,
    a_deposed_leader_answers_no_read,
    a_read_waits_for_a_round_that_began_after_it,
    a_large_batch_travels_in_parts_and_the_excess_is_refused,
    answers_are_bounded_in_bytes,
    a_transfer_waits_for_no_timer,
    a_failed_transfer_leaves_the_leader_in_place,
    a_deaf_follower_does_not_disturb_the_leader,
);

fn every_member_reads_without_a_write<C: Core>() {
    let mut service = Service::<C>::new();
    service.write("a");
    let disk = service.cluster.sites[0].disk.clone();
    for id in 0..3 {
        assert_eq!(service.read(id, 0), [Reply::Read(ID, "a".into())]);
    }
    assert_eq!(service.cluster.sites[0].disk, disk);
    assert_eq!(service.read(3, 0), refused(Refusal::NotLeader(None)));
}

fn a_deposed_leader_answers_no_read<C: Core>() {
    let mut service = Service::<C>::new();
    service.paused.push(0);
    // Save the state of the leader, member 0. Restoring it after the others have elected a new
    // leader gives a deposed leader that has noticed nothing.
    let leader = service.member(0).clone();
    service.wait(4 * ELECTION_TICKS);
    service.write("a");
    service.cluster.sites[0].node = leader;
    service.paused.clear();
    assert_eq!(service.read(0, 0), []);
}

fn a_read_waits_for_a_round_that_began_after_it<C: Core>() {
    let mut service = Service::<C>::new();
    for id in [1, 2] {
        service.cluster.give(0, Event::Request(Request::Read(RequestId(id), Bytes::new())));
    }
    // Drop all `Confirm` messages but the first round's two. The second follower's response arrives
    // after that round has ended, and must not count for the next round.
    let mut confirmations = 0..2;
    service.deliver_if(&mut |letter| {
        !matches!(letter.message.body, Body::Confirm(..)) || confirmations.next().is_some()
    });
    assert_eq!(service.cluster.told, [Reply::Read(RequestId(1), Bytes::new())]);
    service.wait(1);
    assert_eq!(service.cluster.told[1..], [Reply::Read(RequestId(2), Bytes::new())]);
}

fn a_large_batch_travels_in_parts_and_the_excess_is_refused<C: Core>() {
    let mut service = Service::<C>::new();
    let sizes = [200, 201, 200, 200, 200];
    let calls = (0..).zip(sizes).map(|(client, size)| command(client, 1, vec![0; size]));
    let replies = service.ask(0, Request::CallAll(calls.collect()), 0);
    let sequence = SequenceNumber(1);
    let busy = Reply::Call(replica::Reply::Busy { client: ClientId(4), sequence });
    assert_eq!(replies[..2], [Reply::TooLarge(ClientId(1), sequence), busy]);
    assert_eq!((replies.len(), service.member(2).machine().0.len()), (5, 600));
    assert!(!service.member(0).is_busy(800));
}

fn answers_are_bounded_in_bytes<C: Core>() {
    let mut service = Service::<C>::new();
    for client in 1..=100 {
        service.ask(0, Request::Call(command(client, 1, vec![0; 100])), 0);
        assert!(service.member(0).sessions().iter().count() <= 16);
        if client % 7 == 0 {
            service.restart(2);
            service.wait(5);
            service.assert_equal(0, 2);
        }
    }
    let replies = service.ask(0, Request::Call(command(1, 1, "again")), 0);
    assert!(matches!(replies[..], [Reply::Call(replica::Reply::Expired { .. })]), "{replies:?}");
}

fn a_transfer_waits_for_no_timer<C: Core>() {
    let mut service = Service::<C>::new();
    for (leader, successor) in [(0, 2), (2, 1), (1, 1), (1, 0)] {
        let replies = service.ask(leader, Request::Transfer(ID, NodeId(successor)), 0);
        assert_eq!((replies, service.leader()), (vec![Reply::Transferred(ID)], successor));
        service.write("a");
    }
}

fn a_failed_transfer_leaves_the_leader_in_place<C: Core>() {
    let mut service = Service::<C>::new();
    let to = |id| Request::Transfer(ID, NodeId(id));
    assert_eq!(service.ask(0, to(4), 0), refused(Refusal::NotAVoter(NodeId(4))));
    assert_eq!(service.ask(1, to(2), 0), refused(Refusal::NotLeader(Some(NodeId(0)))));
    service.paused.push(2);
    service.write("a");
    assert_eq!(service.ask(0, to(2), ELECTION_TICKS), refused(Refusal::Unreachable(NodeId(2))));
    service.write("b");
    assert_eq!(service.leader(), 0);
}

fn a_deaf_follower_does_not_disturb_the_leader<C: Core>() {
    let mut service = Service::<C>::new();
    let term = service.member(0).core().map(C::promised);
    service.wait_with(10 * ELECTION_TICKS, |letter| letter.to != 2);
    service.wait(ELECTION_TICKS);
    assert_eq!((service.leader(), service.member(0).core().map(C::promised)), (0, term));
}
