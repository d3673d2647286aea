//! Faults and loads that a cluster of ordinary size must survive.

use std::sync::atomic::Ordering::Relaxed;

use bisim::protocol::NodeId;
use bisim::replica::Reply;
use bisim::service::Bytes;
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_conformance::simulation::SECOND;

use super::at_most;
use super::blobs::{read, write};
use super::cluster::{Cluster, Outcome, leader};
use super::node::{FOUNDERS, MB, Node, Setup, TICK};

/// Returns a cluster that stores 100 MB, and its node ids with the leader first. The last node has
/// just restarted, and has missed all the writes.
fn one_behind<N: Node>(
    setup: Setup<N>,
    seed: u64,
    rotation: usize,
) -> Outcome<(Cluster<N>, [NodeId; 3])> {
    let mut cluster = Cluster::start(setup, seed)?;
    let ids @ [_, other, behind] = cluster.founders();
    cluster.node(other).blobs().rotation.store(rotation, Relaxed);
    cluster.script.crash(behind)?;
    cluster.fill(10_000)?;
    cluster.script.restart(behind)?;
    Ok((cluster, ids))
}

pub(super) fn leader_dies_with_a_follower_behind<N: Node>(seed: u64) -> Outcome {
    let (mut cluster, [leader, ..]) = one_behind::<N>(Setup::default(), seed, 0)?;
    cluster.script.crash(leader)?;
    at_most("µs until a write is answered", cluster.time_to_serve()?, 13 * SECOND);
    cluster.settle(10_000)
}

pub(super) fn all_restart<N: Node>(seed: u64) -> Outcome {
    let mut cluster = Cluster::<N>::start(Setup::default(), seed)?;
    cluster.call_all(100, (0..1_000).map(|key| write(key, 100_000)))?;
    FOUNDERS.into_iter().try_for_each(|id| cluster.script.crash(id))?;
    FOUNDERS.into_iter().try_for_each(|id| cluster.script.restart(id))?;
    at_most("µs until a write is answered", cluster.time_to_serve()?, 5 * SECOND);
    cluster.settle(1_000)
}

pub(super) fn catching_up_under_large_writes<N: Node>(seed: u64) -> Outcome {
    catching_up::<N>(seed, 500, 10_000)
}

pub(super) fn catching_up_under_small_writes<N: Node>(seed: u64) -> Outcome {
    catching_up::<N>(seed, 2_500, 100)
}

fn catching_up<N: Node>(seed: u64, rate: u64, size: usize) -> Outcome {
    let (mut cluster, [_, other, behind]) = one_behind::<N>(Setup::default(), seed, 0)?;
    let (reign, sent, answers) = (cluster.reign(), cluster.sent_to(behind), cluster.answers);
    (cluster.load, cluster.pause) = ((rate, size), 0);
    at_most("µs to catch up", cluster.until("catching up", |it| it.lag() < 50)?, 20 * SECOND);
    cluster.run(SECOND)?;
    let missing = 100 * MB + (cluster.answers - answers) * size as u64;
    at_most("% of the missing bytes", (cluster.sent_to(behind) - sent) * 100 / missing, 150);
    // Crash the other follower, so that the majority depends on the one that has caught up.
    cluster.script.crash(other)?;
    cluster.run(3 * SECOND)?;
    assert_eq!(cluster.reign(), reign, "there was an election");
    at_most("µs without an answer", cluster.pause, N::PAUSE);
    cluster.settle(11_000)
}

pub(super) fn follower_hears_nothing<N: Node>(seed: u64) -> Outcome {
    let mut cluster = Cluster::<N>::start(Setup::default(), seed)?;
    let ([leader, other, deaf], reign) = (cluster.founders(), cluster.reign());
    cluster.script.cut(leader, deaf);
    cluster.script.cut(other, deaf);
    cluster.load = (10, 100);
    cluster.run(120 * SECOND)?;
    assert!(cluster.lag() > 1_000, "the follower hears, or nothing is decided");
    cluster.script.heal();
    cluster.settle(1_000)?;
    assert_eq!(cluster.reign(), reign, "there was an election");
    Ok(())
}

pub(super) fn snapshots_of_300_mb<N: Node>(seed: u64) -> Outcome {
    let mut cluster = Cluster::<N>::start(Setup { link: 125 * MB, ..Setup::default() }, seed)?;
    let reign = cluster.reign();
    cluster.call_all(2_000, (0..70_000).map(|number| write(number % 30_000, 10_000)))?;
    at_most("µs without an answer", cluster.pause, TICK);
    assert_eq!(cluster.reign(), reign, "there was an election");
    cluster.settle(30_000)
}

/// Checks that no election occurs if one command fills the limits on message and undecided bytes.
pub(super) fn smallest_limits_keep_the_leader<N: Node>(seed: u64) -> Outcome {
    let mut setup = Setup::default();
    (setup.settings.message_bytes, setup.settings.undecided_bytes) = (8, 1);
    let mut cluster = Cluster::<N>::start(setup, seed)?;
    let reign = cluster.reign();
    cluster.call_all(100, (0..200).map(|key| write(key, 8)))?;
    assert_eq!(cluster.reign(), reign, "there was an election");
    cluster.settle(200)
}

fn first_command(client: u64, key: u32) -> Command<Bytes> {
    Command { client: ClientId(client), sequence: SequenceNumber(1), command: write(key, 100) }
}

