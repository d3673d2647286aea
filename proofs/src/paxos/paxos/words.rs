//! The steps, messages and state of Paxos's model and code, in plain words.

use crate::shared::consensus::words::Words;

pub(super) const WORDS: Words = Words {
    noun: "node",
    legend: None,
    prepared: None,
    actions: &[
        ("Phase1a", "the leader of ballot {bal}", "asks for promises"),
        ("Phase1b", "node {acc}", "promises ballot {bal}"),
        ("Phase2a", "the leader of ballot {bal}", "proposes value {val}"),
        ("Phase2b", "node {acc}", "votes for value {val} in ballot {bal}"),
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
};
