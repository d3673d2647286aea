//! Section 2: the consensus algorithm, which each slot runs.

use super::*;

fn prepare(ballot: u64) -> Message<&'static str> {
    Message::Prepare(Ballot(ballot), LogIndex(0))
}

/// 2.2, phase 1 (b), and 2.5.
#[test]
fn a_promise_reports_the_last_votes_even_after_a_restart() {
    let mut cluster = cluster(3);
    cluster.hear(2, 0, Message::Accept(opening(3, &["a"])));
    cluster.hear(2, 1, Message::Accept(opening(4, &["b", "c"])));
    cluster.restart(2);
    assert_eq!(cluster.answers(2, 0, prepare(6)), [promise(6, votes(4, &["b", "c"]))]);
}

/// 2.2, P1a, and 2.5. A vote is a promise too.
#[test]
fn an_acceptor_refuses_ballots_below_its_promise() {
    for higher in [prepare(4), Message::Accept(opening(4, &["b"]))] {
        let mut cluster = cluster(3);
        cluster.hear(2, 1, higher);
        cluster.restart(2);
        let before = cluster.sites[2].disk.clone();
        for lower in [prepare(3), Message::Accept(opening(3, &["a"]))] {
            assert_eq!(cluster.answers(2, 0, lower), [Message::Refused(Ballot(4))]);
        }
        assert_eq!(cluster.sites[2].disk, before);
    }
}

/// 2.2, phase 2 (a).
#[test]
fn a_leader_needs_promises_for_its_ballot_from_a_majority() {
    let mut cluster = cluster(5);
    cluster.fire(0, Timer::Election);
    cluster.fire(0, Timer::Election);
    for (from, ballot, leads) in [(1, 10, false), (1, 10, false), (2, 5, false), (2, 10, true)] {
        cluster.hear(0, from, promise(ballot, Entries::default()));
        assert_eq!(cluster.sites[0].node.leads(), leads);
    }
}

/// 2.2, P2c.
#[test]
fn a_leader_proposes_the_highest_numbered_vote_of_each_slot() {
    for (longer, later) in [(1, 2), (2, 1)] {
        let mut cluster = cluster(5);
        cluster.fire(0, Timer::Election);
        cluster.hear(0, longer, promise(5, votes(1, &["old", "only"])));
        cluster.hear(0, later, promise(5, votes(2, &["new"])));
        assert_eq!(cluster.server(0).log().entries(), &*votes(5, &["new", "only", ""]));
    }
}

/// 2.3.
#[test]
fn a_value_is_chosen_by_a_majority_in_one_ballot() {
    let mut cluster = led(5);
    cluster.ask(0, "a");
    for (from, ballot, decided) in [(1, 5, 1), (1, 5, 1), (2, 4, 1), (2, 5, 2)] {
        cluster.hear(0, from, Message::Accepted(Ballot(ballot), LogIndex(2)));
        assert_eq!(cluster.server(0).decided(), LogIndex(decided));
    }
}

/// 2.3.
#[test]
fn a_decision_does_not_apply_to_the_votes_of_another_ballot() {
    let mut cluster = cluster(3);
    cluster.hear(2, 0, Message::Accept(opening(3, &["a"])));
    cluster.hear(2, 1, prepare(4));
    cluster.hear(2, 1, Message::Decided(Ballot(4), LogIndex(1)));
    assert_eq!(cluster.server(2).decided(), LogIndex(0));
}

/// 2.4.
#[test]
fn a_preempted_leader_tries_again_above_the_refusal() {
    let mut cluster: Cores = led(3);
    cluster.hear(0, 1, Message::Refused(Ballot(100)));
    assert_eq!(cluster.server(0).role(), Role::Follower(None));
    cluster.fire(0, Timer::Election);
    assert_eq!(cluster.server(0).promised(), Ballot(102));
}

/// 2.5.
#[test]
fn no_ballot_is_begun_twice() {
    let mut cluster: Cores = cluster(3);
    let ballots = [0, 1, 2, 0, 1, 2].map(|id| {
        cluster.restart(id);
        cluster.fire(id, Timer::Election);
        cluster.server(id).promised().0
    });
    assert_eq!(ballots, [3, 1, 2, 6, 4, 5]);
}
