//! The states and steps of the voting algorithm, in plain words.

use bisim_models::paxos::voting::{Action, State};

use crate::report::Trace;
use crate::shared::sentences::{self, each, listed};

pub(super) fn reword(trace: &Trace) -> Option<Trace> {
    sentences::reword_with_names(trace, describe, sentence)
}

fn describe(state: &State) -> String {
    each("acceptor", &state.acceptors, |acceptor| {
        let votes =
            acceptor.votes.iter().map(|it| format!("value {} in ballot {}", it.val, it.bal));
        match (acceptor.max_bal, &Vec::from_iter(votes)[..]) {
            (None, []) => "has promised nothing".to_owned(),
            (Some(ballot), []) => format!("has promised ballot {ballot}"),
            (_, votes) => format!("has voted for {}", listed(votes)),
        }
    })
}

fn sentence(_: &State, action: Action, _: &State) -> Option<String> {
    Some(match action {
        Action::IncreaseMaxBal { acc, bal } => {
            format!("acceptor {acc} promises not to vote below ballot {bal}")
        }
        Action::VoteFor { acc, bal, val } => {
            format!("acceptor {acc} votes for value {val} in ballot {bal}")
        }
    })
}
