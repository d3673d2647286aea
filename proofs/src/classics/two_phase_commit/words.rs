//! The states and steps of two-phase commit, in plain words.

use bisim_models::classics::two_phase_commit::{Action, RmState, State, TmState};

use crate::report::Trace;
use crate::shared::sentences::{self, each, named};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    let managers = each("resource manager", state.rm_state.iter(), |manager| match manager {
        RmState::Working => "is working",
        RmState::Prepared => "has prepared",
        RmState::Committed => "has committed",
        RmState::Aborted => "has aborted",
    });
    let decision = match state.tm_state {
        TmState::Init => "has not decided",
        TmState::Committed => "has committed",
        TmState::Aborted => "has aborted",
    };
    format!("{managers}; the transaction manager {decision}")
}

fn sentence(before: &State, action: Action, _: &State) -> Option<String> {
    const TM: &str = "the transaction manager";
    Some(match action {
        Action::TMRcvPrepared(rm) => format!("{TM} learns that resource manager {rm} has prepared"),
        Action::TMCommit => {
            format!(
                "{TM} commits, having heard from {}",
                named("resource manager", before.tm_prepared.iter())
            )
        }
        Action::TMAbort => format!("{TM} aborts"),
        Action::RMPrepare(rm) => format!("resource manager {rm} prepares"),
        Action::RMChooseToAbort(rm) => format!("resource manager {rm} aborts on its own"),
        Action::RMRcvCommitMsg(rm) => {
            format!("resource manager {rm} learns the decision, and commits")
        }
        Action::RMRcvAbortMsg(rm) => {
            format!("resource manager {rm} learns the decision, and aborts")
        }
    })
}
