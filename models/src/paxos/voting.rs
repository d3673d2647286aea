//! Voting: how acceptors choose a value, without messages.
//!
//! The model follows `Voting.tla` of tlaplus/Examples, `PaxosHowToWinATuringAward`. Acceptors vote
//! for values in numbered ballots, at most once a ballot, and promise never to vote in smaller
//! ballots. A value is chosen when a quorum has voted for it in one ballot. An acceptor votes only
//! for a *safe* value: no other value has been or can be chosen in a smaller ballot.

mod state;

pub(super) use state::last_was_for;
pub use state::{Action, State, Vote, Voter};

use super::{Acceptor, Ballot, Constants, ValueId, consensus};
use crate::common::{
    Disabled, Parameter, ParameterError, Params, SmallSet, SortedSet, Spec, StateProperty,
};
use crate::spec_model;

/// The model of Paxos without messages, which follows `Voting.tla`. Its name on the command line is
/// `voting`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voting {
    /// Acceptors, values, ballots and quorums.
    pub constants: Constants,
}

spec_model!(Voting, State, Action, all_invariants);

/// The actions.
impl Voting {
    /// `IncreaseMaxBal`: `acc` promises never to vote in a ballot below `bal`.
    fn increase_max_bal(
        &self,
        state: &State,
        acc: Acceptor,
        bal: Ballot,
    ) -> Result<State, Disabled> {
        if state.voter(acc).max_bal >= Some(bal) {
            return Err(Disabled("the acceptor has promised that ballot or a larger one"));
        }
        let mut next = state.clone();
        next.voter_mut(acc).max_bal = Some(bal);
        Ok(next)
    }

    /// `VoteFor`: `acc` votes for `val` in `bal`. The last guard ensures that no other value can be
    /// chosen in a smaller ballot.
    fn vote_for(
        &self,
        state: &State,
        acc: Acceptor,
        bal: Ballot,
        val: ValueId,
    ) -> Result<State, Disabled> {
        if state.voter(acc).max_bal > Some(bal) {
            return Err(Disabled("the acceptor has promised a larger ballot"));
        }
        if !state.did_not_vote_at(acc, bal) {
            return Err(Disabled("the acceptor has voted in this ballot"));
        }
        let others = state.acceptors.iter().flat_map(|voter| &voter.votes);
        if others.filter(|vote| vote.bal == bal).any(|vote| vote.val != val) {
            return Err(Disabled("another acceptor voted for another value in this ballot"));
        }
        if !self.constants.some_quorum(|quorum| state.shows_safe_at(quorum, bal, val)) {
            return Err(Disabled("no quorum shows that the value is safe in this ballot"));
        }
        let mut next = state.clone();
        let voter = next.voter_mut(acc);
        voter.votes.insert(Vote { bal, val });
        voter.max_bal = Some(bal);
        Ok(next)
    }
}

/// The properties.
impl Voting {
    /// `ChosenAt`: whether a quorum has voted for `val` in `bal`.
    pub fn chosen_at(&self, state: &State, bal: Ballot, val: ValueId) -> bool {
        let voted = |acc: &usize| state.acceptors[*acc].votes.contains(&Vote { bal, val });
        self.constants.contains_quorum((0..state.acceptors.len()).filter(voted).collect())
    }

    /// `chosen`: the values that are chosen in some ballot.
    pub fn chosen(&self, state: &State) -> SmallSet {
        let chosen =
            |val: &ValueId| self.constants.ballots().any(|bal| self.chosen_at(state, bal, *val));
        self.constants.values().filter(chosen).map(usize::from).collect()
    }

    /// Maps `state` to the state of the consensus model that it represents. This refinement mapping
    /// is the specification's instance `C`.
    pub fn consensus(&self, state: &State) -> consensus::State {
        consensus::State { chosen: self.chosen(state) }
    }

    /// `NoneOtherChoosableAt`: whether no value other than `val` can be chosen in `bal`, because
    /// each member of some quorum has voted for `val` in `bal` or will never vote in it.
    fn none_other_choosable_at(&self, state: &State, bal: Ballot, val: ValueId) -> bool {
        let bound = |acc| state.voted_for(acc, bal, val) || state.cannot_vote_at(acc, bal);
        let bound = self.constants.acceptors().filter(|&acc| bound(acc));
        self.constants.contains_quorum(bound.map(usize::from).collect())
    }

