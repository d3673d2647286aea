//! The states and steps of the channel with futures, in plain words.

use bisim_models::channel::channel::{Outcome, Pc};
use bisim_models::channel::channel_futures::{Action, Kind, Stage, State};
use bisim_models::common::Params;

use crate::channel::phrases::buffer;
use crate::report::Trace;
use crate::shared::sentences::{self, each, last_step, news, timeout};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

pub(super) fn fault(_: &Params, trace: &Trace) -> Option<String> {
    let (before, after) = last_step::<State>(trace)?;
    if !trace.cycle.is_empty() {
        let starved = after.threads().find(|id| after.future(*id).is_some())?;
        return Some(format!(
            "the future of thread {starved} loses each value or place to another call"
        ));
    }
    let has_sent = after.result == Some(Outcome::Sent);
    if after.result == Some(Outcome::Empty) && before.channel.buffer == after.channel.buffer {
        let lost =
            before.threads().find_map(|id| before.lent(id).filter(|_| after.lent(id).is_none()));
        let ignored = after.channel.buffer.first().filter(|_| before.futures == after.futures);
        if let Some(value) = lost {
            return Some(format!("value {value} was sent, but no receiver can get it"));
        } else if let Some(value) = ignored {
            return Some(format!("a try has failed although the buffer holds value {value}"));
        }
    }
    let is_unpolled = |id: &u8| {
        before.future(*id).is_some_and(|it| it.stage == Stage::Notified)
            && before.future(*id) == after.future(*id)
    };
    if let (Some(Outcome::Received(_)), 1..) = (after.result, before.overtakes(Pc::Receiving)) {
        let id = after.threads().find(is_unpolled)?;
        return Some(format!("thread {id} is overtaken again by a thread that never waits"));
    }
    let lent = after.threads().find_map(|id| after.lent(id));
    after.threads().find_map(|id| {
        let is_behind = after.channel.receivers.get(1) == Some(&id);
        let wrong = match after.pc(id) {
            Pc::Sending if after.is_forgotten(id) => "waits although the buffer has room for it",
            Pc::Receiving if after.is_forgotten(id) => "waits although there is a value for it",
            Pc::Ended => &format!("sees the close although value {} may come back", lent?),
            Pc::Sending if after.is_lock && has_sent => "waits for the lock that a later call took",
            Pc::Receiving if is_behind && before.channel.receivers.first() == Some(&id) => {
                "has waited longest, but is now behind a later call"
            }
            _ => return None,
        };
        Some(format!("thread {id} {wrong}"))
    })
}

fn describe(state: &State) -> String {
    let channel = match state.capacity {
        _ if state.is_lock => "the channel of a lock".to_owned(),
        0 => "the rendezvous".to_owned(),
        capacity => format!("the channel of capacity {capacity}"),
    };
    let door = if state.channel.closed { "closed" } else { "open" };
    let threads = each("thread", state.threads(), |id| doing(state, id));
    format!("{channel} is {door}; {}; {threads}", buffer(&state.channel.buffer))
}

fn doing(state: &State, id: u8) -> String {
    let future = state.future(id);
    let what = if state.pc(id) == Pc::Sending { "place" } else { "value" };
    match (state.pc(id), future.map(|it| (it.stage, it.has_lost))) {
        (Pc::Idle, _) => "is idle".to_owned(),
        (_, Some((Stage::Notified, true))) => format!("is notified of a {what} that is reserved"),
        (_, Some((Stage::Notified, false))) => format!("is notified of a {what}"),
        (_, Some((Stage::Rejoining, _))) => "tries its other cases".to_owned(),
        (Pc::Sending, _) => format!("waits to send value {}", state.channel.value_of(id)),
        (Pc::Receiving, _) => "waits to receive".to_owned(),
        (Pc::Sent, _) => "has completed its send".to_owned(),
        (Pc::Received(value), Some(_)) => format!("holds value {value} in its future"),
        (Pc::Received(value), None) => format!("has received value {value}"),
        (Pc::GivenBack | Pc::Ended, _) => "is woken by the close".to_owned(),
    }
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let thread = action.thread();
    after.futures.get(usize::from(thread))?;
    let mut text = format!("thread {thread} {}", event(before, action, after));
    for id in after.threads().filter(|id| *id != thread) {
        if doing(before, id) != doing(after, id) {
            text += &format!("; thread {id} {}", doing(after, id));
        }
    }
    Some(text + &news(&buffer(&before.channel.buffer), &buffer(&after.channel.buffer)))
}

fn event(before: &State, action: Action, after: &State) -> String {
    let thread = action.thread();
    let result = match after.result {
        Some(Outcome::Sent) => format!("sends value {}", before.channel.value_of(thread)),
        Some(Outcome::Received(value)) => format!("receives value {value}"),
        Some(Outcome::Full) => "tries to send, and finds no room".to_owned(),
        Some(Outcome::Empty) => "tries to receive, and finds no value".to_owned(),
        Some(Outcome::Rejected) => "cannot send, because the channel is closed".to_owned(),
        Some(Outcome::Drained) => "finds the channel closed and empty".to_owned(),
        Some(Outcome::Closed) => "closes the channel".to_owned(),
        None => doing(after, thread),
    };
    let is_ahead = after.channel.receivers.iter().rev().skip(1).any(|id| *id == thread);
    let reserves = after.future(thread).is_some_and(|future| future.has_lost);
    match action {
        Action::Send { kind, .. } | Action::Receive { kind, .. } => match kind {
            _ if after.result.is_some() => result,
            _ if is_ahead => {
                format!("{result}{}, ahead of an earlier call", timeout(kind == Kind::Timed))
            }
            Kind::Future => format!("{result} in a future"),
            Kind::Select => format!("{result} in the future of a select"),
            _ => format!("{result}{}", timeout(kind == Kind::Timed)),
        },
        Action::Poll { .. } if after.result.is_some() => format!("polls its future, and {result}"),
        Action::Poll { .. } => {
            let next = if reserves { "reserves" } else { "does not reserve" };
            format!("polls its future too late, and {result}; its next notification {next}")
        }
        Action::Drop { .. } => "drops its future".to_owned(),
        Action::Close { .. } => result,
        Action::Expire { .. } => "times out".to_owned(),
        Action::Return { .. } => match after.result {
            Some(Outcome::Sent) => "returns from its send".to_owned(),
            Some(Outcome::Received(value)) => format!("returns with value {value}"),
            _ => "returns with the error that the channel is closed".to_owned(),
        },
    }
}
