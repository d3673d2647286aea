//! Tests of the recovery check, on a sender that waits for an acknowledgment of each number.

use std::cell::RefCell;

use bisim::protocol::{Event, NodeId, Out, Protocol};
use bisim_conformance::cluster::{Bag, Cluster, Links, Network, SentSet};
use bisim_conformance::recovery::{Calm, Recovery};
use bisim_conformance::{Report, Test, Verdict};
use serde::{Deserialize, Serialize};
use stateright::Property;

use crate::{ends, with_own_seeds};

const SENDER: NodeId = NodeId(0);
const RECEIVER: NodeId = NodeId(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Bug {
    None,
    /// The receiver does not acknowledge retransmissions of the given number.
    AcknowledgesOnce(u32),
    /// The sender forgets its timer in a crash.
    RestartsWithoutTimer,
    /// The sender repeats its number whenever an acknowledgment arrives.
    Echoes,
    Panics,
}

/// The sender or the receiver. Its durable state is the last number that it has sent or received.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct End {
    id: NodeId,
    bug: Bug,
    last: u32,
    waits: bool,
}

impl End {
    fn transmit(&mut self, out: &mut impl Out<Self>) {
        self.waits = true;
        out.send(out.latest_write(), RECEIVER, self.last);
        out.arm(());
    }
}

impl Protocol for End {
    type Durable = u32;
    type Record = u32;
    type Message = u32;
    type Request = ();
    type Reply = u32;
    type Timer = ();
    type Step = ();
    type Ignored = ();

    fn apply(last: &mut u32, record: &u32) {
        *last = *record;
    }

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        match event {
            Event::Recover(last) => {
                (self.last, self.waits) = (last, self.id == SENDER && last > 0);
                if self.waits && self.bug != Bug::RestartsWithoutTimer {
                    out.arm(());
                }
            }
            Event::Request(()) if !self.waits => {
                self.last += 1;
                out.write(self.last);
                self.transmit(out);
            }
            Event::Fired(()) => self.transmit(out),
            Event::Message { message, .. } if self.id == RECEIVER => {
                assert!(self.bug != Bug::Panics, "a number has arrived");
                if message > self.last {
                    self.last = message;
                    out.write(message);
                } else if self.bug == Bug::AcknowledgesOnce(message) {
                    return;
                }
                out.send(out.latest_write(), SENDER, message);
            }
            Event::Message { .. } if self.bug == Bug::Echoes => self.transmit(out),
            Event::Message { message, .. } if message == self.last && self.waits => {
                self.waits = false;
                out.cancel(());
                out.reply(None, message);
            }
            _ => {}
        }
    }
}

/// Runs one fault-free round with a new request. Returns whether its number was acknowledged.
fn round(calm: &mut Calm<'_, End>) -> bool {
    let new = calm.node(SENDER).last + 1;
    calm.request(SENDER, ());
    calm.fire_overdue();
    calm.replies().contains(&(SENDER, new))
}

fn cluster<N: Network<u32>>(bug: Bug) -> Cluster<End, N> {
    let ends = [SENDER, RECEIVER].map(|id| End { id, bug, last: 0, waits: false });
    Cluster::new(ends.into(), N::default()).with_requests(vec![(SENDER, ())]).with_crashes(2)
}

fn check<N: Network<u32>>(bug: Bug, rounds: u32) -> Report {
    let claim = Recovery::new(cluster::<N>(bug), rounds, round).with_explored_states(200);
    Test::new().cases(20).recovers(&claim)
}

#[test]
fn the_right_protocol_recovers_on_every_network() {
    for check in [check::<Bag<u32>>, check::<Links<u32>>, check::<SentSet<u32>>] {
        ends(&check(Bug::None, 2), Verdict::Holds, "recoveries under this schedule");
    }
}

#[test]
fn a_counterexample_ends_with_the_first_step_into_a_dead_state() {
    let says = "the group of nodes 0, 1 does not recover within 2 calm rounds, nor within 20";
    let steps = ends(&check::<Bag<u32>>(Bug::AcknowledgesOnce(1), 2), Verdict::Violated, says);
    assert!(steps.len() == 5 && steps[4].contains("Drop"), "{steps:?}");
    let steps = ends(&check::<Bag<u32>>(Bug::RestartsWithoutTimer, 2), Verdict::Violated, says);
    // The four steps: a request, its write becomes durable, its message is lost, and a crash.
    assert!(steps.len() == 4 && steps.iter().any(|step| step.contains("Crash")), "{steps:?}");
}

#[test]
fn a_schedule_reaches_beyond_the_exploration_and_its_seed_replays() {
    with_own_seeds(|| {
        let claim = Recovery::new(cluster::<Bag<u32>>(Bug::AcknowledgesOnce(6)), 2, round)
            .with_explored_states(20);
        ends(&Test::new().cases(0).recovers(&claim), Verdict::Holds, "no violation");
        let report = Test::new().recovers(&claim);
        let steps = ends(&report, Verdict::Violated, "BISIM_SEED=");
        let again = Test::new().seed(report.seed().unwrap()).cases(1).recovers(&claim);
        assert_eq!(ends(&again, Verdict::Violated, "is dead"), steps);
        assert!(steps.len() <= 35, "{steps:?}");
    });
}

