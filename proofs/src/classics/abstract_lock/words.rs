//! The states and steps of the abstract lock, in plain words.

use bisim_models::classics::mutual_exclusion::abstract_lock::{Action, Pc, State};

use crate::report::Trace;
use crate::shared::sentences::{self, each};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let processes = each("process", &state.pc, |pc| match pc {
        Pc::L0 => "is idle",
        Pc::L1 => "wants to enter",
        Pc::Cs => "is in the critical section",
        Pc::L2 => "is leaving",
    });
    format!("{processes}; the lock is {}", if state.lock { "free" } else { "taken" })
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let (process, event) = match action {
        Action::L0(process) => (process, "wants to enter"),
        Action::L1(process) if after.pc.get(usize::from(process)) != Some(&Pc::Cs) => {
            (process, "sees that the lock is free, but does not take it yet")
        }
        Action::L1(process) if before.lock => (process, "takes the free lock, and enters"),
        Action::L1(process) => (process, "takes the lock although it is taken, and enters"),
        Action::Cs(process) => (process, "leaves the critical section"),
        Action::L2(process) => (process, "frees the lock"),
    };
    Some(format!("process {process} {event}"))
}
