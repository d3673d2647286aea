//! The small Raft passes, and each property fails when a wrapper around that Raft breaks it.
//!
//! The seeded edits of the file itself are tested in `proofs/tests/small`.

#[path = "../examples/test_raft/adapter.rs"]
mod adapter;

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use adapter::Adapter;
use bisim_blackbox::{Failure, Outbox, Property, Server, Test, View};
use bisim_small::raft::{self, Message};

const NEVER_LEADS: u8 = 0;
const INVENTS_COMMANDS: u8 = 1;
const LOSES_ITS_DISK: u8 = 2;
const PANICS: u8 = 3;
const USES_A_CLOCK: u8 = 4;
const IGNORES_HEARTBEATS: u8 = 5;

/// The small Raft with one of the faults above.
struct Faulty<const FAULT: u8> {
    inner: Adapter,
    arguments: (usize, usize, u64),
    ticks: u32,
    received: u32,
}

impl<const FAULT: u8> Server for Faulty<FAULT> {
    type Message = Message<u64>;

    fn new(id: usize, servers: usize, mut seed: u64) -> Self {
        static CLOCK: AtomicU64 = AtomicU64::new(0);
        if FAULT == USES_A_CLOCK {
            seed = CLOCK.fetch_add(7, Relaxed);
        }
        let inner = Adapter::new(id, servers, seed);
        Self { inner, arguments: (id, servers, seed), ticks: 0, received: 0 }
    }

    fn tick(&mut self, out: &mut Outbox<Self::Message>) {
        self.ticks += 1;
        let ticks = match FAULT {
            NEVER_LEADS => 0,
            IGNORES_HEARTBEATS if self.ticks.is_multiple_of(25) => 20,
            _ => 1,
        };
        (0..ticks).for_each(|_| self.inner.tick(out));
    }

    fn receive(&mut self, from: usize, message: Self::Message, out: &mut Outbox<Self::Message>) {
        self.received += 1;
        assert!(FAULT != PANICS || self.received < 40, "forty\x1b is enough");
        self.inner.receive(from, message, out);
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<Self::Message>) {
        self.inner.propose(if FAULT == INVENTS_COMMANDS { command + 99 } else { command }, out);
    }

    fn restart(&mut self, out: &mut Outbox<Self::Message>) {
        let (id, servers, seed) = self.arguments;
        if FAULT == LOSES_ITS_DISK {
            self.inner = Adapter::new(id, servers, seed);
        }
        self.inner.restart(out);
    }

    fn view(&self) -> View {
        self.inner.view()
    }
}

#[track_caller]
fn fails<S: Server>(test: &Test, property: Option<Property>, part: &str) -> Failure {
    let failure = test.run::<S>().expect_err("the fault is found");
    assert_eq!(failure.property(), property, "{failure}");
    assert!(failure.to_string().contains(part), "{failure}");
    failure
}

fn short() -> Test {
    Test::new().runs(100)
}

#[test]
fn the_small_raft_passes_and_a_seed_repeats_its_runs() {
    assert!(Test::new().run::<Adapter>().unwrap().is_raft);
    assert_eq!(short().run::<Adapter>().unwrap(), short().run::<Adapter>().unwrap());
}

#[test]
fn a_failure_is_shrunk_and_its_seed_repeats_it_in_the_first_run() {
    let test = Test::new().servers(3..=5).skip(Property::CandidateCompleteness);
    let report = test.run::<Faulty<LOSES_ITS_DISK>>().unwrap_err().to_string();
    assert!(report.contains(" restarts\n") && !report.contains("\n  25  "), "{report}");
    assert!(report.contains("\nunsafe: ") && report.contains("rule: Survive crashes"), "{report}");
    let seed = report.split("BISIM_SEED=").nth(1).and_then(|it| it.split(' ').next()).unwrap();
    let again = test.seed(seed.parse().unwrap()).runs(1).run::<Faulty<LOSES_ITS_DISK>>();
    assert_eq!(again.unwrap_err().to_string(), report);
    short().no_disk().check::<Faulty<LOSES_ITS_DISK>>();
}

