//! The seeded bug of the voting algorithm.

use bisim_models::common::Spec as _;
use bisim_models::paxos::voting::{Action, Voting};

use crate::checker::Mutation;
use crate::evidence::{Bug, explored, known};

pub(super) fn bugs() -> Vec<Bug> {
    vec![vote_below_promise()]
}

/// `VoteFor` without its first guard: the acceptor votes as if it had promised nothing.
fn vote_below_promise() -> Bug {
    let model = Mutation::new(|voting: &Voting, state, action| {
        let &Action::VoteFor { acc, bal, .. } = action else { return None };
        let mut forgetful = state.clone();
        let promised = &mut forgetful.acceptors.get_mut(usize::from(acc))?.max_bal;
        *promised = (*promised).min(Some(bal));
        Some(voting.step(&forgetful, action))
    });
    known("paxos/vote-below-promise", "own")
        .title("an acceptor votes in a ballot below the one that it has promised")
        .source("Voting.tla, the first guard of VoteFor")
        .killed_by([explored(model, "votes are safe")])
        .harming("agreement", &[])
}
