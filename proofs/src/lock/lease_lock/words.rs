//! The states and steps of the distributed lock's model, in plain words.

use bisim_models::lock::lease_lock::{Action, State};

use crate::report::Trace;
use crate::shared::sentences::{self, named};
use crate::shared::words::{Code, Words, store};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let clients = state.queue.iter().map(|key| key.client);
    let mut parts = vec![format!("the store has a live key for {}", named("client", clients))];
    parts.extend(state.holding.iter().enumerate().filter_map(|(id, token)| {
        Some(format!("client {id} believes that it holds the lock, with token {}", (*token)?))
    }));
    parts.push(format!("the resource's fence is {}", state.fence));
    parts.join("; ")
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    Some(match action {
        Action::Acquire { client } => {
            let token = after.queue.last()?.token;
            format!("client {client} joins the queue for the lock, and its key gets token {token}")
        }
        Action::Grant { client } => format!("the store sends a grant to client {client}"),
        Action::Hold { client, token } => {
            format!("client {client} receives its grant, and starts to work with token {token}")
        }
        Action::Write { client } => {
            let token = (*before.holding.get(usize::from(client))?)?;
            format!("client {client} sends a write with token {token}")
        }
        Action::Accept { token } if token < before.fence => {
            let fence = before.fence;
            format!("the resource accepts a write with token {token}, after one with token {fence}")
        }
        Action::Accept { token } => format!("the resource accepts a write with token {token}"),
        Action::Expire { client } => {
            let deleted = before.queue.iter().filter(|key| !after.queue.contains(key));
            let owners = named("client", deleted.map(|key| key.client));
            format!(
                "client {client} releases its lease, or the lease expires; the store deletes the \
                 key of {owners}"
            )
        }
        Action::Stop { client } => format!("client {client} stops using the lock"),
    })
}

const NAMES: store::Names = &[
    ("put fence", "write under the lock"),
    ("put lock/", "join the queue if necessary, and read the oldest key"),
    ("read lock/", "read the oldest key"),
    ("found lock/inner", "an unrelated key"),
    ("found lock/", "the key of lease {lease}"),
];

/// The events of the code.
pub(super) const CODE: Words = Words {
    noun: "client",
    legend: Some(
        "with each renewal, a client starts lease timer A or B, and the store's response stops the \
         other one",
    ),
    values: &[
        ("Acquire", "acquire the lock with lease {lease}"),
        ("Write", "write under the lock"),
        ("Release", "release the lock"),
        ("Acquired", "the grant with token {}"),
        ("Written", "the news that the write with token {} is done"),
        ("Refused", "a refusal with the error {}"),
        ("Lost", "the news that the lease is lost"),
        ("Released", "the news that the lock is released"),
        ("Server", "lets lease {} expire"),
    ],
    fields: &[
        ("Client.phase=Idle", "becomes idle"),
        ("Client.phase=Waiting", "starts to wait"),
        ("Client.phase=Holding", "now holds the lock"),
        ("Client.phase=Leaving", "starts to give up its lease"),
    ],
    code: Code { special: |value| store::message(value, NAMES), ..store::CODE },
    ..Words::NONE
};
