//! The scenarios. Each starts at rest, and demands what the pages of `Member` promise.
//!
//! - after random faults, and after every other scenario: the idle members converge under one
//!   leader, and each request has a reply unless its member crashed.
//! - no faults: writes, and reads at each member, wait for no timer; the leader stays.
//! - lost messages, slow links or slow machines: reads and transfers of leadership succeed.
//! - a follower returns: it catches up, deposes no leader, and can then lead.
//! - new snapshots outpace a state transfer: the transfer completes, if the writes meanwhile stay
//!   within four snapshot intervals.
//! - a follower is silent for 12 election timeouts while it restores a snapshot: it needs no second
//!   one, if the writes stay within four snapshot intervals.
//! - a member is cut off, or a request names a crashed voter: reads, transfers and changes get a
//!   reply.
//! - one hung disk, a frozen leader, or a star with equal logs: the majority serves.
//! - members are replaced: the change succeeds, and the removed members may stop.

use bisim::protocol::NodeId;
use bisim::service::Membership;
use bisim_proofs::simulation::Micros;

use super::driver::{TICK, TIMEOUT, Tested};
use super::run::Ask::{Change, Read, Transfer, Write};
use super::run::{Outcome, Run, require};

/// The limit for a request that needs only round trips and writes, and must wait for no timer.
const AT_ONCE: Micros = TICK / 2;
/// The limit for a request that may need several elections, or a member's whole patience.
const EVENTUALLY: Micros = 20 * TIMEOUT;

impl<C: Tested> Run<C> {
    fn leader(&self) -> NodeId {
        self.foremost().id()
    }

    /// Returns a random voter, which is the leader only if there is no other.
    fn follower(&mut self) -> NodeId {
        let others: Vec<_> = self.membership().voters().filter(|id| *id != self.leader()).collect();
        self.rng.pick(&others).copied().unwrap_or(self.leader())
    }

    fn tolerates_a_failure(&self) -> bool {
        self.membership().voters().count() >= 3
    }

    fn spare(&self) -> NodeId {
        self.nodes[self.nodes.len() - 1]
    }

    fn fill(&mut self, commands: u64) -> Outcome {
        let (leader, write) = (self.leader(), Write(self.message_bytes));
        (0..commands).try_for_each(|_| self.demand(leader, write.clone(), AT_ONCE))
    }

    /// Runs a scenario that gives no reason for an election.
    fn keeps_leader(&mut self, scenario: impl FnOnce(&mut Self) -> Outcome) -> Outcome {
        let term = |run: &Self| (run.leader(), run.foremost().core().map(C::promised));
        let before = term(self);
        scenario(self)?;
        self.converges()?;
        require(term(self) == before, "a healthy leader is deposed")
    }

    pub(super) fn founding(&mut self) -> Outcome {
        self.pass(TICK)?;
        self.serves(TIMEOUT / 2)
    }

    pub(super) fn random_faults(&mut self) -> Outcome {
        for _ in 0..self.rng.within(10..=150) {
            let [node, other] = [(); 2].map(|()| self.rng.below(self.spare().0.into()) as u32);
            let (node, leader, members) = (NodeId(node), self.leader(), self.membership());
            let bytes = self.rng.one_of([1, self.message_bytes]);
            match self.rng.below(50) {
                0 | 1 => self.script.cut(node, NodeId(other)),
                2 => self.isolate(node),
                3 | 4 => self.script.heal(),
                5 | 6 => self.crash(node).and_then(|()| self.script.restart(node))?,
                7 => self.script.delay_writes(node, self.rng.below(4), Micros::MAX),
                8..12 => self.script.delay_writes(node, 0, 0),
                12..15 => _ = self.send(leader, Transfer(node))?,
                15 => _ = self.send(leader, Change(members.without(node)))?,
                16 => _ = self.send(leader, Change(members.with_learner(node, "")))?,
                17..20 => _ = self.send(leader, Change(members.with_voter(node, "")))?,
                20..26 => _ = self.send(node, Read(bytes))?,
                _ => _ = self.send(leader, Write(bytes))?,
            }
            let time = self.rng.one_of([500, 4_000, 20_000, 3 * TICK]);
            self.pass(time)?;
        }
        Ok(())
    }