#[test]
fn slow_endless_and_panicking_nodes_are_told_apart() {
    ends(&check::<Bag<u32>>(Bug::None, 1), Verdict::Violated, "1 calm round; it needs 2");
    ends(&check::<Bag<u32>>(Bug::Echoes, 2), Verdict::Violated, "is not quiet after");
    let panics = check::<Bag<u32>>(Bug::Panics, 2);
    ends(&panics, Verdict::Violated, "a number has arrived");
    ends(&panics, Verdict::Violated, "panicked at proofs/conformance/tests/recovery.rs:");
    assert!(panics.counterexample().is_some(), "{panics}");
}

#[test]
fn a_node_outside_the_group_is_silent() {
    let claim = Recovery::new(cluster::<Bag<u32>>(Bug::None), 2, round);
    let report = Test::new().recovers(&claim.with_groups(|_| vec![vec![SENDER]]));
    assert_eq!(ends(&report, Verdict::Violated, "the group of nodes 0 does not"), [""; 0]);
}

#[test]
fn a_check_without_groups_or_without_a_situation_is_vacuous() {
    let claim = |cluster| Recovery::new(cluster, 2, round).with_explored_states(20);
    let test = Test::new().cases(2);
    let without_groups = claim(cluster::<Bag<u32>>(Bug::None)).with_groups(|_| vec![vec![]]);
    ends(&test.recovers(&without_groups), Verdict::Vacuous, "0 recoveries");
    let never = vec![Property::sometimes("three ends", |all: &Cluster<_, _>, _| all.len() == 3)];
    let unreached = claim(cluster(Bug::None).with_properties(never));
    ends(&test.recovers(&unreached), Verdict::Vacuous, "\"three ends\" is not reached");
}

#[test]
fn a_check_of_the_initial_state_alone_is_vacuous() {
    let claim = Recovery::new(cluster::<Bag<u32>>(Bug::AcknowledgesOnce(9)), 2, round);
    for test in [Test::new().cases(0), Test::new().max_steps(0)] {
        ends(&test.max_states(0).recovers(&claim), Verdict::Vacuous, "only the initial state");
    }
}

#[test]
fn a_report_names_the_properties_that_are_not_evaluated() {
    let invariant = vec![Property::always("safe", |_: &Cluster<_, _>, _| true)];
    let claim = Recovery::new(cluster::<Bag<u32>>(Bug::None).with_properties(invariant), 2, round);
    let report = Test::new().cases(1).max_states(9).recovers(&claim);
    ends(&report, Verdict::Holds, "does not evaluate \"safe\"");
}

#[test]
fn a_second_source_of_requests_adds_to_the_first() {
    let ends_of = [SENDER, RECEIVER].map(|id| End { id, bug: Bug::None, last: 0, waits: false });
    let asked = Property::sometimes("asked", |_: &Cluster<End, Bag<u32>>, state| {
        state.sites[0].node.as_ref().is_some_and(|node| node.waits)
    });
    let cluster = Cluster::new(ends_of.into(), Bag::default()).with_properties(vec![asked]);
    let claim = Recovery::new(cluster, 2, round)
        .with_requests(|_| vec![(SENDER, ())])
        .with_requests(|_| Vec::new());
    ends(&Test::new().cases(1).max_states(9).recovers(&claim), Verdict::Holds, "recoveries");
}

#[test]
fn a_dead_state_does_not_shrink_to_one_that_is_only_slow() {
    thread_local! {
        /// For each round, `None` if it recovered, or else the sender's number when faults stopped.
        static ROUNDS: RefCell<Vec<Option<usize>>> = const { RefCell::new(Vec::new()) };
    }
    /// Runs one recovery round. Recovery takes five rounds if one number was sent before the faults
    /// stopped, and never succeeds if more were sent.
    fn fickle(calm: &mut Calm<'_, End>) -> bool {
        let marks = calm.replies().len();
        let before = calm.node(SENDER).last as usize - marks;
        round(calm);
        let recovers = before == 0 || (before == 1 && marks >= 4);
        ROUNDS.with_borrow_mut(|rounds| rounds.push((!recovers).then_some(before)));
        recovers
    }
    let idle = Cluster::new(cluster::<Bag<u32>>(Bug::None).nodes().to_vec(), Bag::default());
    let claim = Recovery::new(idle.with_requests(vec![(SENDER, ())]), 2, fickle);
    with_own_seeds(|| {
        let mut stuck = 0;
        for seed in 0..20 {
            let report = Test::new().seed(seed).max_states(0).recovers(&claim);
            // The first two failed rounds in a row belong to the state found before shrinking.
            let found = ROUNDS.take().windows(2).find_map(|pair| pair[0].and(pair[1]));
            if found == Some(1) {
                ends(&report, Verdict::Violated, "within 2 calm rounds; it needs");
            } else {
                ends(&report, Verdict::Violated, "within 2 calm rounds, nor within 20");
                stuck += 1;
            }
        }
        assert!(stuck > 0, "no seed finds a state that never recovers");
    });
}
