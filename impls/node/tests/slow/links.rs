//! Links of a few Mbit/s, on which a heartbeat waits for seconds behind a large message.

use bisim::service::{Membership, Reply, Request};
use bisim_conformance::simulation::{Micros, SECOND};

use super::at_most;
use super::cluster::{Cluster, ID, MB, MBIT, Outcome, SPARE, Subject};
use crate::host::order;

/// The links to test, each as its bandwidth in bytes a second and its round-trip time.
const LINKS: [(u64, Micros); 3] = [(4 * MBIT, 1_000), (MBIT, 1_000), (4 * MBIT, 500_000)];
/// The longest time until a node of the simulator notices a broken link.
const NOTICED: Micros = 300_000;

/// A restarted follower lacks 2.5 MB of entries. After a short absence, the leader's consensus core
/// still holds them.
pub(super) fn a_follower_catches_up_at_the_speed_of_its_link<C: Subject>(seed: u64) -> Outcome {
    let mut cases = LINKS.map(|it| [(0, it), (2 * SECOND, it)]).concat();
    cases.push((NOTICED, LINKS[0]));
    for (absence, (rate, round_trip)) in cases {
        let mut cluster = Cluster::<C>::start(seed)?;
        let [_, _, behind] = cluster.founders();
        cluster.script.crash(behind)?;
        cluster.write(25, 100_000)?;
        cluster.run(absence)?;
        cluster.set_links(rate, round_trip);
        let sent = cluster.sent_to(behind);
        cluster.script.restart(behind)?;
        let bound = 2_500_000 * SECOND / rate + SECOND + 6 * round_trip;
        at_most("µs to catch up", cluster.settle()?, bound)?;
        cluster.run(3 * SECOND)?;
        // If no data from the leader arrives for three ticks, the follower also fetches the entries
        // from another member. That can happen on a slow link, or while the leader has not noticed
        // the broken connection. So allow for duplicate bytes after an immediate restart.
        let spare = if absence == 0 { 2 * MB } else { 0 };
        at_most("bytes sent", cluster.sent_to(behind) - sent, 2_600_000 + spare)?;
        at_most("elections", cluster.elections, 0)?;
    }
    Ok(())
}

/// A restarted follower must fetch a snapshot of 2.5 MB, and its connections break during the
/// transfer. The transfer must resume, so the test allows only about two chunks of extra bytes.
pub(super) fn a_follower_fetches_a_snapshot_once<C: Subject>(seed: u64) -> Outcome {
    for (rate, round_trip) in LINKS {
        let mut cluster = Cluster::<C>::start(seed)?;
        let [leader, donor, behind] = cluster.founders();
        cluster.script.crash(behind)?;
        cluster.run(2 * SECOND)?;
        for _ in 0..14 {
            cluster.write(25, 100_000)?;
            cluster.run(SECOND)?;
        }
        cluster.set_links(rate, round_trip);
        let (sent, stored) =
            (cluster.sent_to(behind), cluster.journal(donor).max(cluster.journal(leader)));
        at_most("bytes of snapshot and later entries", stored, 7 * MB)?;
        cluster.script.restart(behind)?;
        cluster.run(1_500_000 * SECOND / rate)?;
        [leader, donor].into_iter().for_each(|id| cluster.script.cut(id, behind));
        cluster.script.heal();
        cluster.settle()?;
        at_most("bytes sent", cluster.sent_to(behind) - sent, stored + 22 * MB / 10)?;
        at_most("elections", cluster.elections, 0)?;
    }
    Ok(())
}

/// A new voter must fetch 8 MB. That takes longer than a membership change waits for a silent
/// voter.
pub(super) fn a_slow_joiner_is_waited_for<C: Subject>(seed: u64) -> Outcome {
    for (rate, round_trip) in LINKS {
        let mut cluster = Cluster::<C>::start(seed)?;
        let [leader, follower, _] = cluster.founders();
        cluster.write(80, 100_000)?;
        cluster.set_links(rate, round_trip);
        let members = Membership::of([leader, follower, SPARE]);
        let reply = cluster.ask(leader, Request::Reconfigure { id: ID, from: 1, members })?;
        assert_eq!(reply, Reply::Reconfigured(ID, 2));
        cluster.until("the new voter", |it| it.member(SPARE).configuration().number == 2)?;
        at_most("bytes sent", cluster.sent_to(SPARE), 83 * MB / 10)?;
    }
    Ok(())
}

/// Commits one command of 1 MB, then a stream of them, and then a stream of 20 kB commands.
pub(super) fn large_commands_commit_without_an_election<C: Subject>(seed: u64) -> Outcome {
    for (rate, round_trip) in LINKS {
        let mut cluster = Cluster::<C>::start(seed)?;
        let [_, follower, _] = cluster.founders();
        cluster.set_links(rate, round_trip);
        cluster.run(2 * SECOND)?;
        for (callers, count, size) in [(1, 1, MB), (4, 8, MB), (200, 200, 20_000)] {
            let (sent, bytes) = (cluster.sent_to(follower), count * size);
            cluster.callers = callers;
            let bound = bytes * SECOND / rate * 11 / 10 + (bytes / MB + 1) * round_trip;
            at_most("µs to commit", cluster.write(count, size as usize)?, bound)?;
            cluster.settle()?;
            at_most("bytes sent", cluster.sent_to(follower) - sent, bytes * 11 / 10)?;
            at_most("elections", cluster.elections, 0)?;
        }
    }
    Ok(())
}

pub(super) fn reads_and_a_transfer_wait_behind_large_commands<C: Subject>(seed: u64) -> Outcome {
    for (rate, round_trip) in LINKS {
        let mut cluster = Cluster::<C>::start(seed)?;
        let [leader, successor, _] = cluster.founders();
        cluster.set_links(rate, round_trip);
        cluster.queue.extend((0..14).map(|key| order(key, 0, MB as usize)));
        cluster.run(SECOND / 2)?;
        cluster.read(leader, 0)?;
        cluster.read(successor, 0)?;
        match cluster.ask(leader, Request::Transfer(ID, successor))? {
            Reply::Transferred(_) => cluster.settle()?,
            other => return Err(format!("the transfer ends with {other:?}")),
        };
        at_most("elections", cluster.elections, 1)?;
    }
    Ok(())
}

/// The leader crashes while it sends large commands over slow links. The followers must elect a new
/// leader, which must commit those commands.
pub(super) fn a_leader_that_dies_within_a_message_is_replaced<C: Subject>(seed: u64) -> Outcome {
    for (rate, round_trip) in LINKS {
        let mut cluster = Cluster::<C>::start(seed)?;
        let [leader, _, slower] = cluster.founders();
        cluster.set_links(rate, round_trip);
        cluster.script.set_bandwidth(leader, slower, rate / 2);
        cluster.queue.extend((0..6).map(|key| order(key, 0, MB as usize)));
        cluster.run(3 * MB / 2 * SECOND / rate)?;
        cluster.script.crash(leader)?;
        at_most("µs to commit", cluster.finish()?, 8 * MB * SECOND / rate + 20 * SECOND)?;
        at_most("elections", cluster.elections, 2)?;
    }
    Ok(())
}
