//! The states and steps of the timing wheel's model, in plain words.

use bisim_models::scheduler::timing_wheel::{Action, State};

use crate::report::Trace;
use crate::shared::sentences::{self, news};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    if state.started > 0 && state.pending.is_empty() {
        return "no timer is pending any more".to_owned();
    }
    let timers = state.pending.iter().map(|&(deadline, id)| match deadline < state.now {
        true => format!("; timer {id} is still pending, although it was due at tick {deadline}"),
        false => format!("; timer {id} is pending for tick {deadline}"),
    });
    clock(state) + &timers.collect::<String>()
}

fn clock(state: &State) -> String {
    format!("the wheel is at tick {}", state.now)
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let event = match action {
        Action::Start(_) => format!(
            "a caller starts timer {} for tick {}",
            before.started,
            after.deadline(before.started)?
        ),
        Action::Stop(id) => format!("a caller stops timer {id}"),
        Action::Miss(id) => format!("a caller tries to stop timer {id}, which has ended"),
        Action::Expire { now, timer } => {
            let flaw = match *before.pending.first()? {
                (_, first) if first != timer => format!(" ahead of timer {first}"),
                (deadline, _) if deadline > now => {
                    format!(", which is not due until tick {deadline}")
                }
                _ => String::new(),
            };
            format!("a poll at tick {now} returns timer {timer}{flaw}")
        }
        Action::Advance(now) => format!("a poll at tick {now} returns no timer"),
    };
    Some(event + &news(&clock(before), &clock(after)))
}
