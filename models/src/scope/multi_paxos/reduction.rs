//! Multi-Paxos's view and symmetry.

use smallvec::SmallVec;

use crate::common::{SmallSet, Symmetry};
use crate::paxos::ValueId;
use crate::paxos::multi_paxos::{Message, MultiPaxos, State, Vote};
use crate::scope::renaming::{least, new_name};

pub(super) fn of(model: &MultiPaxos) -> Symmetry<State> {
    let forgets = model.forgets;
    Symmetry::with_representative(model.constants.acceptors.into(), rename, move |state| {
        let viewed = view(state, forgets);
        let facts = (0..viewed.acceptors.len()).map(|acc| facts(&viewed, acc));
        // The facts sort the acceptors, so two orders differ only in the messages.
        least(facts, |order| rename(&viewed, order), |a, b| a.msgs.cmp(&b.msgs))
    })
}

fn facts(state: &State, acceptor: usize) -> impl Ord {
    let sent = state.msgs.iter().filter(|m| match m {
        Message::OneB { acc, .. } | Message::TwoB { acc, .. } => usize::from(*acc) == acceptor,
        Message::OneA { .. } | Message::TwoA { .. } => false,
    });
    (state.acceptors[acceptor].max_bal, &state.acceptors[acceptor].votes, sent.count())
}

/// The proposals of one slot.
#[derive(Clone, Default)]
struct Proposed {
    ballots: SmallSet,
    /// The values, in the order of their first ballots.
    values: SmallVec<[usize; 4]>,
}

/// The view. Nothing compares the values of two slots, so each slot numbers its values in the order
/// of their first ballots. Once a leader has proposed in a slot, only `Forget` reads what its
/// promises report there.
fn view(state: &State, forgets: bool) -> State {
    let mut slots = vec![Proposed::default(); state.acceptors[0].votes.len()];
    for (bal, slot, val) in super::situations::proposals(state) {
        let Proposed { ballots, values } = &mut slots[usize::from(slot)];
        *ballots = ballots.with(bal.into());
        if !values.contains(&val.into()) {
            values.push(val.into());
        }
    }
    let number = |slot: usize, val: &mut ValueId| *val = new_name(&slots[slot].values, *val);
    let number_all = |votes: &mut [Vote]| {
        for (slot, vote) in votes.iter_mut().enumerate() {
            vote.iter_mut().for_each(|(_, val)| number(slot, val));
        }
    };
    let State { mut acceptors, msgs } = state.clone();
    acceptors.iter_mut().for_each(|voter| number_all(&mut voter.votes));
    let mut msgs = Vec::from(msgs);
    msgs.retain_mut(|m| match m {
        Message::OneA { .. } => true,
        Message::OneB { bal, votes, .. } => {
            let is_read = |slot: &Proposed| forgets || !slot.ballots.contains((*bal).into());
            for (vote, slot) in votes.iter_mut().zip(&slots) {
                *vote = vote.filter(|_| is_read(slot));
            }
            number_all(votes);
            slots.iter().any(is_read)
        }
        Message::TwoA { slot, val, .. } | Message::TwoB { slot, val, .. } => {
            number((*slot).into(), val);
            true
        }
    });
    State { acceptors, msgs: msgs.into() }
}

fn rename(state: &State, order: &[usize]) -> State {
    let mut msgs = Vec::from(state.msgs.clone());
    for m in &mut msgs {
        if let Message::OneB { acc, .. } | Message::TwoB { acc, .. } = m {
            *acc = new_name(order, *acc);
        }
    }
    let acceptors = order.iter().map(|&old| state.acceptors[old].clone());
    State { acceptors: acceptors.collect(), msgs: msgs.into() }
}