    /// Every member answers overlapping reads, and the leader stays through an idle time.
    pub(super) fn no_faults(&mut self) -> Outcome {
        self.keeps_leader(|run| {
            for node in run.members().repeat(4) {
                let first = run.send(node, Read(run.message_bytes))?;
                run.pass(700)?;
                run.demand(node, Read(0), AT_ONCE)?;
                run.succeeds(first, 0)?;
            }
            run.fill(2)?;
            run.pass(2 * TIMEOUT)
        })
    }

    /// Each kind of request succeeds without a retry by its client, also if messages are lost.
    pub(super) fn single_requests(&mut self) -> Outcome {
        self.controls.borrow_mut().lost = self.rng.permille(700).then(Default::default);
        let (write, successor) = (self.send(self.leader(), Write(1))?, self.follower());
        self.demand(self.leader(), Transfer(successor), TIMEOUT)?;
        self.succeeds(write, AT_ONCE)?;
        self.converges()?;
        self.fill(1)?;
        self.members().into_iter().try_for_each(|node| self.demand(node, Read(0), 2 * TIMEOUT))
    }

    /// The leader's links fail briefly at some step of a write, which no later write repairs.
    pub(super) fn brief_outage(&mut self) -> Outcome {
        self.send(self.leader(), Write(self.message_bytes))?;
        self.script.run(self.rng.below(4_000))?;
        self.isolate(self.leader());
        if self.rng.permille(300) {
            self.send(self.leader(), Write(self.message_bytes))?;
        }
        self.pass(2 * TICK)
    }

    /// A follower returns after an absence, catches up from any donor, and can then lead.
    pub(super) fn absent_follower(&mut self) -> Outcome {
        let (absent, donor) = (self.follower(), self.follower());
        if !self.tolerates_a_failure() {
            return Ok(());
        }
        self.keeps_leader(|run| {
            run.isolate(absent);
            let (commands, time) = (run.rng.one_of([1, 5, 40]), run.rng.one_of([0, 3 * TIMEOUT]));
            run.fill(commands)?;
            run.pass(time)?;
            run.script.heal();
            match run.rng.below(3) {
                0 => run.controls.borrow_mut().withholder = Some(donor),
                1 => run.controls.borrow_mut().lost = Some(Default::default()),
                _ => {
                    let applied = run.script.node(absent).map(|it| it.applied());
                    run.script.run_until(TIMEOUT, |it| {
                        it.node(absent).map(|it| it.applied()) != applied
                    })?;
                    run.script.cut(absent, donor);
                }
            }
            Ok(())
        })?;
        self.demand(self.leader(), Transfer(absent), TIMEOUT)
    }

    /// A state transfer completes although its donors take new snapshots faster than they send one.
    pub(super) fn catch_up_under_load(&mut self) -> Outcome {
        let absent = self.follower();
        // With large messages, a snapshot has only one chunk.
        if self.message_bytes > 1_000 {
            return Ok(());
        }
        self.isolate(absent);
        self.fill(64)?;
        self.script.heal();
        self.script.set_latency(TICK / 4);
        let (goal, end) = (self.foremost().applied(), self.script.now() + EVENTUALLY);
        while self.script.node(absent).is_some_and(|it| it.applied() < goal) {
            require(self.script.now() < end, format_args!("{absent} never gets a snapshot"))?;
            self.send(self.leader(), Write(self.message_bytes))?;
            self.pass(TICK / 20)?;
        }
        Ok(())
    }

