//! The states and steps of Peterson's algorithm, in plain words.

use bisim_models::classics::peterson::{Action, Pc, State};

use crate::report::Trace;
use crate::shared::sentences::{self, each};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let processes = each("process", state.pc.iter().zip(state.c), |(pc, is_up)| {
        let place = match pc {
            Pc::A0 => "is idle",
            Pc::A1 | Pc::A2 => "wants to enter",
            Pc::A3 => "waits to enter",
            Pc::Cs => "is in the critical section",
            Pc::A4 => "is leaving",
        };
        format!("{place} with its flag {}", if is_up { "up" } else { "down" })
    });
    format!("{processes}; process {} has the turn", state.turn)
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    use Action::{A0, A1, A2, A3, A4, Cs};
    let (A0(process) | A1(process) | A2(process) | A3(process) | Cs(process) | A4(process)) =
        action;
    let own = usize::from(process);
    let (was_up, is_up) = (*before.c.get(own)?, after.c[own]);
    let event = match action {
        A0(_) => "wants to enter",
        A1(_) | A2(_) if is_up && !was_up => "raises its flag",
        A1(_) | A2(_) if after.turn == process => "gives the turn to itself",
        A1(_) | A2(_) => "gives the turn away",
        A3(_) if before.c[1 - own] => "has the turn, and enters the critical section",
        A3(_) => "sees that the other flag is down, and enters the critical section",
        Cs(_) => "leaves the critical section",
        A4(_) if is_up => "finishes with its flag still up",
        A4(_) => "lowers its flag",
    };
    Some(format!("process {process} {event}"))
}
