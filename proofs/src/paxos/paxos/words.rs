//! The steps, messages and state of Paxos's model and code, in plain words.

use std::collections::BTreeMap;

use bisim_models::common::Params;

use crate::report::Trace;
use crate::shared::sentences::{last_states, named};
use crate::shared::words::{Code, Words};

pub(super) const WORDS: Words = Words {
    noun: "node",
    legend: None,
    prepared: None,
    actions: &[
        ("Phase1a", "leader {bal}", "asks for promises for ballot {bal}"),
        ("Phase1b", "acceptor {acc}", "promises ballot {bal}"),
        ("Phase2a", "leader {bal}", "proposes value {val} in ballot {bal}"),
        ("Phase2b", "acceptor {acc}", "votes for value {val} in ballot {bal}"),
    ],
    values: &[
        ("OneA", ""),
        ("OneB mbal=none", "a report of no vote"),
        ("OneB", "a report of a vote for value {mval} in ballot {mbal}"),
        ("TwoA", ""),
        ("TwoB", ""),
        ("Prepare", "a request to promise ballot {ballot}"),
        ("Promise accepted=none", "a promise for ballot {ballot} (no vote)"),
        ("Promise", "a promise for ballot {ballot} (a vote for {accepted})"),
        ("Accept", "the proposal of value {value} in ballot {ballot}"),
        ("Accepted", "a vote for {}"),
        ("Refused", "a refusal that names ballot {promised}"),
        ("Learn", "a request for the chosen value"),
        ("Propose", "a request to propose value {value}"),
        ("Retry", "times out"),
    ],
    fields: &[
        ("proposer.tried", "starts ballot {}"),
        ("acceptor.promised", "promises ballot {}"),
        ("acceptor.accepted", "votes for {}"),
        ("learner.learned", "learns that value {} is chosen"),
    ],
    details: &[("max_bal", "promised ballot")],
    ending: chosen_values,
    code: Code {
        states: &[
            "has promised ballot {acceptor.promised}, with the vote {acceptor.accepted}",
            "has last tried ballot {proposer.tried}",
        ],
        disks: &["the promise {promised}, the vote {accepted} and its own last ballot {tried}"],
        ..Code::NONE
    },
};

/// Lists the values that a quorum has voted for, at the end of a run of Paxos or Multi-Paxos.
pub(crate) fn chosen_values(params: &Params, _: &str, trace: &Trace) -> Vec<String> {
    let [_, state] = last_states(trace);
    let flexible = params.iter().find(|&(name, size)| name == "phase2_quorum" && size > 0);
    let quorum = flexible.map_or(params.get("acceptors") / 2 + 1, |(_, size)| size);
    let mut voters = BTreeMap::<_, Vec<_>>::new();
    for vote in state["msgs"].as_array().into_iter().flatten().filter_map(|it| it.get("TwoB")) {
        let slot = vote.get("slot").map(|slot| format!(" for slot {slot}")).unwrap_or_default();
        let choice = format!("value {} is chosen{slot} in ballot {}", vote["val"], vote["bal"]);
        voters.entry(choice).or_default().push(&vote["acc"]);
    }
    voters.retain(|_, nodes| nodes.len() >= quorum as usize);
    voters
        .iter()
        .map(|(choice, nodes)| format!("{choice}, by {}", named("acceptor", nodes)))
        .collect()
}
