//! The states and steps of the model of `select`, in plain words.

use bisim_models::channel::select::{Action, Case, Cases, Outcome, Patience, Pc, Side, State};

use crate::report::Trace;
use crate::shared::sentences::{self, each, fault_first, listed, named, news, timeout};
use crate::shared::words::Words;

/// The calls and steps of the code whose own names say too little.
pub(super) const CODE: Words = Words { values: &[("Begin Select", "calls Select")], ..Words::NONE };

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let capacities = each("channel", &state.channels, |channel| {
        let door = if channel.closed { "closed" } else { "open" };
        format!("is {door}, with capacity {}", channel.capacity)
    });
    let threads = each("thread", (0..).take(state.threads.len()), |id| doing(state, id));
    let abandoned = all_cases(state).find(|&handle| {
        let is_held = state.threads.iter().any(|it| it.handles.contains(handle));
        !is_held && !state.channel(handle.channel).closed
    });
    let fault = abandoned.map(|it| format!("no {} is left, but the channel is open", handle(it)));
    fault_first(fault, format!("{capacities}; {}; {threads}", buffers(state)))
}

fn all_cases(state: &State) -> impl Iterator<Item = Case> {
    Cases::all(state.channels.len() as u8).iter()
}

fn buffers(state: &State) -> String {
    each("channel", &state.channels, |it| format!("holds {}", named("value", &it.buffer)))
}

fn operation(case: Case) -> String {
    let name = if case.side == Side::Send { "send on" } else { "receive from" };
    format!("a {name} channel {}", case.channel)
}

fn handle(case: Case) -> String {
    let name = if case.side == Side::Send { "sender" } else { "receiver" };
    format!("{name} of channel {}", case.channel)
}

fn doing(state: &State, id: u8) -> String {
    let text = match state.thread(id).pc {
        Pc::Selecting(_) => return "selects".to_owned(),
        Pc::Abandoning(Case { channel, .. }) => format!("will close channel {channel}"),
        Pc::Closing { channel, .. } => format!("finishes its close of channel {channel}"),
        Pc::Done(Outcome::Sent { channel }) => {
            format!(
                "has sent value {} on channel {channel}",
                State::value(id, state.thread(id).calls)
            )
        }
        Pc::Done(Outcome::Received { channel, value }) => {
            format!("has received value {value} from channel {channel}")
        }
        Pc::Done(Outcome::Rejected { channel } | Outcome::Drained { channel }) => {
            format!("has found channel {channel} closed")
        }
        Pc::Done(Outcome::Nothing) => "reports that no case has run".to_owned(),
        Pc::Done(_) => "is about to return".to_owned(),
        _ => "is idle".to_owned(),
    };
    match all_cases(state).find(|&case| state.queue(case).contains(&id)) {
        Some(case) => format!("{text}, but is still queued for {}", operation(case)),
        None => text,
    }
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let thread = action.thread();
    let mut text = format!("thread {thread} {}", event(before, action, after)?);
    for (id, (old, new)) in (0..).zip(before.threads.iter().zip(&after.threads)) {
        if id != thread && old.pc != new.pc {
            text += &format!("; thread {id} {}", doing(after, id));
            if !matches!(old.pc, Pc::Selecting(_)) {
                text += ", although its select had already ended";
            }
        }
    }
    Some(text + &news(&buffers(before), &buffers(after)))
}

fn event(before: &State, action: Action, after: &State) -> Option<String> {
    let id = action.thread();
    let (old, new) = (before.threads.get(usize::from(id))?.pc, after.thread(id).pc);
    Some(match action {
        Action::Begin { cases, patience, .. } => {
            let mut cases: Vec<_> = cases.iter().map(operation).collect();
            cases.extend((patience == Patience::Never).then(|| "a default branch".to_owned()));
            let cases = if cases.is_empty() { "no case".to_owned() } else { listed(&cases) };
            format!("begins a select{} over {cases}", timeout(patience == Patience::Timed))
        }
        Action::Take { .. } => format!("runs a ready case, and {}", doing(after, id)),
        Action::Pass { case, .. } => format!("finds that {} is not ready", operation(case)),
        Action::Join { case, .. } => format!("joins the wait queue for {}", operation(case)),
        Action::Withdraw { .. } => "stops waiting for its cases".to_owned(),
        Action::GiveUp { .. } => match old {
            Pc::Selecting(call) if call.patience == Patience::Never => {
                "takes the default branch".to_owned()
            }
            Pc::Selecting(_) => "times out".to_owned(),
            _ => format!("gives up its select although it {}", doing(before, id)),
        },
        Action::Close { channel, .. } => format!("closes channel {channel}"),
        Action::TurnAway { .. } => "wakes a waiter of the closed channel".to_owned(),
        Action::Drop { handle: it, .. } => {
            format!("drops its {}, and {}", handle(it), doing(after, id))
        }
        Action::Discard { .. } => "empties the channel that has no receiver left".to_owned(),
        Action::Upgrade { channel, .. } => {
            let verb = if new == Pc::Done(Outcome::Upgraded(true)) {
                "upgrades"
            } else {
                "fails to upgrade"
            };
            format!("{verb} a weak sender of channel {channel}")
        }
        Action::Return { .. } => "returns from its call".to_owned(),
        _ => return None,
    })
}
