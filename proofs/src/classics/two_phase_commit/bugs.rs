//! The known bugs of two-phase commit.

use bisim_models::classics::two_phase_commit::{
    Action, Messages, RmState, State, TmState, TwoPhaseCommit,
};
use bisim_models::common::Disabled;

use crate::evidence::{Bug, explored, known};

type Mutation = crate::checker::Mutation<TwoPhaseCommit>;

pub(super) fn bugs() -> Vec<Bug> {
    vec![abort_after_prepared(), commit_before_all_prepared()]
}

/// Weakens the guard of `RMChooseToAbort`, so a prepared resource manager can still abort.
fn abort_after_prepared() -> Bug {
    let model = Mutation::new(|_, state, action| {
        let &Action::RMChooseToAbort(r) = action else { return None };
        let r = usize::from(r);
        Some(match state.rm_state.get(r) {
            RmState::Working | RmState::Prepared => {
                Ok(State { rm_state: state.rm_state.with(r, RmState::Aborted), ..*state })
            }
            _ => Err(Disabled("the resource manager has decided")),
        })
    });
    let model = model.offering(|_, state, _, actions| {
        let managers = state.rm_state.iter().enumerate();
        let prepared = managers.filter(|(_, rm)| *rm == RmState::Prepared);
        actions.extend(prepared.map(|(r, _)| Action::RMChooseToAbort(r as u8)));
    });
    known("classics/abort-after-prepared", "own")
        .title("a resource manager aborts on its own after it has prepared")
        .source("Gray & Lamport 2006, §2: a prepared manager may not decide by itself")
        .killed_by([explored(model, "TCConsistent")])
}

/// Enables `TMCommit` when all resource managers but one have prepared.
fn commit_before_all_prepared() -> Bug {
    let model = Mutation::new(|_, state, action| {
        if *action != Action::TMCommit {
            return None;
        }
        let ready = state.tm_prepared.len() + 1 >= state.rm_state.len();
        Some(if state.tm_state == TmState::Init && ready {
            let msgs = Messages { commit: true, ..state.msgs };
            Ok(State { tm_state: TmState::Committed, msgs, ..*state })
        } else {
            Err(Disabled("two or more have not prepared"))
        })
    });
    known("classics/commit-before-all-prepared", "own")
        .title("the transaction manager commits while one resource manager has not prepared")
        .source("Gray & Lamport 2006, §3: Commit needs Prepared from every manager")
        .killed_by([explored(model, "TCConsistent")])
}
