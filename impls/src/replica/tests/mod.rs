//! Replicas of all three algorithms at ordinary sizes. Values are counted, not allocated.

mod network;

use super::{Replica, Reply};
use crate::consensus::{Members, Request, Size, Timeout};
use crate::paxos::multi_paxos;
use crate::protocol::{Event, NodeId, testing};
use crate::session::{ClientId, SequenceNumber};
use crate::state_machine::{Command, KeyValue, KeyValueCommand, LoggedOf};
use crate::{raft, zab};
use network::{Core, Network};

/// A value of so many bytes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Value(usize);

impl Size for Value {
    fn size(&self) -> usize {
        self.0
    }
}

type Store = KeyValue<u64, Value>;
type Entry = LoggedOf<Store>;
type Replicas<C> = testing::Cluster<Replica<C, Store>>;

fn put(sequence: u64, key: u64, bytes: usize) -> Command<KeyValueCommand<u64, Value>> {
    let command = KeyValueCommand::Put(key, Value(bytes));
    Command { client: ClientId(1), sequence: SequenceNumber(sequence), command }
}

/// Three replicas, of which node 0 leads.
fn replicas<C: Core>() -> Replicas<C> {
    let node = |id| Replica::new(C::create(NodeId(id), Members::first(3), 1 << 20));
    let mut cluster = Replicas::start((0..3).map(|id| (node(id), Default::default())), |_, _| {});
    cluster.expire(0, Timeout::Election);
    cluster.deliver();
    cluster
}

impl<C: Core> Replicas<C> {
    fn core(&self, id: u32) -> &C {
        self.sites[id as usize].node.core()
    }

    fn applied(&self, id: u32) -> u64 {
        self.sites[id as usize].node.last_applied()
    }

    /// Fires a timer, if the algorithm has it and has armed it.
    fn expire(&mut self, id: u32, timeout: Timeout) {
        let armed = &self.sites[id as usize].armed;
        let timer = C::timers().find(|(timer, of)| *of == timeout && armed.contains(timer));
        timer.into_iter().for_each(|(timer, _)| self.fire(id, timer));
    }

    /// The nodes `a` and `b` lose their leader, and `a` campaigns until it leads.
    fn fail_over(&mut self, leader: u32, [a, b]: [u32; 2]) {
        for id in [a, b] {
            self.give(id, Event::Disconnected(NodeId(leader)));
            self.expire(id, Timeout::Lease);
        }
        self.expire(a, Timeout::Election);
        while !self.core(a).leads() {
            let letter = self.letters.pop_front().expect("the election goes on");
            if letter.to != leader {
                self.hear(letter.to, letter.from, letter.message);
            }
        }
    }
}

macro_rules! for_each_core {
    ($($test:ident),* $(,)?) => {$(
        mod $test {
            #[test]
            fn raft() {
                super::$test::<super::raft::Node<_>>();
            }

            #[test]
            fn zab() {
                super::$test::<super::zab::Node<_>>();
            }

            #[test]
            fn multi_paxos() {
                super::$test::<super::multi_paxos::Node<_>>();
            }
        }
    )*};
}

for_each_core! {
    the_cluster_serves_when_its_leader_dies_and_a_follower_is_100_mb_behind,
    a_follower_catches_up_under_load_without_an_election,
    a_follower_gets_a_large_snapshot_under_many_small_writes,
    a_retry_of_an_inherited_command_is_answered,
    a_restarted_follower_of_an_idle_cluster_applies_all,
    the_log_is_bounded_in_bytes,
}

/// After one round of writes the follower lacks entries, after three a snapshot.
fn the_cluster_serves_when_its_leader_dies_and_a_follower_is_100_mb_behind<C: Core>() {
    for (seed, (rounds, most)) in (1..=8).zip([(1, 13), (3, 18)].into_iter().cycle()) {
        let mut network = Network::<C>::new(seed);
        network.fill_without_2(rounds);
        network.set_down(Some(0));
        network.cluster.told.clear();
        let seconds = network.run_until(|network| {
            network.write(0, 1, 8);
            network.cluster.told.drain(..).any(|reply| matches!(reply, Reply::Applied(_)))
        });
        assert!(seconds <= most, "seed {seed}: {seconds} s");
    }
}

fn a_follower_catches_up_under_load_without_an_election<C: Core>() {
    let mut network = Network::<C>::new(1);
    network.fill_without_2(1);
    network.set_down(None);
    let term = network.cluster.core(0).promised();
    let seconds = network.run_until(|network| {
        network.write(0, 1, 10_000);
        network.cluster.applied(2) + 10 >= network.cluster.applied(0)
    });
    assert!(seconds <= 16, "{seconds} s");
    assert_eq!([0, 1, 2].map(|id| network.cluster.core(id).promised()), [term; 3]);
    assert!(network.offered[2] <= network.written * 11_000, "{:?} bytes", network.offered);
}

fn a_follower_gets_a_large_snapshot_under_many_small_writes<C: Core>() {
    let mut network = Network::<C>::new(1);
    network.fill_without_2(3);
    network.set_down(None);
    let seconds = network.run_until(|network| {
        network.write(10_000, 5, 8);
        network.cluster.applied(2) + 50 >= network.cluster.applied(0)
    });
    assert!(seconds <= 16, "{seconds} s");
    assert!(network.offered[2] <= 150_000_000, "{:?} bytes", network.offered);
    assert!(network.cluster.sites[2].node.machine() == network.cluster.sites[0].node.machine());
}

/// The new leader decides the inherited copy, and is cut off before it can decide a second one.
fn a_retry_of_an_inherited_command_is_answered<C: Core>() {
    let mut cluster = replicas::<C>();
    let request = || Event::Request(Request::Propose(put(1, 0, 8)));
    cluster.give(0, request());
    cluster.deliver_if(|letter| letter.from == 0);
    cluster.fail_over(0, [1, 2]);
    let opening = cluster.take();
    assert_eq!(cluster.told, []);
    cluster.give(1, request());
    cluster.take();
    for letter in opening.into_iter().filter(|letter| letter.to == 2) {
        cluster.hear(2, 1, letter.message);
    }
    cluster.deliver_if(|letter| letter.to == 1);
    assert!(matches!(cluster.told[..], [Reply::Applied(_)]), "{:?}", cluster.told);
}

fn a_restarted_follower_of_an_idle_cluster_applies_all<C: Core>() {
    let mut network = Network::<C>::new(1);
    network.write(0, 16_000, 8);
    network.cluster.deliver();
    network.set_down(Some(2));
    network.set_down(None);
    assert_eq!(network.cluster.applied(2), 0);
    assert_eq!(network.run_until(|network| network.cluster.applied(2) >= 16_000), 0);
}

/// A node that restarts counts the bytes of its log again.
fn the_log_is_bounded_in_bytes<C: Core>() {
    let mut network = Network::<C>::new(1);
    for round in 0..32_000 {
        if round % 1_000 == 0 {
            network.set_down(Some(2));
            network.set_down(None);
            network.cluster.expire(0, Timeout::Heartbeat);
        }
        network.write(0, 1, 100_000);
        network.cluster.deliver();
        for site in &network.cluster.sites {
            assert!(site.disk.log.entries().len() * 100_000 <= 257 << 20, "round {round}");
        }
    }
    assert!(network.cluster.applied(2) >= 32_000);
}
