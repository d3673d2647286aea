//! The report on a channel, in the terms of its methods.

use std::fmt;

use super::model::{Call, FIRST_RECEIVER, Model, Reply, State, THREADS};
use crate::testing::threads::ending::Ending;
use crate::testing::threads::history::Failure;
use crate::testing::threads::paths::Made;
use crate::testing::threads::ready::explains;
use crate::testing::threads::terms::{Terms, listed};

type Failed<'a> = Ending<'a, State, Call, Reply>;

const RECEIVED: &str = "its value is received";
const DELIVERED: &str = "a send has delivered its value, although its future was dropped";

impl fmt::Debug for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Send(value) => write!(f, "send({value})"),
            Self::TrySend(value) => write!(f, "try_send({value})"),
            Self::Recv => write!(f, "recv()"),
            Self::TryRecv => write!(f, "try_recv()"),
            Self::Close => write!(f, "close()"),
            Self::HangUp => write!(f, "drop(end)"),
        }
    }
}

impl Terms<State, Call, Reply> for Model {
    fn start(&self, initial: &State, actor: &str) -> String {
        let owners = |threads: std::ops::Range<usize>| {
            let threads = Vec::from_iter(threads.filter(|thread| initial.has_end[*thread]));
            format!("{actor}{} {}", if threads.len() > 1 { "s" } else { "" }, listed(threads))
        };
        format!(
            "the channel is created with capacity {}, for {} to send and {} to receive",
            initial.capacity,
            owners(0..FIRST_RECEIVER),
            owners(FIRST_RECEIVER..THREADS)
        )
    }

    fn call(&self, thread: usize, call: &Call) -> String {
        match call {
            Call::HangUp if thread < FIRST_RECEIVER => "drops its sender".to_owned(),
            Call::HangUp => "drops its receiver".to_owned(),
            _ => format!("calls {call:?}"),
        }
    }

    fn reply(&self, reply: &Reply) -> Option<String> {
        match reply {
            Reply::Sent => Some("succeeds".to_owned()),
            Reply::Received(value) => Some(format!("receives {value}")),
            Reply::Refused => Some("fails".to_owned()),
            Reply::Done => None,
        }
    }

    fn ending(&self, initial: &State, failed: &Failed<'_>) -> Vec<String> {
        let Some(call) = failed.failure.call() else { return failed.lines() };
        let passes = |model: Self| explains(&model, Self::label, initial, failed.history);
        let without = |setting| format!("this run would pass without {setting}");

        let unordered = Self { is_first_come: false, ..self.clone() };
        if passes(unordered.clone()) {
            return vec![without("`first_come`"), failed.out_of_order(call)];
        }
        // The capacity comes first, because a dropped send could also explain why room is missing.
        if passes(Self { has_exact_capacity: false, ..unordered }) {
            let also = if self.is_first_come { " and `first_come`" } else { "" };
            return vec![without("`exact_capacity`") + also, wrong_capacity(initial, failed, call)];
        }
        if passes(Self { has_cancel_safe_send: false, ..self.clone() }) {
            return vec![without("`cancel_safe_send`"), DELIVERED.to_owned()];
        }

        let keeps_its_end = |made: &&Made<'_, Call, Reply>| *made.call != Call::HangUp;
        let with_all_ends = failed.history.iter().filter(keeps_its_end).map(|it| Made { ..*it });
        let hint = if passes(Self { may_lose_values: true, ..self.clone() }) {
            Some("if a dropped receive loses a value by design, call `may_lose_values`")
        } else if explains(self, Self::label, initial, &Vec::from_iter(with_all_ends)) {
            Some("if the channel ignores the drop of its ends by design, call `keep_ends`")
        } else {
            None
        };
        hint.map(str::to_owned).into_iter().chain([broken_promise(failed, call)]).collect()
    }
}

fn wrong_capacity(initial: &State, failed: &Failed<'_>, call: usize) -> String {
    let name = failed.named(call);
    match (failed.failure, failed.history[call].reply()) {
        (Failure::Blocked { .. }, _) => {
            format!("{name} waits for ever, although the channel has room for its value")
        }
        (_, Some(Reply::Refused)) => {
            format!("{name} fails, although the channel has room for its value")
        }
        _ => format!(
            "the channel has accepted more values than its capacity of {}",
            initial.capacity
        ),
    }
}

