//! Protocols: each way to diverge from a plain model is found, by sampling and exhaustively.

use std::panic::catch_unwind;

use bisim::protocol::{Event, NodeId, Out, Protocol};
use bisim_conformance::Verdict::{Holds, Truncated, Vacuous, Violated};
use bisim_conformance::cluster::{Bag, Cluster, ClusterAction, ClusterState, SentSet};
use bisim_conformance::recovery::{Calm, Recovery};
use bisim_conformance::simulation::{Local, Rng, Turn};
use bisim_conformance::{Refines, Report, Test};
use serde::{Deserialize, Serialize};
use stateright::{Model, Property};

use super::ends;

/// The request on which an [`Adder`] panics, catches that panic, and adds 1.
const CAUGHT: u8 = 255;

/// A node that sums its requests in memory, and panics on overflow.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Adder(u8);

impl Protocol for Adder {
    type Durable = ();
    type Record = ();
    type Message = ();
    type Request = u8;
    type Reply = ();
    type Timer = ();
    type Step = u8;
    type Ignored = ();

    fn apply((): &mut (), (): &()) {}

    fn handle<O: Out<Self>>(&mut self, event: Event<Self>, out: &mut O) {
        if let Event::Request(amount) = event {
            let task = || if amount == CAUGHT { panic!("the task has failed") } else { amount };
            let amount = catch_unwind(task).unwrap_or(1);
            self.0 = self.0.checked_add(amount).expect("the sum fits");
            out.step(None, || amount);
            out.reply(None, ());
        }
    }
}

/// A sum that may grow while it is below a limit. The action `None` resets it.
struct Sum(u8);

impl Model for Sum {
    type State = u8;
    type Action = Option<u8>;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, sum: &u8, actions: &mut Vec<Option<u8>>) {
        actions.push(None);
        actions.extend([Some(1), Some(100)].into_iter().filter(|_| *sum < self.0));
    }

    fn next_state(&self, sum: &u8, action: Option<u8>) -> Option<u8> {
        action.map_or(Some(0), |amount| sum.checked_add(amount))
    }
}

type Claim = Refines<Adder, SentSet<()>, Sum>;

fn claim(requests: &[u8], crashes: u32, limit: u8) -> Claim {
    let cluster = Cluster::new(vec![Adder(0)], SentSet::default())
        .with_requests(requests.iter().map(|amount| (NodeId(0), *amount)).collect())
        .with_crashes(crashes)
        .bounded_by(|node| node.0 != 6);
    let sum = |state: &ClusterState<Adder, _>| state.sites[0].node.as_ref().map_or(0, |n| n.0);
    Refines::new(cluster, Sum(limit), sum, |_, amount| [Some(*amount)])
}

fn both(claim: &Claim) -> [Report; 2] {
    [Test::new().sample(claim), Test::new().refine(claim)]
}

#[test]
fn a_guard_that_stands_in_actions_alone_is_enforced() {
    for report in both(&claim(&[1], 0, 2)) {
        assert_eq!(ends(&report, Violated, "`actions` does not offer it").len(), 3);
    }
}

#[test]
fn a_crash_that_changes_the_model_state_needs_its_action() {
    for report in both(&claim(&[1], 1, 9)) {
        assert_eq!(ends(&report, Violated, "silent change").len(), 2);
    }
    let resets = claim(&[1], 1, 9)
        .with_faults(|_, event| matches!(event, ClusterAction::Crash { .. }).then_some(None));
    for report in both(&resets) {
        ends(&report, Holds, "model steps");
    }
}

#[test]
fn a_panic_of_a_node_is_a_failure() {
    let [sampled, refined] = both(&claim(&[100], 0, 255));
    assert_eq!(ends(&sampled, Violated, "the sum fits").len(), 3);
    assert_eq!(ends(&refined, Violated, "the sum fits").len(), 3);
    ends(&refined, Violated, "panicked at proofs/conformance/tests/protocols.rs:");
}

