//! The steps of the model `paxos` as transitions of its specification.

use bisim_models::paxos::paxos::{Action, Message, Paxos, State};
use bisim_models::paxos::{Acceptor, Ballot, Constants, ValueId};
use bisim_prover::{Shadow, Specification, Universe};

use super::{Faulty, Implementation};
use crate::shared::ties::{Checked, Quorums, Settings, Theorem, Tie, elements, runs};

pub(super) fn theorem() -> Theorem {
    Theorem::new::<Paxos>(
        include_str!("specification.pyv"),
        runs::of_nodes::<Implementation<Faulty>>,
    )
}

/// The sender of a 1b message, and the last vote that it reports.
pub(crate) type Promise = (Acceptor, Option<(Ballot, ValueId)>);

/// Fires phase 2a with the arguments `proposal`, and with the witnesses that the model leaves
/// implicit: the latest report of the value, and a quorum that reports no later vote.
pub(crate) fn propose(
    proposal: &[usize],
    value: ValueId,
    promises: &[Promise],
    quorums: &Quorums,
    shadow: &mut Shadow<'_>,
) -> Checked {
    let reports =
        promises.iter().filter_map(|(acc, vote)| Some((vote.filter(|v| v.1 == value)?, *acc)));
    let latest = reports.max();
    let allows = |(_, vote): &&Promise| *vote <= latest.map(|(vote, _)| vote);
    let quorum = quorums.of(&|n| promises.iter().filter(allows).any(|p| p.0 == n as u8))?;
    match latest {
        None => shadow.fire("phase_2a_free", &[proposal, &[quorum]].concat()),
        Some(((bal, _), acc)) => {
            shadow.fire("phase_2a_bound", &[proposal, elements![quorum, acc, bal]].concat())
        }
    }
}

impl Tie for Paxos {
    const WALKED: &'static [Settings] = &[&[("acceptors", 5), ("values", 3), ("max_ballot", 5)]];

    fn start<'a>(&self, spec: &'a Specification, state: &State) -> Result<Shadow<'a>, String> {
        let quorums = Quorums::majorities(state.acceptors.len());
        let sizes = [
            ("node", state.acceptors.len()),
            ("ballot", self.constants.ballots().count()),
            ("value", self.constants.values.into()),
            ("quorum", quorums.count()),
        ];
        Universe::new(spec, &sizes)?
            .order("le")?
            .define("member", |[n, q]| quorums.has(n, q))?
            .start()
    }

    fn label(&self, state: &State, action: &Action, _: &State, shadow: &mut Shadow<'_>) -> Checked {
        match *action {
            Action::Phase1a { bal } => shadow.fire("phase_1a", elements![bal]),
            Action::Phase1b { acc, bal } => shadow.fire("phase_1b", elements![acc, bal]),
            Action::Phase2a { bal, val } => {
                let promises: Vec<_> = state.promises(bal).map(|(n, b, v)| (n, b.zip(v))).collect();
                let quorums = Quorums::majorities(state.acceptors.len());
                propose(elements![bal, val], val, &promises, &quorums, shadow)
            }
            Action::Phase2b { acc, bal, val } => shadow.fire("phase_2b", elements![acc, bal, val]),
        }
    }

    fn compare(&self, state: &State, shadow: &Shadow<'_>) -> Checked {
        let State { acceptors, msgs } = state;
        shadow.agrees("reached", |[n, b]| acceptors[n].max_bal >= Some(b as u8))?;
        shadow.agrees("left", |[n, b]| acceptors[n].max_bal > Some(b as u8))?;
        shadow.agrees("voted_up_to", |[n, b]| acceptors[n].max_vbal >= Some(b as u8))?;
        shadow.agrees("last_vote", |[n, b, v]| {
            acceptors[n].max_vbal.zip(acceptors[n].max_val) == Some((b as u8, v as u8))
        })?;
        msgs.iter().try_for_each(|message| match *message {
            Message::OneA { bal } => shadow.has("one_a", elements![bal]),
            Message::OneB { acc, bal, mbal, mval } => {
                shadow.has("one_b", elements![acc, bal])?;
                match mbal.zip(mval) {
                    Some((voted, val)) => shadow.has("one_b_vote", elements![acc, bal, voted, val]),
                    None => shadow.equals("one_b_up_to", elements![acc, bal, 0_u8], 0),
                }
            }
            Message::TwoA { bal, val } => shadow.has("two_a", elements![bal, val]),
            Message::TwoB { acc, bal, val } => shadow.has("two_b", elements![acc, bal, val]),
        })
    }

    /// Makes a random walk prefer low ballots. Starting the highest one would end the walk early.
    fn weight(_: &State, action: &Action) -> u64 {
        match action {
            Action::Phase1a { bal } => 1 + (32 >> bal),
            _ => 60,
        }
    }

    fn start_run<'a>(&self, spec: &'a Specification, run: &[State]) -> Result<Shadow<'a>, String> {
        let ballots =
            run.iter().flat_map(|state| &state.msgs).filter_map(|message| match message {
                Message::OneA { bal } => Some(*bal),
                _ => None,
            });
        let Constants { acceptors, values, .. } = self.constants;
        Self { constants: Constants::new(acceptors, values, ballots.max().unwrap_or(0)) }
            .start(spec, &run[0])
    }
}
