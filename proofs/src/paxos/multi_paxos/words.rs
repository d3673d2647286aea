//! The steps, messages and state of Multi-Paxos's model and code, in plain words.

use crate::paxos::paxos::words::chosen_values;
use crate::shared::words::{Code, Words};

pub(super) const WORDS: Words = Words {
    noun: "node",
    legend: Some("a vote is written as value@ballot, or as [ballot value]"),
    prepared: None,
    actions: &[
        ("Phase1a", "leader {bal}", "asks for promises for ballot {bal}"),
        ("Phase1b", "acceptor {acc}", "promises ballot {bal}"),
        ("Phase2a", "leader {bal}", "proposes value {val} for slot {slot} in ballot {bal}"),
        ("Phase2b", "acceptor {acc}", "votes for value {val} in slot {slot} and ballot {bal}"),
        ("Forget", "acceptor {acc}", "forgets its vote in slot {slot}"),
    ],
    values: &[
        ("OneA", ""),
        ("OneB", "its votes {votes}"),
        ("TwoA", ""),
        ("TwoB", ""),
        ("Prepare", "a request to promise ballot {0}"),
        ("Promise", "a promise for ballot {0} (the votes {1} after slot {1.after})"),
        ("Accept", "the proposals {} after slot {after} in ballot {ballot}"),
        ("Accepted", "votes up to slot {1} in ballot {0}"),
        ("Behind", "a request for the slots after {1} in ballot {0}"),
        ("Decided", "the decisions up to slot {1} in ballot {0}"),
        ("Refused", "a refusal that names ballot {}"),
        ("Follower", "follower"),
        ("Candidate", "candidate"),
        ("Leader", "leader"),
        ("Election", "times out"),
        ("Heartbeat", "is due for a heartbeat"),
    ],
    fields: &[
        ("server.durable.hard", "promises ballot {}"),
        ("server.role=Leader", "becomes the leader"),
        ("server.role=Candidate", "becomes a candidate"),
        ("server.durable.log", "now has the votes {}"),
        ("server.decided", "learns the decisions up to slot {}"),
    ],
    details: &[],
    ending: chosen_values,
    code: Code {
        states: &["is a {server.role} with the promise {server.durable.hard} and the votes \
            {server.durable.log}, decided up to slot {server.decided}"],
        disks: &["the promise {hard} and the votes {log}"],
        ..Code::NONE
    },
};
