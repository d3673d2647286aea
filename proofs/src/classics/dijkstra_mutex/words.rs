//! The states and steps of Dijkstra's mutual exclusion, in plain words.

use bisim_models::classics::mutual_exclusion::dijkstra::{Action, Pc, State};

use crate::report::Trace;
use crate::shared::sentences::{self, each};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let processes = each("process", &state.pc, |pc| match pc {
        Pc::Li0 | Pc::Ncs => "is idle",
        Pc::Li4b => "claims entry",
        Pc::Cs => "is in the critical section",
        Pc::Li5 | Pc::Li6 => "is leaving",
        _ => "wants to enter",
    });
    format!("{processes}; process {} has the turn", state.k)
}

fn sentence(before: &State, action: Action, after: &State) -> Option<String> {
    let (process, _) = action.parts();
    let event = match (action, after.pc.get(usize::from(process))?) {
        (Action::Li0(_), _) => "wants to enter",
        (Action::Li1(_), Pc::Li4a) => "sees that it has the turn",
        (Action::Li1(_), _) => "sees that it lacks the turn",
        (Action::Li2(_), _) => "does not claim entry",
        (Action::Li3a(_), _) => &format!("reads that process {} has the turn", before.k),
        (Action::Li3b(_), Pc::Li3c) => "sees that the process with the turn does not want to enter",
        (Action::Li3b(_), _) => "sees that the process with the turn wants to enter",
        (Action::Li3c(_), _) => "takes the turn",
        (Action::Li3d(_), _) => "starts again",
        (Action::Li4a(_), Pc::Cs) => "claims entry, and enters the critical section at once",
        (Action::Li4a(_), _) => "claims entry",
        (Action::Li4b(_, None), _) => "enters the critical section",
        (Action::Li4b(_, Some(other)), Pc::Li4b) => &format!("sees no claim of process {other}"),
        (Action::Li4b(_, Some(other)), _) => &format!("sees the claim of process {other}"),
        (Action::Cs(_), _) => "leaves the critical section",
        (Action::Li5(_), _) => "withdraws its claim",
        (Action::Li6(_), _) => "no longer wants to enter",
        (Action::Ncs(_), _) => "ends its other work",
    };
    Some(format!("process {process} {event}"))
}
