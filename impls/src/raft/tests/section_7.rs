//! Section 7: log compaction.

use super::*;
use crate::raft::InstallSnapshot;
use crate::state_machine::Internal;

/// Three servers that take a snapshot after every two entries and keep none of them. Messages hold
/// one entry, or one part of a snapshot. Server 0 leads.
fn compacting() -> Cluster {
    let config = Config { max_bytes: 1, ..figure_2(3) };
    let mut cluster =
        Cluster::of(config, vec![Disk::default(); 3], |replica| replica.with_snapshots(2, 0));
    cluster.elect(0);
    cluster
}

/// Commands that server 2 does not hear of.
fn proceed_without_2(cluster: &mut Cluster, sequences: core::ops::RangeInclusive<u64>) {
    for sequence in sequences {
        cluster.propose(0, sequence, 1);
        cluster.deliver_among(&[0, 1]);
    }
}

fn chunk(message: &Message<Add>) -> Option<&InstallSnapshot<Add>> {
    match message {
        Message::InstallSnapshot(request) => Some(request),
        _ => None,
    }
}

#[test]
fn a_log_discards_the_entries_that_its_snapshot_includes() {
    let mut cluster = compacting();
    proceed_without_2(&mut cluster, 1..=5);
    let log = cluster.server(0).log();
    assert_eq!((log.discarded(), log.last_index()), (LogIndex(4), LogIndex(5)));
    assert_eq!(log.snapshot().unwrap().state.len(), 2, "the sum, and the session of the client");
    cluster.restart(0);
    assert_eq!(cluster.counter(0), 4);
    assert_eq!(cluster.server(0).commit_index(), LogIndex(4), "a snapshot is committed");
}

#[test]
fn a_follower_far_behind_gets_a_snapshot_in_chunks() {
    let mut cluster = compacting();
    proceed_without_2(&mut cluster, 1..=5);
    cluster.fire(0, Timer::Heartbeat);
    let mut chunks = Vec::new();
    cluster.deliver_if(|letter| {
        chunks.extend(chunk(&letter.message).map(|of| (of.offset, of.data.len(), of.done)));
        true
    });
    assert_eq!(chunks, [(0, 0, false), (0, 1, false), (1, 1, true)], "a question, then the state");
    assert_eq!(cluster.server(2).log(), cluster.server(0).log());
    cluster.fire(0, Timer::Heartbeat);
    cluster.deliver();
    assert_eq!(cluster.counter(2), 5);
    cluster.restart(2);
    assert_eq!(cluster.counter(2), 4);
}

#[test]
fn the_next_leader_begins_the_transfer_again() {
    let mut cluster = compacting();
    proceed_without_2(&mut cluster, 1..=4);
    cluster.fire(0, Timer::Heartbeat);
    cluster.deliver_if(|letter| chunk(&letter.message).is_none_or(|of| !of.done));
    assert_eq!(cluster.counter(2), 0);
    // Server 1 has taken the same snapshot.
    cluster.fire(0, Timer::Heartbeat);
    cluster.deliver_among(&[0, 1]);
    let mut offsets = Vec::new();
    cluster.fire(1, Timer::Election);
    cluster.deliver_if(|letter| {
        offsets.extend(chunk(&letter.message).filter(|of| !of.data.is_empty()).map(|of| of.offset));
        true
    });
    assert_eq!((cluster.counter(2), offsets), (4, vec![0, 1]));
}

/// The second sender lists the same state in another order. The follower enters the new term by a
/// chunk, or by a campaign of its own.
#[test]
fn chunks_of_two_terms_are_never_joined() {
    let chunk = |term, state: [u64; 2], offset: usize| {
        Message::InstallSnapshot(Box::new(InstallSnapshot {
            term: Term(term),
            last_included_index: LogIndex(9),
            last_included_term: Term(1),
            offset,
            data: [Internal::State(state[offset]).into()].into(),
            done: offset == 1,
        }))
    };
    for (sender, campaigns) in [(0, false), (1, false), (1, true)] {
        for offsets in [&[0, 1][..], &[1, 0, 1]] {
            let mut cluster = Cluster::new(figure_2(3));
            cluster.hear(2, 0, chunk(1, [1, 10], 0));
            if campaigns {
                cluster.fire(2, Timer::Election);
            }
            for &offset in offsets {
                cluster.hear(2, sender, chunk(2, [10, 1], offset));
            }
            assert_eq!(cluster.counter(2), 11);
        }
    }
}

#[test]
fn a_million_commands_need_a_bounded_log() {
    let config = Config::recommended(Members::first(1));
    let mut cluster = Cluster::with_disks(config, vec![Disk::default()]);
    cluster.fire(0, Timer::Election);
    let mut longest = 0;
    for batch in 0..1_000 {
        let commands =
            (0..1_000).map(|client| Command { client: ClientId(client), ..add(batch + 1, 1) });
        cluster.give(0, Event::Request(Request::ProposeAll(commands.collect())));
        cluster.told.clear();
        let log = cluster.server(0).log();
        longest = longest.max(log.entries().len() + log.snapshot().map_or(0, |of| of.state.len()));
    }
    assert_eq!(cluster.counter(0), 1_000_000);
    let bound = 2 * TestNode::SNAPSHOT_EVERY as usize + 1_000 + 1_001;
    assert!(longest <= bound, "{longest} entries and sessions in the log, {bound} allowed");
}

/// A follower that starts again hears that all entries of a long log are committed.
#[test]
fn a_node_carries_out_so_much_at_once() {
    let disks = vec![Disk::default(); 3];
    let mut cluster =
        Cluster::of(figure_2(3), disks, |replica| replica.with_snapshots(u64::MAX, 0));
    cluster.elect(0);
    let command = |client| Command { client: ClientId(client), ..add(1, 1) };
    cluster.give(0, Event::Request(Request::ProposeAll((0..25_000).map(command).collect())));
    cluster.deliver();
    cluster.restart(1);
    cluster.fire(0, Timer::Heartbeat);
    let heartbeat = cluster.take().into_iter().find(|letter| letter.to == 1).unwrap().message;
    let carried_out = [10_000, 20_000, 25_000].map(|_| {
        cluster.hear(1, 0, heartbeat.clone());
        cluster.counter(1)
    });
    assert_eq!(carried_out, [10_000, 20_000, 25_000], "the next events go on");
}
