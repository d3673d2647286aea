//! Changes of members.

use super::*;

for_each_core!(
    all_members_are_replaced_with_their_sessions,
    a_command_after_the_stop_has_no_effect,
    a_learner_reads_but_does_not_vote,
    a_removed_member_learns_of_it_and_never_returns,
    a_change_that_cannot_work_is_refused,
    a_change_does_not_count_a_voter_that_has_just_died,
    a_removed_member_repeats_the_stop_until_the_new_voters_have_it,
    a_wiped_member_stops,
    a_joiner_gets_no_snapshot_that_is_withheld,
    a_member_returns_the_entries_that_it_still_has,
);

fn all_members_are_replaced_with_their_sessions<C: Core>() {
    let mut service = Service::<C>::new();
    service.fill(100);
    let before = service.member(0).machine().clone();
    assert_eq!(service.reconfigure(1, voters(&[3, 4, 5]), 3), [Reply::Reconfigured(ID, 2)]);
    service.paused = vec![0, 1, 2];
    assert_eq!(service.reconfigure(1, voters(&[3, 4, 5]), 0), [Reply::Reconfigured(ID, 2)]);
    (3..6).for_each(|id| service.restart(id));
    service.wait(4 * ELECTION_TICKS);
    service.sequence -= 1;
    service.write("a repeated command");
    assert_eq!(service.member(service.leader()).machine(), &before);
    service.write("a new one");
}

fn a_command_after_the_stop_has_no_effect<C: Core>() {
    let mut service = Service::<C>::new();
    service.reconfigure(1, voters(&[0, 1]), 0);
    let change = Request::Reconfigure { id: ID, from: 2, members: voters(&[0]) };
    service.cluster.give(0, Event::Request(change));
    let replies = service.ask(0, Request::Call(command(1, 1, "a")), 0);
    let (client, sequence, leader) = (ClientId(1), SequenceNumber(1), Some(NodeId(0)));
    let retry = Reply::Call(replica::Reply::NotLeader { client, sequence, leader });
    assert_eq!(replies, [retry, Reply::Reconfigured(ID, 3)]);
    assert_eq!(service.read(0, 0), [Reply::Read(ID, "".into())]);
    service.write("a");
    assert_eq!(service.read(0, 0), [Reply::Read(ID, "a".into())]);
}

fn a_learner_reads_but_does_not_vote<C: Core>() {
    let mut service = Service::<C>::new();
    service.reconfigure(1, voters(&[0, 1]).with_learner(NodeId(3), ""), 3);
    service.write("a");
    assert_eq!(service.member(3).role(), Role::Learner);
    assert_eq!(service.read(3, 0), [Reply::Read(ID, "a".into())]);
    service.paused.push(1);
    assert_eq!(service.ask(0, Request::Call(command(2, 1, "b")), 3), []);
}

fn a_removed_member_learns_of_it_and_never_returns<C: Core>() {
    let mut service = Service::<C>::new();
    service.pause(2);
    service.reconfigure(1, voters(&[0, 1, 3]), 3);
    service.fill(100);
    service.restart(2);
    service.wait(3);
    assert_eq!((service.member(2).role(), service.leader()), (Role::Removed, 0));
    assert_eq!(service.member(2).contacts().count(), 0);
    assert_eq!(service.reconfigure(2, voters(&[0, 1, 2]), 0), refused(Refusal::Removed(NodeId(2))));
}

fn a_change_that_cannot_work_is_refused<C: Core>() {
    let mut service = Service::<C>::new();
    service.pause(2);
    service.pause(3);
    for (from, members, why) in [
        (1, voters(&[]), Refusal::InvalidMembers),
        (0, voters(&[0, 1]), Refusal::Conflict(1)),
        (1, voters(&[0, 1, 3]), Refusal::Unreachable(NodeId(3))),
        (1, voters(&[0, 2]), Refusal::Unreachable(NodeId(2))),
    ] {
        assert_eq!(service.reconfigure(from, members, 5 * ELECTION_TICKS), refused(why));
    }
    service.write("a");
}

fn a_change_does_not_count_a_voter_that_has_just_died<C: Core>() {
    let mut service = Service::<C>::new();
    service.paused.push(2);
    let replies = service.reconfigure(1, voters(&[1, 2]), 5 * ELECTION_TICKS);
    assert_eq!(replies, refused(Refusal::Unreachable(NodeId(2))));
    service.write("a");
}

fn a_removed_member_repeats_the_stop_until_the_new_voters_have_it<C: Core>() {
    let mut service = Service::<C>::new();
    let change = Request::Reconfigure { id: ID, from: 1, members: voters(&[3]) };
    service.cluster.give(0, Event::Request(change));
    let before = service.member(0).applied();
    service.wait_with(5, |letter| letter.to != 3 || letter.message.index <= before);
    assert_eq!([0, 3].map(|id| service.member(id).role()), [Role::Removed, Role::Joining]);
    assert_eq!(service.cluster.told, []);
    // The restart makes member 3, the new voter, forget the `Invite` that it has received.
    service.restart(3);
    service.wait(5);
    assert_eq!((service.leader(), service.cluster.told), (3, vec![Reply::Reconfigured(ID, 2)]));
}

fn a_wiped_member_stops<C: Core>() {
    let mut service = Service::<C>::new();
    service.reconfigure(1, voters(&[0, 1, 2, 3, 4]), 3);
    for id in [2, 3] {
        service.cluster.sites[id as usize].disk = Journal::default();
        service.restart(id);
        service.wait(1);
        assert_eq!(service.member(id).fault(), Some(crate::service::Fault::LostState));
    }
    service.write("a");
}

fn a_joiner_gets_no_snapshot_that_is_withheld<C: Core>() {
    let is_chunk = |body: &_| matches!(body, crate::service::Body::Chunk(..));
    for donor in 0..3 {
        let mut service = Service::<C>::new();
        service.fill(100);
        (0..3).for_each(|id| service.cluster.sites[id].node.set_withholds_snapshots(true));
        assert_eq!(service.reconfigure(1, voters(&[0, 1, 2, 3]), ELECTION_TICKS), []);
        assert_eq!(service.member(3).applied(), 0);

        service.cluster.sites[donor as usize].node.set_withholds_snapshots(false);
        service.wait_with(5, |letter| {
            assert!(letter.from == donor || !is_chunk(&letter.message.body));
            true
        });
        assert_eq!(service.cluster.told, [Reply::Reconfigured(ID, 2)]);
        service.assert_equal(3, donor);
    }
}

fn a_member_returns_the_entries_that_it_still_has<C: Core>() {
    let mut service = Service::<C>::new();
    service.fill(100);
    service.write("a");
    let (member, last) = (service.member(0), crate::service::Entry::Call(command(1, 101, "a")));
    assert_eq!(member.entries_after(member.applied() - 1), Some([last].into()));
    assert_eq!(member.entries_after(member.applied()), Some([].into()));
    assert_eq!(member.entries_after(0), None);
}