fn broken_promise(failed: &Failed<'_>, call: usize) -> String {
    let (name, made) = (failed.named(call), &failed.history[call]);
    let allowed = match (failed.failure, made.call) {
        (Failure::Blocked { state, .. }, _) => return endless_wait(failed, call, state),
        (Failure::Reply { allowed, .. }, _) => allowed,
        (_, Call::Recv) => {
            return format!("{name} has taken a value, which is lost with its future");
        }
        _ => return DELIVERED.to_owned(),
    };
    let oldest = allowed.iter().find_map(|(reply, _)| match reply {
        Reply::Received(value) => Some(value),
        _ => None,
    });
    let (deed, reason) = match (made.reply(), oldest) {
        (Some(Reply::Received(value)), None) => {
            return format!("{name} receives {value} more often than it was sent");
        }
        (Some(Reply::Received(value)), Some(oldest)) => (
            format!("receives {value}"),
            format!("{oldest} is the oldest value that nobody has received"),
        ),
        (Some(Reply::Sent), _) => {
            ("succeeds".to_owned(), refusal(allowed.first().map(|(_, state)| state)).to_owned())
        }
        (_, Some(oldest)) => ("fails".to_owned(), unreceived(*oldest)),
        _ if is_delivered(failed, call) => ("fails".to_owned(), RECEIVED.to_owned()),
        _ => ("fails".to_owned(), "the channel is open".to_owned()),
    };
    format!("{name} {deed}, although {reason}")
}

fn unreceived(value: u8) -> String {
    format!("{value} was sent and nobody has received it")
}

/// Returns whether the value of a failed send is received more often than other calls send it.
fn is_delivered(failed: &Failed<'_>, call: usize) -> bool {
    let (Call::Send(value) | Call::TrySend(value)) = *failed.history[call].call else {
        return false;
    };
    let sends = |made: &&Made<'_, Call, Reply>| {
        [Call::Send(value), Call::TrySend(value)].contains(made.call)
            && made.reply() != Some(&Reply::Refused)
    };
    let receipts = failed.history.iter().filter(|it| it.reply() == Some(&Reply::Received(value)));
    receipts.count() > failed.history.iter().filter(sends).count()
}

/// Returns the reason why the channel takes no value in `state`.
fn refusal(state: Option<&State>) -> &'static str {
    if state.is_some_and(|it| it.is_closed) {
        "the channel is closed"
    } else {
        "every receiver is dropped"
    }
}

/// Explains why `call` should have returned in `state`.
fn endless_wait(failed: &Failed<'_>, call: usize, state: &State) -> String {
    let (name, history) = (failed.named(call), failed.history);
    let waiting = |is_it: fn(&Call) -> bool| {
        history.iter().position(|made| made.end.is_none() && is_it(made.call))
    };
    let (send, recv) = (waiting(|it| matches!(it, Call::Send(_))), waiting(|it| *it == Call::Recv));
    let reason = match (history[call].call, state.queue.front(), send.zip(recv)) {
        (Call::Recv, Some((value, None)), _) => unreceived(*value),
        (Call::Send(_), ..) if state.refuses_values() => refusal(Some(state)).to_owned(),
        (Call::Recv, ..) if state.is_drained() && state.is_closed => {
            refusal(Some(state)).to_owned()
        }
        (Call::Recv, ..) if state.is_drained() => "every sender is dropped".to_owned(),
        (Call::Send(_) | Call::Recv, _, Some((send, recv))) => {
            let (send, recv) = (failed.named(send), failed.named(recv));
            return format!(
                "{send} and {recv} both wait for ever, although each could serve the other"
            );
        }
        (Call::Send(_), ..) => RECEIVED.to_owned(),
        _ => return format!("{name} never returns, although it must not wait"),
    };
    format!("{name} waits for ever, although {reason}")
}
