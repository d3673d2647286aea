//! Three replicas in virtual time, on ordered links of 100 Mbit/s. Disks take no time.

use alloc::collections::BTreeMap;

use super::{Entry, Replicas, put, replicas};
use crate::consensus::{Managed, Request, Size, Timeout};
use crate::paxos::multi_paxos;
use crate::protocol::testing::Letter;
use crate::protocol::{Event, NodeId};
use crate::{raft, zab};

pub(super) const SECOND: u64 = 1_000_000;
const TICK: u64 = SECOND / 500;

/// A consensus algorithm whose messages can be measured.
pub(super) trait Core: Managed<Command = Entry> {
    /// Returns the part of a snapshot that a message carries.
    fn state_in(message: &Self::Message) -> Option<&[Entry]>;
}

impl Core for raft::Node<Entry> {
    fn state_in(message: &Self::Message) -> Option<&[Entry]> {
        let raft::Message::InstallSnapshot(chunk) = message else { return None };
        Some(&chunk.data)
    }
}

impl Core for zab::Node<Entry> {
    fn state_in(message: &Self::Message) -> Option<&[Entry]> {
        let zab::Message::NewLeader(new) = message else { return None };
        Some(&new.snapshot.as_ref()?.state)
    }
}

impl Core for multi_paxos::Node<Entry> {
    fn state_in(message: &Self::Message) -> Option<&[Entry]> {
        let suffix = match message {
            multi_paxos::Message::Promise(_, votes) => votes,
            multi_paxos::Message::Accept(accept) => accept.snapshot.as_ref()?,
            _ => return None,
        };
        Some(&suffix.snapshot.as_ref()?.state)
    }
}

pub(super) struct Network<C: Core> {
    pub(super) cluster: Replicas<C>,
    /// The time in microseconds.
    pub(super) now: u64,
    /// The bytes that were sent to each node.
    pub(super) offered: [u64; 3],
    /// The number of commands so far.
    pub(super) written: u64,
    down: Option<u32>,
    timers: BTreeMap<(u32, C::Timer), u64>,
    /// The time at which each link has sent all that it was given.
    busy: [[u64; 3]; 3],
    in_flight: BTreeMap<(u64, u32, u32), Letter<C::Message>>,
    random: u64,
}

impl<C: Core> Network<C> {
    /// Node 0 leads.
    pub(super) fn new(random: u64) -> Self {
        let (now, offered, written, down, timers, busy, in_flight) = Default::default();
        Self { cluster: replicas(), now, offered, written, down, timers, busy, in_flight, random }
    }

    /// Starts the node that was down, and stops this one.
    pub(super) fn set_down(&mut self, node: Option<u32>) {
        if let Some(id) = core::mem::replace(&mut self.down, node) {
            self.cluster.restart(id);
        }
        let Some(down) = node else { return };
        for id in (0..3).filter(|id| *id != down) {
            self.cluster.give(id, Event::Disconnected(NodeId(down)));
        }
    }

    pub(super) fn leader(&self) -> Option<u32> {
        (0..3).find(|&id| Some(id) != self.down && self.cluster.core(id).leads())
    }

    /// Gives the leader writes to the keys `first..first + count`.
    pub(super) fn write(&mut self, first: u64, count: u64, bytes: usize) {
        let Some(leader) = self.leader() else { return };
        let commands = (0..count).map(|i| put(self.written + i + 1, first + i, bytes)).collect();
        self.cluster.give(leader, Event::Request(Request::ProposeAll(commands)));
        self.written += count;
    }

    /// Nodes 0 and 1 write 10,000 keys of 10 kB so many times, in no time. Node 2 is down.
    pub(super) fn fill_without_2(&mut self, rounds: u64) {
        self.set_down(Some(2));
        for batch in 0..rounds * 100 {
            self.write(batch % 100 * 100, 100, 10_000);
            self.cluster.deliver_among(&[0, 1]);
        }
        self.run_until(|network| network.now >= SECOND);
    }

    /// Asks `is_done` 500 times a second, for at most a minute. Returns the elapsed seconds.
    pub(super) fn run_until(&mut self, mut is_done: impl FnMut(&mut Self) -> bool) -> u64 {
        let start = self.now;
        while self.now < start + 60 * SECOND && !is_done(self) {
            self.cluster.take().into_iter().for_each(|letter| self.transmit(letter));
            self.now += TICK;
            while let Some(next) = self.in_flight.first_entry().filter(|of| of.key().0 <= self.now)
            {
                let Letter { from, to, message } = next.remove();
                if self.down.is_none_or(|down| down != from && down != to) {
                    self.cluster.hear(to, from, message);
                }
            }
            let down = self.down;
            (0..3).filter(|id| Some(*id) != down).for_each(|id| self.run_timers(id));
        }
        (self.now - start) / SECOND
    }

    fn transmit(&mut self, mut letter: Letter<C::Message>) {
        let entries = C::entries_in(&mut letter.message).cloned().unwrap_or_default();
        let state = C::state_in(&letter.message).unwrap_or_default();
        let commands = entries.iter().map(|entry| &entry.command).chain(state);
        let bytes = 50 + commands.map(Size::size).sum::<usize>() as u64;
        self.offered[letter.to as usize] += bytes;
        let busy = &mut self.busy[letter.from as usize][letter.to as usize];
        *busy = self.now.max(*busy) + bytes * 8 / 100;
        self.in_flight.insert((*busy, letter.from, letter.to), letter);
    }

    fn run_timers(&mut self, id: u32) {
        for (timer, timeout) in C::timers() {
            let site = &mut self.cluster.sites[id as usize];
            if site.arms.extract_if(.., |armed| *armed == timer).count() > 0 {
                self.random = self.random * 48_271 % 0x7fff_ffff;
                let length = match timeout {
                    Timeout::Heartbeat => SECOND / 10,
                    Timeout::Election => SECOND + self.random % SECOND,
                    Timeout::Lease => SECOND,
                };
                self.timers.insert((id, timer), self.now + length);
            } else if site.armed.contains(&timer) && self.timers[&(id, timer.clone())] <= self.now {
                self.cluster.fire(id, timer);
            }
        }
    }
}
