//! A member warns of a peer's message that no correct member sends, and keeps running.

use bisim::consensus::{Entries, LogIndex, Term};
use bisim::paxos::multi_paxos;
use bisim::raft::{self, AppendEntries, RequestVote};
use bisim::service::{self, Body, Entry};
use bisim::zab::{self, Zxid};
use tokio::time::sleep;

use super::probe::{capture_log, soon, times_logged};
use super::*;
use crate::driver::link::Stamp;
use crate::network::dial;
use crate::network::wire::{Hello, Process};

/// Asserts that no member in this process has warned of an invalid message since `capture_log`.
/// Exempts the senders that the tests of this file play, whose ids are 91 to 94.
pub(super) fn assert_none_logged() {
    for sender in 0..9 {
        let warning = format!("ignored a message from member {sender}");
        assert_eq!(times_logged(&warning), 0, "a healthy member has {warning}");
    }
}

/// Runs two of three founders, and plays the third, `sender`. Sends the leader `message` for each
/// term in ascending order, so that the leader gets the one for its own term.
async fn warns<T: Serialize>(
    algorithm: Algorithm,
    sender: u32,
    reason: &str,
    message: impl Fn(Term) -> T,
) {
    capture_log();
    let add = |all: Membership, id| all.with_voter(NodeId(id), ports::free_address().unwrap());
    let founders = [1, 2, sender].into_iter().fold(Membership::default(), add);
    let identity = |id| Identity::founder("test", algorithm, NodeId(id), &founders);
    let mut members = Vec::new();
    for id in [1, 2] {
        let folder = tempfile::tempdir().unwrap();
        Node::create(&folder, &identity(id)).unwrap();
        members.push((open(&folder).await.unwrap(), folder));
    }
    let client = Client::<Counter>::new("test", founders.iter().map(|(_, address)| address));
    let client = client.unwrap().with_timeout(PATIENCE);
    assert_eq!(client.call(ADD).await, Ok(1));

    // On a busy machine the leader may change before the messages arrive, so repeat until it warns.
    let warning = format!("ignored a message from member {sender} as {reason}:");
    let (process, security, mut connections) =
        (Process::of_member(0), Security::default(), Vec::new());
    soon(async || {
        let leader = client.status().await.unwrap();
        let hello = Hello::Peer { from: identity(sender), to: leader.id, origin: client.origin() };
        let address = founders.address(leader.id).unwrap();
        let (inbox, _) = dial(address, &security, &hello, process, PATIENCE).await.unwrap();
        let send = |body: Body<T>| {
            let (stamp, incarnation) = (None::<Stamp>, 1_u64);
            let frame = (stamp, Some((incarnation, leader.applied, body)));
            assert!(inbox.outbox.offer(wire::encode(&frame)));
        };
        send(Body::Status(service::Status::default()));
        for term in 1..100 * (connections.len() as u64 + 1) {
            (0..3).for_each(|_| send(Body::Core(leader.configuration, message(Term(term)))));
        }
        connections.push(inbox);
        sleep(Duration::from_millis(500)).await;
        times_logged(&warning) > 0
    })
    .await;

    assert_eq!(client.call(ADD).await, Ok(2));
    assert!(times_logged(&warning) <= connections.len(), "a repeated message is logged again");
    for (node, _folder) in members {
        assert_eq!(node.stop().await, Ok(()));
    }
}

#[tokio::test]
async fn raft_warns_of_a_second_leader_of_its_term() {
    let heartbeat = |term| {
        raft::Message::<Entry>::AppendEntries(AppendEntries {
            term,
            prev_log_index: LogIndex(0),
            prev_log_term: Term(0),
            entries: Entries::default(),
            leader_commit: LogIndex(0),
        })
    };
    warns(Algorithm::Raft, 91, "Impossible", heartbeat).await;
}

#[tokio::test]
async fn raft_warns_of_a_candidate_of_term_0() {
    let request =
        RequestVote { term: Term(0), last_log_index: LogIndex(0), last_log_term: Term(0) };
    warns(Algorithm::Raft, 92, "Malformed", |_| raft::Message::<Entry>::RequestVote(request)).await;
}

#[tokio::test]
async fn zab_warns_of_a_commit_that_reaches_the_leader() {
    let commit = |epoch| zab::Message::<Entry>::Commit(Zxid { epoch, counter: LogIndex(1) });
    warns(Algorithm::Zab, 93, "Impossible", commit).await;
}

#[tokio::test]
async fn multi_paxos_warns_of_a_vote_for_a_slot_without_a_proposal() {
    let vote = |ballot| multi_paxos::Message::<Entry>::Accepted(ballot, LogIndex(1000));
    warns(Algorithm::MultiPaxos, 94, "Impossible", vote).await;
}
