//! Copies of members' folders that run elsewhere, under the same ids.

use std::time::Duration;

use bisim::protocol::NodeId;
use bisim::service::{Core, Journal, Member, Request, Role, Settings};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;
use bisim_conformance::simulation::{Micros, SECOND};

use super::at_most;
use super::cluster::{Cluster, Outcome, Subject};
use crate::driver::{Action, Driver, Frame, Tuning};
use crate::host::{Options, Store, order};

const STEP: Micros = 10_000;

/// A driver outside the simulator, whose writes are durable at once.
struct Duplicate<C: Core> {
    driver: Driver<C, Store>,
    disk: Journal<C::Hard>,
}

impl<C: Core> Duplicate<C> {
    fn start(id: NodeId, disk: Journal<C::Hard>) -> Self {
        let Options { tick, held_bytes, backlog_bytes, .. } = Options::default();
        let tuning = Tuning { tick, seed: id.0.into(), held_bytes, backlog_bytes };
        let member = Member::joining(id, Settings::default());
        Self { driver: Driver::recover(member, disk.clone(), tuning), disk }
    }

    fn id(&self) -> NodeId {
        self.driver.member().id()
    }

    /// Flushes the driver at time `now`, and returns the frames that it sends.
    fn flush(&mut self, now: Micros) -> Vec<(NodeId, Frame<C::Message>)> {
        let mut frames = Vec::new();
        for action in self.driver.flush(|| Duration::from_micros(now)) {
            match action {
                Action::Write(group) => {
                    group.into_iter().for_each(|record| self.disk.push(record));
                    self.driver.synced();
                }
                Action::Send(to, frame) => frames.push((to, frame)),
                Action::Reply(_) => {}
            }
        }
        frames
    }
}

/// Lets the copies of two followers form their own majority and decide over 1,000 entries, which is
/// far more than the real cluster will. Then restarts the copies.
fn fork<C: Subject>(mut copies: [Duplicate<C>; 2]) -> [Duplicate<C>; 2] {
    for step in 0..2_000 {
        for (from, other) in [(0, 1), (1, 0)] {
            let id = copies[from].id();
            if copies[from].driver.member().role() == Role::Leader {
                let (client, sequence) = (ClientId(u64::MAX), SequenceNumber(step));
                let call = Command { client, sequence, command: order(0, 0, 0) };
                copies[from].driver.request(Request::Call(call));
            }
            for (to, frame) in copies[from].flush(step * STEP) {
                if to == copies[other].id() {
                    assert_eq!(copies[other].driver.receive(id, frame), None);
                }
            }
        }
    }
    assert!(copies.iter().all(|copy| copy.driver.member().applied() > 1_000));
    copies.map(|copy| Duplicate::start(copy.id(), copy.disk))
}

/// Copies of both followers send frames to the real members for 2 s. In the first run, the copies
/// fall behind the real followers. In the second, they are far ahead, because they have decided
/// entries on their own. The real cluster must keep committing afterwards.
pub(super) fn copies_of_the_followers_do_no_lasting_harm<C: Subject>(seed: u64) -> Outcome {
    for has_forked in [false, true] {
        let mut cluster =
            Cluster::<C>::with(Options { seed, has_copies: true, ..Options::default() })?;
        let [_, first, second] = cluster.founders();
        let copies =
            [first, second].map(|id| Duplicate::start(id, cluster.script.disk(id).clone()));
        let mut copies: [Duplicate<C>; 2] = if has_forked { fork(copies) } else { copies };
        for step in 0..200 {
            for copy in &mut copies {
                for (to, frame) in copy.flush(step * STEP) {
                    cluster.script.inject(copy.id(), to, Some(frame));
                }
            }
            cluster.queue.extend(step.is_multiple_of(10).then(|| order(0, 0, 0)));
            cluster.run(STEP)?;
        }
        at_most("µs for 10 MB of writes", cluster.write(100, 100_000)?, 5 * SECOND)?;
        cluster.run(3 * SECOND)?;
        for id in [first, second] {
            cluster.script.crash(id)?;
            cluster.script.restart(id)?;
            cluster.write(1, 0)?;
            cluster.settle()?;
        }
    }
    Ok(())
}