    /// `SafeAt`: whether no value other than `val` has been or can be chosen in a ballot below
    /// `bal`.
    pub fn safe_at(&self, state: &State, bal: Ballot, val: ValueId) -> bool {
        (0..bal).all(|below| self.none_other_choosable_at(state, below, val))
    }

    /// `VotesSafe`: every vote was cast for a safe value.
    pub fn votes_safe(&self, state: &State) -> bool {
        let votes = state.acceptors.iter().flat_map(|voter| &voter.votes);
        votes.into_iter().all(|vote| self.safe_at(state, vote.bal, vote.val))
    }

    /// `OneValuePerBallot`: all votes of a ballot are for one value.
    pub fn one_value_per_ballot(&self, state: &State) -> bool {
        let votes: SortedSet<Vote> =
            state.acceptors.iter().flat_map(|voter| &voter.votes).copied().collect();
        votes.iter().zip(votes.iter().skip(1)).all(|(one, other)| one.bal != other.bal)
    }

    /// Returns whether at most one value is chosen. This is the theorem of the specification.
    pub fn agreement(&self, state: &State) -> bool {
        self.chosen(state).len() <= 1
    }

    /// Returns whether a value is chosen in a ballot above one in which some acceptor voted.
    pub fn chosen_above_a_vote(&self, state: &State) -> bool {
        let first = state.acceptors.iter().flat_map(|voter| &voter.votes).map(|v| v.bal).min();
        let above = |first| self.constants.ballots().filter(move |&bal| bal > first);
        first.is_some_and(|first| {
            above(first).any(|b| self.constants.values().any(|v| self.chosen_at(state, b, v)))
        })
    }
}

impl Spec for Voting {
    const NAME: &'static str = "voting";

    const PARAMETERS: &'static [Parameter] = Constants::PARAMETERS;

    crate::action_classes! {
        IncreaseMaxBal: "Voting.tla, IncreaseMaxBal",
        VoteFor: "Voting.tla, VoteFor",
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self { constants: Constants::try_from_params(params)? })
    }

    fn initial(&self) -> Vec<State> {
        vec![State { acceptors: vec![Voter::default(); usize::from(self.constants.acceptors)] }]
    }

    fn candidates(&self, _: &State, actions: &mut Vec<Action>) {
        for acc in self.constants.acceptors() {
            for bal in self.constants.ballots() {
                actions.push(Action::IncreaseMaxBal { acc, bal });
                let votes = self.constants.values().map(|val| Action::VoteFor { acc, bal, val });
                actions.extend(votes);
            }
        }
    }

    fn step(&self, state: &State, action: &Action) -> Result<State, Disabled> {
        match *action {
            Action::IncreaseMaxBal { acc, .. } | Action::VoteFor { acc, .. }
                if acc >= self.constants.acceptors =>
            {
                Err(Disabled("there is no such acceptor"))
            }
            Action::IncreaseMaxBal { acc, bal } => self.increase_max_bal(state, acc, bal),
            Action::VoteFor { acc, bal, val } => self.vote_for(state, acc, bal, val),
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        let mut properties = vec![
            StateProperty::always("agreement", "Voting.tla, Implementation", Self::agreement),
            StateProperty::always("votes are safe", "Voting.tla, VotesSafe", Self::votes_safe),
            StateProperty::always(
                "one value per ballot",
                "Voting.tla, OneValuePerBallot",
                Self::one_value_per_ballot,
            ),
            StateProperty::sometimes(
                "a value is chosen",
                "Voting.tla, chosen",
                |model: &Self, state| !model.chosen(state).is_empty(),
            ),
        ];
        if self.constants.max_ballot > 0 {
            properties.push(StateProperty::sometimes(
                "a value is chosen above an earlier vote",
                "Voting.tla, ChosenAt",
                Self::chosen_above_a_vote,
            ));
        }
        properties
    }

    /// Returns whether each acceptor has voted in the largest ballot. Such a state is not a
    /// deadlock.
    fn is_final(&self, state: &State) -> bool {
        let last = self.constants.max_ballot;
        self.constants.acceptors().all(|acc| !state.did_not_vote_at(acc, last))
    }

    fn lanes(&self) -> Vec<String> {
        self.constants.acceptors().map(|acc| format!("acceptor {acc}")).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        match *action {
            Action::IncreaseMaxBal { acc, .. } | Action::VoteFor { acc, .. } => Some(acc.into()),
        }
    }
}
