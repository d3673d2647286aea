//! The states and steps of the model of remote procedure calls, in plain words.

use bisim_models::rpc::rpc::{Action, CallId, Epoch, Message, Semantics, State};

use crate::report::{Trace, counted};
use crate::shared::sentences::{self, each, fault_first, listed, named, news};
use crate::shared::words::{Code, Words};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let promise = match state.semantics {
        Semantics::AtLeastOnce => "at least once",
        Semantics::AtMostOnce => "at most once",
        Semantics::ExactlyOnce => "exactly once",
    };
    let clients = each("client", &state.clients, |client| {
        format!("waits for {}", named("call", client.waiting.iter().map(|it| it.number)))
    });
    let server =
        format!("the server is in epoch {}, and promises to execute a call {promise}", state.epoch);
    fault_first(fault(state), format!("{server}; {}; {clients}", table(state)))
}

fn fault(state: &State) -> Option<String> {
    let executed = executed(state);
    if let Some(pair) = executed.windows(2).find(|pair| pair[0] == pair[1]) {
        return Some(format!("{} has been executed more than once", call(pair[0])));
    }
    let (answers, effects) =
        (counted(executed.len(), "answer"), counted(state.effects.into(), "effect"));
    (executed.len() > state.effects.into())
        .then(|| format!("the server has sent {answers}, but has stored {effects}"))
}

/// Returns the call of each answer that the server has sent, sorted.
fn executed(state: &State) -> Vec<CallId> {
    let calls = state.msgs.iter().filter_map(|message| match message {
        Message::Answer { id, .. } => Some(*id),
        _ => None,
    });
    calls.collect()
}

fn call(CallId { client, epoch, number }: CallId) -> String {
    match epoch {
        1 => format!("call {number} of client {client}"),
        _ => format!("call {number} of client {client} (epoch {epoch})"),
    }
}

fn table(state: &State) -> String {
    match &state.completed.iter().copied().map(call).collect::<Vec<_>>()[..] {
        [] => "the server's table is empty".to_owned(),
        [only] => format!("the server's table records only {only}"),
        calls => format!("the server's table records {}", listed(calls)),
    }
}

/// Says for which epoch of the server a request is meant, under the semantics that checks it.
fn meant_for(state: &State, bound: Epoch) -> String {
    match (state.semantics, bound) {
        (Semantics::AtMostOnce, 0) => " (it names no epoch of the server yet)".to_owned(),
        (Semantics::AtMostOnce, _) => format!(", which is meant for epoch {bound} of the server"),
        _ => String::new(),
    }
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let caller = |client| after.clients.get(usize::from(client));
    let event = match action {
        Action::Call(client) => {
            let sent = caller(client)?.waiting.last()?;
            let reuse =
                if before.msgs == after.msgs { " with the id of an earlier call" } else { "" };
            format!(
                "client {client} sends call {}{reuse}{}",
                sent.number,
                meant_for(after, sent.bound)
            )
        }
        Action::Execute { id, .. } if before.effects == after.effects => {
            format!("the server answers {} without storing its effect", call(id))
        }
        Action::Execute { id, .. } => {
            let copy = if executed(before).contains(&id) { "a duplicate of " } else { "" };
            let is_in_order =
                after.completed.contains(&id) || after.semantics == Semantics::AtLeastOnce;
            let record = if is_in_order { "" } else { " without recording it" };
            format!("the server executes {copy}{}{record}, and answers", call(id))
        }
        Action::Return { id, .. } => {
            let (old, new) = (before.clients.get(usize::from(id.client))?, caller(id.client)?);
            let ended = old.waiting.iter().find(|it| !new.waiting.contains(it))?.number;
            let age = if id.epoch < new.epoch { " from before its restart" } else { "" };
            format!(
                "client {} receives the answer to its call {}{age}, and returns it from \
                 call {ended}",
                id.client, id.number
            )
        }
        Action::Refuse { id, bound } => {
            format!("the server refuses {}{}", call(id), meant_for(after, bound))
        }
        Action::Bind { id: CallId { client, number, .. }, .. } => {
            format!(
                "client {client} receives the refusal, and resends call {number}{}",
                meant_for(after, caller(client)?.bound)
            )
        }
        Action::GiveUp { id, .. } => format!("client {} gives up call {}", id.client, id.number),
        Action::CrashClient(id) => {
            format!("client {id} crashes, and restarts in epoch {}", caller(id)?.epoch)
        }
        Action::CrashServer => format!("the server crashes, and restarts in epoch {}", after.epoch),
    };
    Some(event + &news(&table(before), &table(after)))
}

/// The events of the code.
pub(super) const CODE: Words = Words {
    noun: "client",
    values: &[
        ("Call id", "call {id.number} of epoch {id.epoch} (it awaits the calls from {first} on)"),
        ("Call", "{}"),
        ("CallBehindLost", "{}, after a call that never arrives"),
        ("GiveUp", "nothing, and to give up call {number}"),
        ("Answer", "the result {output} of call {id.number}"),
        ("Refusal", "a refusal of call {id.number}, which names epoch {epoch}"),
        ("Returned", "the result {output} of call {id.number}"),
        ("Unknown", "the news that the outcome of call {id.number} is unknown"),
    ],
    fields: &[
        ("Client.epoch", "enters epoch {}"),
        ("Server.state.machine", "executes the call, which makes its state {}"),
    ],
    code: Code { server: Some("the server"), asked: "is asked to call with {}", ..Code::NONE },
    ..Words::NONE
};
