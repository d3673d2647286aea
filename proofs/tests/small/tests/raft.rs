//! The small Raft, exactly as it is written: its properties, and its steps against the model's.

mod consensus;
mod plain_words;

use std::num::NonZeroU32;
use std::sync::LazyLock;

use bisim_small::raft;
use bisim_small_harness::{Answer, Question, Report, Sampling, check_raft};
use bisim_small_proofs::cluster::Algorithm;
use bisim_small_proofs::raft::Raft;
use consensus::{Bounds, Checked, explore, sample};
use plain_words::in_plain_words;

static PROPERTIES: LazyLock<Answer> =
    LazyLock::new(|| in_plain_words(check_raft!(raft, Sampling::from_environment())));

#[test]
fn sampled() {
    let report = Report::new("raft", |question| match question {
        Question::Properties => PROPERTIES.clone(),
        Question::Steps => sample(Raft::CODE, Sampling::from_environment()),
    });
    report.assert_holds();
}

#[test]
fn explored() {
    search(2, 0, 1_000_000);
    search(1, 1, 1_000_000);
}

#[test]
#[ignore = "ten times as many runs"]
fn deep_sampled() {
    let sampling = Sampling::from_environment();
    let cases = sampling.cases.or(NonZeroU32::new(10 * Raft::CASES));
    sample(Raft::CODE, Sampling { cases, ..sampling }).assert_holds();
}

#[test]
#[ignore = "wider bounds"]
fn deep_explored() {
    search(2, 1, usize::MAX);
    search(1, 2, usize::MAX);
}

fn search(attempts: usize, commands: usize, most_states: usize) {
    let bounds = Bounds { attempts, commands, in_flight: 1, most_states, is_lost: |_| false };
    explore(Raft::CODE, bounds).assert_steps_hold("raft", || PROPERTIES.clone());
}
