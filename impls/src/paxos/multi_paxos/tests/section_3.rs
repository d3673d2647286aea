//! Section 3: a state machine, with one instance of Paxos for each slot.

use super::*;

#[test]
fn a_leader_goes_through_phase_1_once() {
    let mut cluster = cluster(3);
    cluster.fire(0, Timer::Election);
    let prepares = cluster.take();
    assert!(prepares.iter().all(|letter| matches!(letter.message, Message::Prepare(..))));
    cluster.letters = prepares.into();
    cluster.deliver();
    for command in ["a", "b"] {
        cluster.ask(0, command);
        let (mut accepts, mut answers, mut decisions) = (0, 0, 0);
        cluster.deliver_if(|letter| {
            match letter.message {
                Message::Accept(_) => accepts += 1,
                Message::Accepted(..) => answers += 1,
                Message::Decided(..) => decisions += 1,
                _ => panic!("{letter:?} is not of phase 2"),
            }
            true
        });
        assert_eq!((accepts, answers, decisions), (2, 2, 2));
    }
    for id in 0..3 {
        assert_eq!(cluster.decided(id), ["a", "b"]);
    }
}

/// A value that a majority has voted for is decided, although nobody knows it yet.
#[test]
fn a_new_leader_completes_what_was_decided() {
    let mut cluster = cluster(3);
    cluster.fire(0, Timer::Election);
    cluster.deliver();
    cluster.ask(0, "decided");
    cluster.deliver_if(|letter| letter.to == 1);
    cluster.ask(0, "lost");
    cluster.take();
    cluster.fire(2, Timer::Election);
    cluster.deliver_among(&[1, 2]);
    cluster.ask(2, "new");
    cluster.deliver_among(&[1, 2]);
    assert_eq!(cluster.decided(1), ["decided", "new"]);
    // The old leader hears of the higher ballot, and takes over its values.
    cluster.fire(2, Timer::Heartbeat);
    cluster.deliver();
    cluster.fire(2, Timer::Heartbeat);
    cluster.deliver();
    assert!(!cluster.sites[0].node.leads());
    assert_eq!(cluster.decided(0), ["decided", "new"]);
}

#[test]
fn a_node_far_behind_gets_a_snapshot() {
    let mut cluster = cluster(3);
    cluster.fire(0, Timer::Election);
    cluster.deliver_among(&[0, 1]);
    for command in ["a", "b", "c"] {
        cluster.ask(0, command);
        cluster.deliver_among(&[0, 1]);
    }
    // The first slot holds the command that does nothing.
    cluster.compact(0, 3, vec!["a and b"]);
    for _ in 0..2 {
        cluster.fire(0, Timer::Heartbeat);
        cluster.deliver();
    }
    assert_eq!(cluster.sites[2].node.snapshot(), (3, &["a and b"][..]));
    assert_eq!(cluster.decided(2), ["c"]);
}

#[test]
fn one_node_is_a_cluster() {
    let mut cluster = cluster(1);
    cluster.fire(0, Timer::Election);
    cluster.ask(0, "alone");
    assert_eq!(cluster.decided(0), ["alone"]);
}

/// The paper allows gaps, and fills them with no-ops. Here none arises.
#[test]
fn an_acceptor_does_not_vote_after_a_gap() {
    let mut cluster = led(3);
    cluster.ask(0, "lost");
    cluster.take();
    cluster.ask(0, "early");
    cluster.deliver();
    assert_eq!(cluster.server(1).log().last_index(), LogIndex(1));
}

#[test]
fn an_acceptor_forgets_only_votes_beyond_those_that_phase_1_found() {
    let (old, new) = (votes(3, &["a", "b", "c"]), votes(4, &["x", "y"]));
    for (opened, kept) in [(2, new), (3, old)] {
        let mut cluster = cluster(3);
        cluster.hear(2, 0, Message::Accept(opening(3, &["a", "b", "c"])));
        let accept = Accept { opened: LogIndex(opened), ..opening(4, &["x", "y"]) };
        cluster.hear(2, 1, Message::Accept(accept));
        assert_eq!(cluster.server(2).log().entries(), &*kept);
    }
}

#[test]
fn an_acceptor_that_cannot_vote_learns_only_equal_and_decided_values() {
    for (decided, learned) in [(1, 1), (4, 2)] {
        let mut cluster = cluster(3);
        cluster.hear(2, 0, Message::Accept(opening(3, &["a", "b", "c", "d", "e"])));
        let (opened, decided) = (LogIndex(9), LogIndex(decided));
        let accept =
            Message::Accept(Accept { opened, decided, ..opening(4, &["a", "b", "x", "d"]) });
        assert_eq!(cluster.answers(2, 1, accept), [Message::Behind(Ballot(4), LogIndex(learned))]);
    }
}
