//! The states and steps of the actor lock's model, in plain words.

use bisim_models::lock::actor_lock::{Action, Client, Request, State};

use crate::report::Trace;
use crate::shared::sentences::{self, each, named, news};
use crate::shared::words::Words;

/// The calls and steps of the code whose own names say too little.
pub(super) const CODE: Words =
    Words { values: &[("Begin request", "calls {request} for client {client}")], ..Words::NONE };

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let clients = each("client", state.clients.iter().enumerate(), |(id, client)| match client {
        _ if state.has_lock(id) => "believes that it holds the lock",
        Client::Idle { .. } => "is idle",
        Client::Asked { .. } | Client::Answered { .. } => "waits for a reply",
        Client::Gone => "is gone",
    });
    format!("{clients}; {}", holder(state))
}

fn holder(state: &State) -> String {
    format!("the actor records {} as the holder", named("client", state.holder))
}

fn purpose(request: Request) -> &'static str {
    match request {
        Request::Acquire => "to lock",
        Request::Release => "to unlock",
        Request::Leave => "to disconnect",
    }
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    Some(match action {
        Action::Ask { client, request } => {
            format!("client {client} sends a request {}", purpose(request))
        }
        Action::Leave { client } => {
            format!("client {client} sends a request to disconnect, and is gone")
        }
        Action::Serve => {
            let &(request, client) = before.requests.iter().next()?;
            let verb = match after.clients.get(usize::from(client))? {
                Client::Answered { answer: true, .. } => "grants",
                Client::Answered { answer: false, .. } => "refuses",
                _ => "handles",
            };
            let news = news(&holder(before), &holder(after));
            format!("the actor {verb} the request of client {client} {}{news}", purpose(request))
        }
        Action::Hear { client, answer: false } => format!("client {client} receives a refusal"),
        Action::Hear { client, .. } => match after.clients.get(usize::from(client))? {
            Client::Idle { has_lock: true } => {
                format!("client {client} learns that it has the lock")
            }
            _ => format!("client {client} learns that its unlock has succeeded"),
        },
    })
}
