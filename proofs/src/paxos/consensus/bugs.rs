//! The seeded bug of consensus.

use bisim_models::paxos::consensus::{Action, Consensus, State};

use crate::checker::Mutation;
use crate::evidence::{Bug, explored, known};

pub(super) fn bugs() -> Vec<Bug> {
    vec![chooses_again()]
}

fn chooses_again() -> Bug {
    let model = Mutation::new(|_: &Consensus, state, &Action::Choose { val }| {
        Some(Ok(State { chosen: state.chosen.with(val.into()) }))
    });
    known("paxos/chooses-again", "own")
        .title("a second value is chosen after one has already been chosen")
        .source("Consensus.tla, the guard of Next")
        .killed_by([explored(model, "at most one value is chosen")])
}