    /// A follower is silent while it restores a snapshot. It needs no second one, because the
    /// others write less than four snapshot intervals meanwhile.
    pub(super) fn slow_restore(&mut self) -> Outcome {
        let absent = self.follower();
        // Only with large messages is an interval three commands, whatever the size of the state.
        if self.message_bytes < 1_000 {
            return Ok(());
        }
        // In a burst of writes, the learner would fall behind too, and snapshots would be late.
        let write = |run: &mut Self| run.fill(1).and_then(|()| run.pass(TICK));
        self.isolate(absent);
        (0..16).try_for_each(|_| write(self))?;
        self.controls.borrow_mut().restores_left = Some(0);
        self.script.heal();
        self.pass(2 * TIMEOUT)?;
        require(self.script.node(absent).is_some_and(|it| it.has_work()), "no snapshot arrives")?;
        self.isolate(absent);
        (0..8).try_for_each(|_| write(self))?;
        self.pass(12 * TIMEOUT)?;
        self.controls.borrow_mut().restores_left = Some(1);
        self.script.heal();
        self.converges()
    }

    /// A member loses its links. It still replies to a read and a transfer, and the others serve.
    pub(super) fn isolated_member(&mut self) -> Outcome {
        let (members, leader, successor) = (self.members(), self.leader(), self.follower());
        let other = members[self.rng.below(members.len() as u64) as usize];
        let node = self.rng.one_of([leader, other]);
        match self.rng.below(3) {
            0 => members.iter().for_each(|id| self.script.cut(node, *id)),
            _ => self.isolate(node),
        }
        self.send(node, Write(1))?;
        for ask in [Read(0), Transfer(successor), Read(0)] {
            let id = self.send(node, ask)?;
            self.replies(id, 7 * TIMEOUT)?;
        }
        if self.tolerates_a_failure() { self.serves(EVENTUALLY) } else { Ok(()) }
    }

    /// The leader gives up a transfer to a crashed voter, and a change that adds one, even if
    /// their client keeps retrying.
    pub(super) fn unreachable_voter(&mut self) -> Outcome {
        let (leader, successor, spare) = (self.leader(), self.follower(), self.spare());
        let gives_up = |run: &mut Self, id| match run.rng.permille(500) {
            true => run.replies_to_retries(leader, id, 7 * TIMEOUT),
            false => run.replies(id, 7 * TIMEOUT),
        };
        self.crash(spare)?;
        let change = self.send(leader, Change(self.membership().with_voter(spare, "")))?;
        self.fill(1)?;
        gives_up(self, change)?;
        if self.tolerates_a_failure() {
            self.crash(successor)?;
            let commands = self.rng.below(2);
            self.fill(commands)?;
            let transfer = self.send(leader, Transfer(successor))?;
            gives_up(self, transfer)?;
        }
        self.serves(EVENTUALLY)
    }

    /// The others replace a leader that freezes. Then all nodes crash at once.
    pub(super) fn power_failure(&mut self) -> Outcome {
        self.controls.borrow_mut().frozen = self.tolerates_a_failure().then(|| self.leader());
        self.serves(EVENTUALLY)?;
        self.nodes.clone().into_iter().try_for_each(|node| self.crash(node))
    }

    /// Members with equal logs serve although only one of them reaches the others.
    pub(super) fn star(&mut self) -> Outcome {
        let hub = self.follower();
        let spokes = self.nodes.iter().filter(|id| **id != hub);
        for from in spokes.clone() {
            spokes.clone().for_each(|to| self.script.cut(*from, *to));
        }
        self.pass(3 * TIMEOUT)?;
        self.serves(EVENTUALLY)
    }

    /// Reads and a transfer wait for as long as a large write takes to cross the leader's links.
    pub(super) fn slow_links(&mut self) -> Outcome {
        let leader = self.leader();
        self.nodes.iter().for_each(|to| self.script.set_bandwidth(leader, *to, 15_000));
        self.waits_for_backlog(1, self.message_bytes)?;
        self.nodes.iter().for_each(|to| self.script.set_bandwidth(leader, *to, u64::MAX));
        Ok(())
    }