#[test]
fn a_panic_that_a_node_catches_fails_each_check() {
    let claim = claim(&[CAUGHT], 0, 9);
    let recovery = Recovery::new(adders(), 1, |calm: &mut Calm<'_, Adder>| {
        calm.request(NodeId(0), CAUGHT);
        true
    });
    let test = Test::new().cases(2);
    for report in [
        test.sample(&claim),
        test.refine(&claim),
        test.recovers(&recovery),
        test.simulate::<Adding<CAUGHT>>(1),
    ] {
        ends(&report, Violated, "the task has failed the code has caught this panic");
    }

    let test = test.allow_caught_panics();
    for report in [test.sample(&claim), test.refine(&claim), test.recovers(&recovery)] {
        assert_ne!(report.verdict(), Violated, "{report}");
    }
    assert!(!test.simulate::<Adding<CAUGHT>>(1).to_string().contains("the task has failed"));
}

#[test]
fn an_idle_cluster_or_a_cut_search_does_not_pass() {
    for report in both(&claim(&[], 1, 9)) {
        ends(&report, Vacuous, "0 model steps");
    }
    ends(&Test::new().max_states(3).refine(&claim(&[1], 0, 9)), Truncated, "more than 3 states");
}

#[test]
fn a_cut_search_advises_only_what_the_cluster_lacks() {
    let test = Test::new().max_states(3);
    let bounded = test.refine(&claim(&[1], 0, 9));
    ends(&bounded, Truncated, "lower its bounds");
    for followed in ["SentSet", "with `bounded_by`", "crashes"] {
        assert!(!bounded.to_string().contains(followed), "{bounded}");
    }

    let cluster = Cluster::new(vec![Adder(0)], Bag::default()).with_requests(vec![(NodeId(0), 1)]);
    let sum = |state: &ClusterState<Adder, _>| state.sites[0].node.as_ref().map_or(0, |n| n.0);
    let unbounded = test.refine(&Refines::new(cluster, Sum(9), sum, |_, amount| [Some(*amount)]));
    ends(&unbounded, Truncated, "use a `SentSet` as its network - bound the values that grow");
}

#[test]
fn a_step_out_of_the_bounds_does_not_end_a_case() {
    let cluster = Cluster::new(vec![Adder(0)], SentSet::default())
        .with_requests(vec![(NodeId(0), 1), (NodeId(0), 100)])
        .bounded_by(|node| node.0 < 100);
    let sum = |state: &ClusterState<Adder, _>| state.sites[0].node.as_ref().map_or(0, |n| n.0);
    let claim: Claim = Refines::new(cluster, Sum(40), sum, |_, amount| [Some(*amount)]);
    assert_eq!(ends(&Test::new().cases(1).sample(&claim), Violated, "does not offer it").len(), 41);
}

/// The model [`Sum`], with the properties that the given function returns.
struct Stated(fn() -> Vec<Property<Self>>);

impl Model for Stated {
    type State = u8;
    type Action = Option<u8>;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, sum: &u8, actions: &mut Vec<Option<u8>>) {
        Sum(200).actions(sum, actions);
    }

    fn next_state(&self, sum: &u8, action: Option<u8>) -> Option<u8> {
        Sum(200).next_state(sum, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        (self.0)()
    }
}

type Adders = Cluster<Adder, SentSet<()>>;

/// Returns a cluster of one node that counts up to 5.
fn adders() -> Adders {
    Cluster::new(vec![Adder(0)], SentSet::default())
        .with_requests(vec![(NodeId(0), 1)])
        .bounded_by(|node| node.0 != 6)
}

fn stated(cluster: Adders, properties: fn() -> Vec<Property<Stated>>) -> [Report; 2] {
    let sum = |state: &ClusterState<Adder, _>| state.sites[0].node.as_ref().map_or(0, |n| n.0);
    let claim = Refines::new(cluster, Stated(properties), sum, |_, amount| [Some(*amount)]);
    [Test::new().cases(5).sample(&claim), Test::new().refine(&claim)]
}