#[test]
fn a_command_that_no_client_sent_is_invalid() {
    let test = Test::new().servers(2..=2);
    fails::<Faulty<INVENTS_COMMANDS>>(&test, Some(Property::Validity), "commits c100@");
}

#[test]
fn a_cluster_without_a_leader_never_passes() {
    fails::<Faulty<NEVER_LEADS>>(&short(), Some(Property::Progress), "stuck: no server has become");
    fails::<Faulty<NEVER_LEADS>>(&short().skip(Property::Progress), None, "vacuous: no server");
}

#[test]
fn a_panic_is_a_failure_with_its_location() {
    let failure = fails::<Faulty<PANICS>>(&short(), Some(Property::NoPanic), "blackbox.rs:");
    assert!(failure.to_string().contains(r"forty\u{1b} is enough"), "{failure}");
    short().skip(Property::NoPanic).check::<Faulty<PANICS>>();
}

#[test]
fn a_server_that_does_not_repeat_itself_is_named() {
    fails::<Faulty<USES_A_CLOCK>>(&short(), Some(Property::Determinism), "a real clock");
    fails::<Faulty<USES_A_CLOCK>>(&short(), Some(Property::Determinism), "add `.skip(");
    short().skip(Property::Determinism).check::<Faulty<USES_A_CLOCK>>();
}

#[test]
fn a_leader_that_keeps_changing_is_unstable() {
    fails::<Faulty<IGNORES_HEARTBEATS>>(&short(), Some(Property::StableLeader), "leader changes");
}

/// A server that numbers its messages, and panics if the network breaks its assumption.
struct Numbered<const ORDERED: bool> {
    /// For each peer: the breaks of its link, and the messages sent and received since the last.
    links: Vec<(u32, u32, BTreeSet<u32>)>,
    id: usize,
    committed: Vec<u64>,
}

impl<const ORDERED: bool> Server for Numbered<ORDERED> {
    type Message = (u32, u32);

    fn new(id: usize, servers: usize, _: u64) -> Self {
        Self { links: vec![Default::default(); servers], id, committed: Vec::new() }
    }

    fn tick(&mut self, out: &mut Outbox<(u32, u32)>) {
        for (peer, (breaks, sent, _)) in self.links.iter_mut().enumerate() {
            out.send(peer, (*breaks, *sent));
            *sent += 1;
        }
    }

    fn receive(&mut self, from: usize, (link, number): (u32, u32), out: &mut Outbox<(u32, u32)>) {
        let (breaks, _, received) = &mut self.links[from];
        assert!(!ORDERED || (link, number) == (*breaks, received.len() as u32), "out of order");
        assert!(received.insert(number), "a duplicate");
        if ORDERED && number == 3 && from != self.id {
            out.disconnect(from);
            self.reconnect(from, out);
        }
    }

    fn propose(&mut self, command: u64, out: &mut Outbox<(u32, u32)>) {
        self.committed.push(command);
        self.tick(out);
    }

    fn restart(&mut self, out: &mut Outbox<(u32, u32)>) {
        self.tick(out);
    }

    fn reconnect(&mut self, peer: usize, out: &mut Outbox<(u32, u32)>) {
        self.links[peer] = (self.links[peer].0 + 1, 0, BTreeSet::new());
        self.tick(out);
    }

    fn view(&self) -> View {
        View::new(self.id == 0, self.committed.iter().copied())
    }
}

#[test]
fn the_network_keeps_its_promises_and_no_others() {
    let test = short().skip(Property::Progress);
    test.clone().ordered_links().check::<Numbered<true>>();
    fails::<Numbered<true>>(&test.clone().no_duplicates(), Some(Property::NoPanic), "out of order");
    test.clone().no_duplicates().check::<Numbered<false>>();
    fails::<Numbered<false>>(&test, Some(Property::NoPanic), "receives again");
}
