//! The model `multi-paxos` with snapshots, and the transitions that they add.
//!
//! A snapshot replaces an acceptor's votes in a prefix of chosen slots, and is no vote itself. The
//! acceptor's `maxBal` rises to the ballots that chose them. A promise reports the prefix, and
//! counts for no quorum in these slots. A leader may repeat a value that was chosen earlier.

use bisim_models::common::{Disabled, SortedSet, Spec as _};
use bisim_models::paxos::multi_paxos::{Action, Message, MultiPaxos, Slot, State};
use bisim_models::paxos::{Acceptor, Ballot, ValueId};
use bisim_prover::Shadow;

use crate::shared::consensus::snapshots::{Extended, Snapshots};
use crate::shared::ties::{Checked, Quorums, Tie as _, elements};

impl Snapshots for MultiPaxos {
    /// The acceptor and the ballot of each promise, with the length of the snapshot it reports.
    type Reports = SortedSet<(Acceptor, Ballot, Slot)>;

    fn extent(&self) -> (u8, u8) {
        (self.constants.acceptors, self.slots)
    }

    fn take(&self, state: &Extended<Self>, action: &Action) -> Result<Extended<Self>, Disabled> {
        let mut next = state.with(match *action {
            Action::Phase2a { bal, slot, val } => {
                if !repeats(self, &state.base, (bal, slot, val)) {
                    self.step(&promises_for(state, slot), action)?;
                }
                let mut next = state.base.clone();
                next.msgs.insert(Message::TwoA { bal, slot, val });
                next
            }
            Action::Forget { slot, .. } => {
                let acceptors = self.step(&promises_for(state, slot), action)?.acceptors;
                State { acceptors, msgs: state.base.msgs.clone() }
            }
            _ => self.step(&state.base, action)?,
        });
        if let Action::Phase1b { acc, bal } = *action {
            next.reports.insert((acc, bal, state.snapshots[usize::from(acc)]));
        }
        Ok(next)
    }

    fn install(&self, state: &Extended<Self>, acc: u8, length: u8) -> Result<State, Disabled> {
        let mut next = state.base.clone();
        for slot in state.snapshots[usize::from(acc)]..length {
            let (bal, _) = chosen(self, &next, slot).ok_or(Disabled("a slot is not chosen"))?;
            let voter = &mut next.acceptors[usize::from(acc)];
            voter.votes[usize::from(slot)] = None;
            voter.max_bal = voter.max_bal.max(Some(bal));
        }
        Ok(next)
    }

    fn label_take(
        &self,
        state: &Extended<Self>,
        action: &Action,
        next: &State,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        match *action {
            Action::Phase2a { bal, slot, val }
                if self.step(&promises_for(state, slot), action).is_err() =>
            {
                let (earlier, _) = learn(self, &state.base, slot, shadow)?;
                shadow.fire("phase_2a_chosen", elements![bal, slot, val, earlier])
            }
            Action::Phase2a { slot, .. } | Action::Forget { slot, .. } => {
                self.label(&promises_for(state, slot), action, next, shadow)
            }
            _ => self.label(&state.base, action, next, shadow),
        }
    }

    fn label_install(
        &self,
        state: &Extended<Self>,
        acc: u8,
        length: u8,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        (state.snapshots[usize::from(acc)]..length).try_for_each(|slot| {
            let (bal, val) = learn(self, &state.base, slot, shadow)?;
            shadow.fire("install", elements![acc, bal, slot, val])
        })
    }

    fn compare_snapshots(state: &Extended<Self>, shadow: &Shadow<'_>) -> Checked {
        shadow.agrees("in_snapshot", |[n, slot]| slot < state.snapshots[n].into())?;
        state.reports.iter().try_for_each(|&(acc, bal, length)| {
            (0..length).try_for_each(|slot| shadow.has("one_b_snapshot", elements![acc, bal, slot]))
        })
    }
}

/// Returns the model's state without the promises whose snapshots include `slot`.
fn promises_for(state: &Extended<MultiPaxos>, slot: Slot) -> State {
    let counts = |message: &&Message| match **message {
        Message::OneB { acc, bal, .. } => {
            !state.reports.iter().any(|&(a, b, length)| (a, b) == (acc, bal) && slot < length)
        }
        _ => true,
    };
    let msgs = state.base.msgs.iter().filter(counts).cloned().collect();
    State { acceptors: state.base.acceptors.clone(), msgs }
}

/// Returns the first ballot in which a quorum has voted in a slot, with the value.
fn chosen(model: &MultiPaxos, state: &State, of: Slot) -> Option<(Ballot, ValueId)> {
    let votes = state.msgs.iter().filter_map(|message| match *message {
        Message::TwoB { bal, slot, val, .. } if slot == of => Some((bal, val)),
        _ => None,
    });
    let mut votes: Vec<_> = votes.collect();
    votes.sort_unstable();
    votes.chunk_by(PartialEq::eq).find(|same| same.len() >= model.quorums[1]).map(|same| same[0])
}

/// Returns whether a proposal is new, and an earlier ballot has chosen its value.
fn repeats(model: &MultiPaxos, state: &State, (bal, slot, val): (Ballot, Slot, ValueId)) -> bool {
    chosen(model, state, slot).is_some_and(|(earlier, value)| earlier < bal && value == val)
        && !state.msgs.contains(&Message::TwoA { bal, slot, val })
}

/// Fires `learn` for a chosen slot. Returns the ballot and the value.
fn learn(
    model: &MultiPaxos,
    state: &State,
    slot: Slot,
    shadow: &mut Shadow<'_>,
) -> Result<(Ballot, ValueId), String> {
    let (bal, val) = chosen(model, state, slot).ok_or("the slot is not chosen")?;
    let voted = |n| state.msgs.contains(&Message::TwoB { acc: n as u8, bal, slot, val });
    let quorum = Quorums::new(state.acceptors.len(), model.quorums[1]).of(&voted)?;
    shadow.fire("learn", elements![bal, slot, val, quorum]).map(|()| (bal, val))
}