#[test]
fn the_properties_of_the_model_are_evaluated() {
    for report in stated(adders(), || vec![Property::always("small", |_, sum| *sum < 4)]) {
        assert_eq!(ends(&report, Violated, "\"small\" is violated").len(), 4);
    }
    for report in stated(adders(), || vec![Property::always("not 0", |_, sum| *sum > 0)]) {
        assert_eq!(ends(&report, Violated, "\"not 0\" is violated").len(), 0);
    }
    for report in stated(adders(), || vec![Property::sometimes("9", |_, sum| *sum == 9)]) {
        ends(&report, Vacuous, "\"9\" is not reached");
    }
    for report in stated(adders(), || vec![Property::eventually("9", |_, sum| *sum == 9)]) {
        ends(&report, Vacuous, "\"9\" is not reached");
    }
    for report in stated(adders(), || vec![Property::eventually("5", |_, sum| *sum == 5)]) {
        ends(&report, Holds, "not decided: eventually \"5\"");
    }
}

#[test]
fn no_property_or_request_of_the_cluster_is_dropped() {
    let twice = adders()
        .with_properties(vec![Property::always("first", |_, _| false)])
        .with_properties(vec![Property::always("second", |_, _| true)]);
    for report in stated(twice, Vec::new) {
        ends(&report, Violated, "first");
    }
    for expect in [Property::<Adders>::sometimes, Property::eventually] {
        let never = adders().with_properties(vec![expect("goal", |_, _| false)]);
        for report in stated(never, || vec![Property::sometimes("goal", |_, _| true)]) {
            ends(&report, Vacuous, "\"goal\" is not reached");
        }
    }
    assert_eq!(adders().with_requests(vec![(NodeId(0), 2)]).requests().len(), 2);
}

#[test]
fn a_schedule_does_not_shrink_to_another_failure() {
    let invariants = || {
        vec![
            Property::always("not 100 first", |_, sum: &u8| *sum != 100),
            Property::always("not 102", |_, sum: &u8| *sum != 102),
        ]
    };
    let cluster = Cluster::new(vec![Adder(0)], SentSet::default())
        .with_requests(vec![(NodeId(0), 1), (NodeId(0), 100)])
        .bounded_by(|node| node.0 < 103);
    let sum = |state: &ClusterState<Adder, _>| state.sites[0].node.as_ref().map_or(0, |n| n.0);
    let claim = Refines::new(cluster, Stated(invariants), sum, |_, amount| [Some(*amount)]);
    super::with_own_seeds(|| {
        let reports = (0..40).map(|seed| Test::new().seed(seed).sample(&claim).to_string());
        assert!(reports.filter(|report| report.contains("not 102")).count() > 5);
    });
}

#[test]
fn a_report_names_the_settings_that_its_check_does_not_read() {
    let claim = claim(&[1], 0, 9);
    let test = Test::new().cases(2).max_states(99);
    ends(&test.sample(&claim), Holds, "this check does not read `max_states`");
    ends(&test.max_steps(1).refine(&claim), Holds, "does not read `cases`, `max_steps`");
    ends(&test.max_states(0).refine(&claim), Truncated, "states");
    assert!(!Test::new().refine(&claim).to_string().contains("does not read"));
}

#[derive(Clone)]
struct Adding<const AMOUNT: u8>;

impl<const AMOUNT: u8> Local for Adding<AMOUNT> {
    type Node = Adder;

    const SERVERS: u32 = 0;

    fn draw(_: &mut Rng, _: u32) -> Self {
        Self
    }

    fn node(&self, _: NodeId, _: u64) -> Adder {
        Adder(0)
    }

    fn request(&self, _: &Adder, _: Turn, _: &mut Rng) -> Option<u8> {
        Some(AMOUNT)
    }

    fn agree(_: &[&Adder]) -> bool {
        false
    }
}

#[test]
fn a_failed_simulation_names_its_seed() {
    super::with_own_seeds(|| {
        let test = Test::new().seed(7);
        let panicked = test.simulate::<Adding<100>>(3);
        ends(&panicked, Violated, "the sum fits to print the whole run");
        // The transcript ends with the request on which the node panicked, with no steps after it.
        ends(&panicked, Violated, "Request(100) replay: BISIM_SEED=7");
        let disagreed = test.simulate::<Adding<0>>(3);
        ends(&disagreed, Violated, "node 2 at the end: ");
        assert_eq!(disagreed.seed(), Some(7));
        ends(&test.cases(0).simulate::<Adding<0>>(3), Vacuous, "0 operations");
    });
}