    /// Reads and a transfer wait for as long as the machines take to apply many small writes.
    pub(super) fn slow_machines(&mut self) -> Outcome {
        self.controls.borrow_mut().has_slow_machines = true;
        self.waits_for_backlog((self.message_bytes / 100).min(60), 1)
    }

    /// A stream of writes keeps slow machines busy, but starves no read.
    pub(super) fn steady_load(&mut self) -> Outcome {
        self.controls.borrow_mut().has_slow_machines = true;
        let (leader, follower) = (self.leader(), self.follower());
        let reads = [self.send(leader, Read(0))?, self.send(follower, Read(0))?];
        for _ in 0..20 {
            self.send(leader, Write(1))?;
            self.pass(TICK / 2)?;
        }
        reads.into_iter().try_for_each(|id| self.succeeds(id, 0))
    }

    fn waits_for_backlog(&mut self, commands: usize, bytes: usize) -> Outcome {
        let (leader, follower) = (self.leader(), self.follower());
        let writes = (0..commands).map(|_| self.send(leader, Write(bytes)));
        let mut ids = writes.collect::<Outcome<Vec<_>>>()?;
        self.pass(3 * TICK)?;
        if self.rng.permille(500) {
            ids.push(self.send(leader, Transfer(follower))?);
        } else {
            ids.extend([self.send(leader, Read(0))?, self.send(follower, Read(0))?]);
        }
        ids.into_iter().try_for_each(|id| self.succeeds(id, EVENTUALLY))
    }

    /// A new voter replaces the leader or all members, which may be switched off after the reply.
    pub(super) fn replacement(&mut self) -> Outcome {
        let (leader, old) = (self.leader(), self.members());
        let keeps_others = self.rng.permille(500);
        let kept =
            if keeps_others { self.membership().without(leader) } else { Membership::default() };
        self.fill(20)?;
        let is_lossy = self.rng.permille(500);
        self.controls.borrow_mut().lost = is_lossy.then(Default::default);
        let (new, base) = (self.spare(), self.foremost().base());
        let change = self.send(leader, Change(kept.clone().with_voter(new, "")))?;
        if is_lossy {
            // The new voter misses the stop entry, and forgets its invitation.
            self.script.run_until(EVENTUALLY, |all| all.nodes().any(|(_, it)| it.base() > base))?;
            self.crash(new)?;
            self.pass(TIMEOUT)?;
            self.script.restart(new)?;
        }
        self.succeeds(change, 5 * TIMEOUT)?;
        old.into_iter().filter(|id| !kept.contains(*id)).try_for_each(|id| self.crash(id))?;
        // Without losses, the first leader of a configuration waits for no election timeout.
        self.serves(if is_lossy { EVENTUALLY } else { TIMEOUT * 8 / 10 })?;
        self.converges()
    }

    /// One disk hangs for good after a few writes, while the leader or the members change.
    pub(super) fn hung_disk(&mut self, writes: u64) -> Outcome {
        let (leader, successor) = (self.leader(), self.follower());
        self.script.delay_writes(self.rng.one_of([leader, successor]), writes, Micros::MAX);
        match self.rng.below(4) {
            0 => self.crash(leader).and_then(|()| self.script.restart(leader))?,
            1 => _ = self.send(leader, Change(self.membership().with_learner(self.spare(), "")))?,
            _ => _ = self.send(leader, Transfer(successor))?,
        }
        self.pass(TIMEOUT)?;
        (0..4).try_for_each(|_| self.serves(EVENTUALLY))
    }

    /// In the middle of Zab's handshake, all disks become slower than a member's first patience.
    pub(super) fn slow_disks(&mut self) -> Outcome {
        let successor = self.follower();
        self.nodes.iter().for_each(|node| self.script.delay_writes(*node, 1, 7 * TIMEOUT));
        self.send(self.leader(), Transfer(successor))?;
        self.serves(20 * EVENTUALLY)
    }
}