pub(super) fn retry_at_a_leader_that_is_cut_off<N: Node>(seed: u64) -> Outcome {
    // The new leader is partitioned right after the retry, or as soon as it applies the command.
    for patience in [0, SECOND] {
        let cluster = Cluster::<N>::start(Setup::default(), seed)?;
        let ([first, ..], mut script) = (cluster.founders(), cluster.script);
        script.request(first, N::call(first_command(1, 7)))?;
        script.run(900)?;
        script.crash(first)?;
        script.run_until(10 * SECOND, |it| leader(it).is_some())?;
        let heir = leader(&script).ok_or("no second leader")?;
        assert_eq!(script.workload().take(), [], "the first leader has answered");
        script.request(heir, N::call(first_command(1, 7)))?;
        let has_applied = |node: &N| !node.blobs().values.is_empty();
        script.run_until(patience, |it| it.node(heir).is_some_and(has_applied))?;
        for id in FOUNDERS {
            script.cut(heir, id);
            script.cut(id, heir);
        }
        script.run(5 * SECOND)?;
        match script.workload().take().first().and_then(|(_, reply)| N::answer(reply)) {
            Some(Reply::Applied(_)) => {}
            Some(Reply::NotLeader { .. }) if patience == 0 => {}
            other => panic!("the client gets {other:?}"),
        }
    }
    Ok(())
}

pub(super) fn follower_restarts_in_an_idle_cluster<N: Node>(seed: u64) -> Outcome {
    let mut cluster = Cluster::<N>::start(Setup::default(), seed)?;
    let [_, follower, _] = cluster.founders();
    cluster.call_all(5_000, (0..16_000).map(|key| write(key, 100)))?;
    for _ in 0..2 {
        cluster.script.crash(follower)?;
        cluster.script.restart(follower)?;
        cluster.run(3 * SECOND)?;
        assert_eq!(cluster.node(follower).blobs().values.len(), 16_000);
    }
    Ok(())
}

/// Bounds the cost of catch-up after 100,000 client sessions have each cached a read of 10 kB.
pub(super) fn many_clients_read_one_value<N: Node>(seed: u64) -> Outcome {
    let mut cluster = Cluster::<N>::start(Setup::default(), seed)?;
    let [_, _, behind] = cluster.founders();
    cluster.script.crash(behind)?;
    cluster.fill(1)?;
    cluster.new_clients = true;
    cluster.call_all(10_000, (0..100_000).map(|_| read(0)))?;
    // Write 150 MB, so that the follower has to catch up from a snapshot and not from the log.
    cluster.call_all(100, (0..1_500).map(|_| write(1, 100_000)))?;
    let sent = cluster.sent_to(behind);
    cluster.script.restart(behind)?;
    cluster.settle(2)?;
    at_most("bytes in a message", cluster.script.usage().largest_message, 11 * MB / 10);
    at_most("bytes to catch up", cluster.sent_to(behind) - sent, 210 * MB);
    Ok(())
}

pub(super) fn one_key_is_written_over_and_over<N: Node>(seed: u64) -> Outcome {
    let setup =
        Setup { link: 125 * MB, max_held: Some(N::LOG_BYTES + 20 * MB), ..Setup::default() };
    let mut cluster = Cluster::<N>::start(setup, seed)?;
    cluster.call_all(500, (0..32_000).map(|_| write(0, 100_000)))?;
    println!("{} bytes held", cluster.script.usage().most_held);
    cluster.settle(1)
}

/// Checks that a snapshot transfer survives its sender's crash, although the other node lists the
/// keys in another order. Either node may be the sender, so the test crashes each in turn.
pub(super) fn snapshots_in_different_orders<N: Node>(seed: u64) -> Outcome {
    for victim in 0..2 {
        let setup = Setup { discards_log: true, ..Setup::default() };
        let (mut cluster, ids @ [.., behind]) = one_behind::<N>(setup, seed, 3_100)?;
        let sent = cluster.sent_to(behind);
        cluster.run(3 * SECOND)?;
        assert!(cluster.sent_to(behind) > sent + 20 * MB, "no transfer is in progress");
        assert!(cluster.node(behind).blobs().values.is_empty(), "the transfer is no snapshot");
        cluster.script.crash(ids[victim])?;
        cluster.time_to_serve()?;
        cluster.settle(10_000)?;
    }
    Ok(())
}

pub(super) fn expired_client_takes_the_next_id<N: Node>(seed: u64) -> Outcome {
    let mut setup = Setup::default();
    setup.settings.sessions.clients = 1_000;
    let mut cluster = Cluster::<N>::start(setup, seed)?;
    let [leader, ..] = cluster.founders();
    cluster.new_clients = true;
    cluster.call_all(5_000, (0..2_000).map(|key| write(key, 100)))?;
    let mut call = |client| -> Outcome<_> {
        cluster.script.request(leader, N::call(first_command(client, 2_000)))?;
        cluster.script.run(TICK)?;
        Ok(cluster.script.workload().take().first().and_then(|(_, reply)| N::answer(reply)))
    };
    let Some(Reply::Expired { last, .. }) = call(1)? else { panic!("the session is kept") };
    assert!(matches!(call(last.0 + 1)?, Some(Reply::Applied(_))));
    cluster.settle(2_001)
}
