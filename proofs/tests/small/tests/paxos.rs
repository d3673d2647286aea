//! The small Paxos, exactly as it is written: its properties, and its steps against the model's.

mod consensus;

use std::num::NonZeroU32;
use std::sync::LazyLock;

use bisim_small::paxos;
use bisim_small_harness::{Answer, Question, Report, Sampling, check_paxos};
use bisim_small_proofs::cluster::{Algorithm, Route};
use bisim_small_proofs::paxos::Paxos;
use consensus::{Bounds, Checked, explore, sample};

static PROPERTIES: LazyLock<Answer> =
    LazyLock::new(|| check_paxos!(paxos, Sampling::from_environment()));

#[test]
fn sampled() {
    let report = Report::new("paxos", |question| match question {
        Question::Properties => PROPERTIES.clone(),
        Question::Steps => sample(Paxos::CODE, Sampling::from_environment()),
    });
    report.assert_holds();
}

#[test]
fn explored() {
    // No learner affects another node, so node 0 stands for all of them.
    search(1, 1_000_000, |route| route.kind == "accepted" && route.to != 0);
    // Two ballots compete for a bare majority.
    search(2, 1_000_000, |route| route.to == 2 || is_vote_or_refusal(route));
}

#[test]
#[ignore = "ten times as many runs"]
fn deep_sampled() {
    let sampling = Sampling::from_environment();
    let cases = sampling.cases.or(NonZeroU32::new(10 * Paxos::CASES));
    sample(Paxos::CODE, Sampling { cases, ..sampling }).assert_holds();
}

#[test]
#[ignore = "wider bounds"]
fn deep_explored() {
    search(1, usize::MAX, |_| false);
    search(2, usize::MAX, is_vote_or_refusal);
}

/// A vote matters only to a learner, and a refusal only to the number of the next ballot.
fn is_vote_or_refusal(route: Route) -> bool {
    matches!(route.kind, "accepted" | "refused")
}

fn search(ballots: usize, most_states: usize, is_lost: fn(Route) -> bool) {
    let bounds = Bounds { attempts: ballots, commands: 0, in_flight: 2, most_states, is_lost };
    explore(Paxos::CODE, bounds).assert_steps_hold("paxos", || PROPERTIES.clone());
}
