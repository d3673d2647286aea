//! The steps of the model `multi-paxos` as transitions of its specification.

use bisim_models::paxos::multi_paxos::{Action, Message, MultiPaxos, Slot, State};
use bisim_models::paxos::{Ballot, Constants};
use bisim_prover::{Shadow, Specification, Universe};

use super::FaultyMultiPaxos;
use crate::paxos::paxos::theorem::{Promise, propose};
use crate::shared::consensus::snapshots::{Compacting, WithSnapshots};
use crate::shared::ties::{Checked, Quorums, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<WithSnapshots<MultiPaxos>>(
        include_str!("specification.pyv"),
        runs::of_nodes::<Compacting<FaultyMultiPaxos>>,
    )
    .extending::<MultiPaxos>()
}

fn promises(state: &State, ballot: Ballot, slot: Slot) -> Vec<Promise> {
    let promises = state.msgs.iter().filter_map(|message| match message {
        Message::OneB { acc, bal, votes } if *bal == ballot => {
            Some((*acc, votes[usize::from(slot)]))
        }
        _ => None,
    });
    promises.collect()
}

impl Tie for MultiPaxos {
    const WALKED: &'static [Settings] = &[
        &[("values", 2), ("max_ballot", 5), ("slots", 3), ("forgets", 1)],
        &[
            ("acceptors", 5),
            ("values", 2),
            ("max_ballot", 3),
            ("phase1_quorum", 4),
            ("phase2_quorum", 2),
        ],
    ];
    const CHOICES: usize = 250;

    fn start<'a>(&self, spec: &'a Specification, state: &State) -> Result<Shadow<'a>, String> {
        let [first, second] = self.quorums.map(|size| Quorums::new(state.acceptors.len(), size));
        let sizes = [
            ("node", state.acceptors.len()),
            ("ballot", self.constants.ballots().count()),
            ("slot", self.slots.into()),
            ("value", self.constants.values.into()),
            ("quorum1", first.count()),
            ("quorum2", second.count()),
        ];
        Universe::new(spec, &sizes)?
            .order("le")?
            .define("member1", |[n, q]| first.has(n, q))?
            .define("member2", |[n, q]| second.has(n, q))?
            .start()
    }

    fn label(&self, state: &State, action: &Action, _: &State, shadow: &mut Shadow<'_>) -> Checked {
        let quorums = || Quorums::new(state.acceptors.len(), self.quorums[0]);
        match *action {
            Action::Phase1a { bal } => shadow.fire("phase_1a", elements![bal]),
            Action::Phase1b { acc, bal } => shadow.fire("phase_1b", elements![acc, bal]),
            Action::Phase2a { bal, slot, val } => {
                let promises = promises(state, bal, slot);
                propose(elements![bal, slot, val], val, &promises, &quorums(), shadow)
            }
            Action::Phase2b { acc, bal, slot, val } => {
                shadow.fire("phase_2b", elements![acc, bal, slot, val])
            }
            Action::Forget { acc, slot } => {
                let bal = state.acceptors[usize::from(acc)].max_bal.ok_or("there is no promise")?;
                let promises = promises(state, bal, slot);
                let quorum = quorums().of(&|n| promises.contains(&(n as u8, None)))?;
                shadow.fire("forget", elements![acc, bal, slot, quorum])
            }
        }
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        let State { acceptors, msgs } = state;
        let vote = |n: usize, slot: usize| acceptors[n].votes[slot];
        shadow.agrees("reached", |[n, b]| acceptors[n].max_bal >= Some(b as u8))?;
        shadow.agrees("left", |[n, b]| acceptors[n].max_bal > Some(b as u8))?;
        shadow.agrees("voted_up_to", |[n, s, b]| vote(n, s) >= Some((b as u8, 0)))?;
        shadow.agrees("last_vote", |[n, s, b, v]| vote(n, s) == Some((b as u8, v as u8)))?;
        msgs.iter().try_for_each(|message| match *message {
            Message::OneA { bal } => shadow.has("one_a", elements![bal]),
            Message::OneB { acc, bal, ref votes } => {
                shadow.has("one_b", elements![acc, bal])?;
                (0..self.slots).zip(votes).try_for_each(|(slot, vote)| match *vote {
                    Some((b, val)) => shadow.has("one_b_vote", elements![acc, bal, slot, b, val]),
                    // If only the specification has a vote here, its guards of phase 2a detect it.
                    None => Ok(()),
                })
            }
            Message::TwoA { bal, slot, val } => shadow.has("two_a", elements![bal, slot, val]),
            Message::TwoB { acc, bal, slot, val } => {
                shadow.has("two_b", elements![acc, bal, slot, val])
            }
        })
    }

    /// Votes are rare, so that some stay unknown to the next quorum and can be forgotten.
    fn weight(_: &State, action: &Action) -> u64 {
        match action {
            Action::Phase1a { bal } => 1 + (16 >> bal),
            Action::Phase2b { .. } => 10,
            _ => 60,
        }
    }

    fn start_run<'a>(&self, spec: &'a Specification, run: &[State]) -> Result<Shadow<'a>, String> {
        let (mut max_ballot, mut slots, mut values) = (0, 1, 1);
        for message in run.last().into_iter().flat_map(|state| &state.msgs) {
            match *message {
                Message::OneA { bal } => max_ballot = bal.max(max_ballot),
                Message::TwoA { slot, val, .. } => {
                    (slots, values) = (slots.max(slot + 1), values.max(val + 1))
                }
                Message::OneB { .. } | Message::TwoB { .. } => {}
            }
        }
        let constants = Constants::new(self.constants.acceptors, values, max_ballot);
        Self { constants, slots, ..*self }.start(spec, &run[0])
    }
}
