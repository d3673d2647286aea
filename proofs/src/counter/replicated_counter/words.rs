//! The states and steps of the replicated counter's model, in plain words.

use bisim_models::counter::replicated_counter::{Action, State};

use crate::report::{Trace, counted};
use crate::shared::sentences::{self, each, named};
use crate::shared::words::{Code, Words, store};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let clients = each("client", &state.last, |last| {
        format!("has {} on record in the store", named("add", last.map(|it| it.number)))
    });
    format!(
        "the count is {} after {}; {clients}",
        state.value,
        counted(state.revision.into(), "write")
    )
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let request = |client| {
        let memory = after.clients.get(usize::from(client))?;
        let (number, count, revision) =
            (memory.adding?, memory.seen.value + 1, memory.seen.revision);
        Some(format!("add {number} as a request to write {count} if the revision is {revision}"))
    };
    Some(match action {
        Action::Begin { client, .. } => format!("client {client} sends {}", request(client)?),
        Action::Execute { client, revision, added } => {
            let last = before.last.get(usize::from(client))?;
            let again = if last.is_some_and(|it| it.number == added.number) {
                ", which it has already applied"
            } else {
                ""
            };
            let result = match before.revision == after.revision {
                true => format!("refuses it at revision {}", before.revision),
                false => format!("writes the count {} as revision {}", after.value, after.revision),
            };
            format!(
                "the store receives add {} of client {client} for revision {revision}{again}, \
                 and {result}",
                added.number
            )
        }
        Action::Learn { client, seen } => {
            let next = match (request(client), before.clients.get(usize::from(client))?.adding) {
                (Some(request), _) => format!(", and retries {request}"),
                (None, Some(number)) => format!(", and that its add {number} has counted"),
                (None, None) => String::new(),
            };
            format!(
                "client {client} learns that the count is {} at revision {}{next}",
                seen.value, seen.revision
            )
        }
        Action::Crash { client } => format!("client {client} crashes, and forgets everything"),
    })
}

const NAMES: store::Names = &[
    ("put counter", "write the new count if the counter is unchanged"),
    ("read counter", "read the count"),
    ("found counter/", ""),
    ("found counter", "the count {value}"),
];

/// The events of the code.
pub(super) const CODE: Words = Words {
    noun: "client",
    values: &[
        ("Client amount", "add {amount} as its add {number}"),
        ("Client value", "the result {value} of its add {number}"),
    ],
    fields: &[
        ("Client.adding=none", "ends its add"),
        ("Client.seen.value", "now takes the count for {}"),
    ],
    code: Code { special: |value| store::message(value, NAMES), ..store::CODE },
    ..Words::NONE
};
