//! The situations in which Multi-Paxos could break.

use crate::common::StateProperty;
use crate::paxos::multi_paxos::{Message, MultiPaxos, Slot, State};
use crate::paxos::{Ballot, ValueId};

pub(super) const RIVALS: &str = "two leaders propose different values for a slot";
pub(super) const OUTVOTED: &str = "an acceptor's vote differs from the decision";
pub(super) const TWICE: &str = "two ballots decide one slot";
pub(super) const FILLED: &str = "a later leader fills a gap";
pub(super) const CHOICE: &str = "promises report different values for a slot";

type Proposal = (Ballot, Slot, ValueId);

pub(super) fn all() -> Vec<StateProperty<MultiPaxos>> {
    let situation = StateProperty::<MultiPaxos>::sometimes;
    vec![
        situation(RIVALS, "Paxos Made Simple 2.2", |_, state| {
            proposals(state)
                .any(|(_, slot, val)| proposals(state).any(|(_, s, v)| s == slot && v != val))
        }),
        situation(OUTVOTED, "Paxos Made Simple 2.2", |model, state| {
            decisions(model, state).any(|(_, slot, val)| {
                let mut votes = state.acceptors.iter().filter_map(|a| a.votes[usize::from(slot)]);
                votes.any(|(_, voted)| voted != val)
            })
        }),
        situation(TWICE, "Paxos Made Simple 2.2, P2", |model, state| {
            let all = || decisions(model, state);
            all().any(|(bal, slot, _)| all().any(|(b, s, _)| s == slot && b > bal))
        }),
        situation(FILLED, "Paxos Made Simple 3", |model, state| {
            let first = |slot| decisions(model, state).find(|&(_, s, _)| s == slot);
            first(0).zip(first(1)).is_some_and(|((gap, ..), (after, ..))| gap > after)
        }),
        situation(CHOICE, "Paxos Made Simple 2.2, P2c", |_, state| {
            reports(state).any(|(bal, slot, val)| {
                reports(state).any(|(b, s, v)| (b, s) == (bal, slot) && v != val)
                    && !proposals(state).any(|(b, s, _)| (b, s) == (bal, slot))
            })
        }),
    ]
}

/// The proposals, in the order of their ballots.
pub(super) fn proposals(state: &State) -> impl Iterator<Item = Proposal> {
    state.msgs.iter().filter_map(|m| match *m {
        Message::TwoA { bal, slot, val } => Some((bal, slot, val)),
        _ => None,
    })
}

/// The proposals for which a quorum has voted.
fn decisions(model: &MultiPaxos, state: &State) -> impl Iterator<Item = Proposal> {
    proposals(state).filter(|&(b, s, _)| {
        let is_vote =
            |m: &&_| matches!(**m, Message::TwoB { bal, slot, .. } if (bal, slot) == (b, s));
        state.msgs.iter().filter(is_vote).count() >= model.quorums[1]
    })
}

/// The values that promises report, each with the promised ballot and its slot.
fn reports(state: &State) -> impl Iterator<Item = Proposal> {
    let promises = state.msgs.iter().filter_map(|m| match m {
        Message::OneB { bal, votes, .. } => Some((*bal, votes)),
        _ => None,
    });
    promises.flat_map(|(bal, votes)| {
        votes.iter().zip(0..).filter_map(move |(vote, slot)| vote.map(|(_, val)| (bal, slot, val)))
    })
}
