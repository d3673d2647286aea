//! The map from voting to consensus: the instance `C` of `Voting.tla`, whose theorem
//! `Implementation` is checked on every edge.

use bisim_models::common::{Parameter, Params, Preset, Spec};
use bisim_models::paxos::consensus::{self, Consensus};
use bisim_models::paxos::voting::{self, Voting};
use bisim_models::paxos::{Ballot, Constants, ValueId};

use crate::checker::{Mutation, Untyped, UntypedAction, UntypedModel};
use crate::evidence::ConformOptions;
use crate::refinement::{BoundedRefinement, Exception, Refinement, concrete};

/// The refinement mapping from the voting model to the consensus model. A vote that completes a
/// quorum chooses its value.
pub struct VotingRefinesConsensus {
    concrete: UntypedModel,
    voting: Voting,
    consensus: Consensus,
}

impl BoundedRefinement for VotingRefinesConsensus {
    type Bug = Mutation<Voting>;

    const TARGET: &'static str = Voting::NAME;
    const PARAMETERS: &'static [Parameter] = Voting::PARAMETERS;
    const SYSTEM: &'static str = "voting refines consensus";

    fn bounds(_options: &ConformOptions) -> Vec<Params> {
        vec![Params::preset(Voting::PARAMETERS, Preset::Standard)]
    }

    fn within(params: &Params, bug: Option<Self::Bug>) -> Option<Self> {
        let constants = Constants::from_params(params);
        let consensus = Consensus { values: constants.values };
        let voting = Voting { constants };
        Some(Self { concrete: concrete(voting.clone(), bug), voting, consensus })
    }
}

impl VotingRefinesConsensus {
    /// The ballots in which a quorum may still vote for `val`, as far as promises and the votes
    /// of the same ballot go.
    fn open_ballots(&self, state: &voting::State, val: ValueId) -> Vec<Ballot> {
        let constants = &self.voting.constants;
        let may_vote = |bal, acc: usize| {
            let voter = &state.acceptors[acc];
            let voted = voter.votes.contains(&voting::Vote { bal, val });
            voted || (voter.max_bal <= Some(bal) && voter.votes.iter().all(|vote| vote.bal != bal))
        };
        let votes = || state.acceptors.iter().flat_map(|voter| &voter.votes);
        let open = |&bal: &Ballot| {
            let may_vote = (0..state.acceptors.len()).filter(|&acc| may_vote(bal, acc));
            constants.contains_quorum(may_vote.collect())
                && votes().all(|vote| vote.bal != bal || vote.val == val)
        };
        constants.ballots().filter(open).collect()
    }

    fn ballots_are_used_up(&self, state: &voting::State, action: &consensus::Action) -> bool {
        let consensus::Action::Choose { val } = *action;
        self.open_ballots(state, val).is_empty()
    }

    fn other_value_is_locked(&self, state: &voting::State, action: &consensus::Action) -> bool {
        let consensus::Action::Choose { val } = *action;
        let open = self.open_ballots(state, val);
        // The last vote below an open ballot is for another value in every quorum, whatever else
        // the acceptors will promise.
        let mut promised = state.clone();
        let last = Some(self.voting.constants.max_ballot);
        promised.acceptors.iter_mut().for_each(|voter| voter.max_bal = last);
        !open.is_empty()
            && open.iter().all(|&bal| {
                let safe = |quorum| promised.shows_safe_at(quorum, bal, val);
                !self.voting.constants.some_quorum(safe)
            })
    }
}

impl Refinement for VotingRefinesConsensus {
    type Concrete = UntypedModel;
    type Abstract = Consensus;

    fn name(&self) -> &'static str {
        Self::SYSTEM
    }

    fn concrete(&self) -> &UntypedModel {
        &self.concrete
    }

    fn specification(&self) -> &Consensus {
        &self.consensus
    }

    fn map(&self, state: &Untyped) -> consensus::State {
        self.voting.consensus(state.get())
    }

    /// The vote that makes its value chosen, where it was not, is the step that chooses it.
    fn label(
        &self,
        before: &Untyped,
        action: &UntypedAction,
        after: &Untyped,
    ) -> Vec<consensus::Action> {
        match *action.get() {
            voting::Action::VoteFor { bal, val, .. }
                if self.voting.chosen_at(after.get(), bal, val)
                    && !self.voting.chosen(before.get()).contains(usize::from(val)) =>
            {
                vec![consensus::Action::Choose { val }]
            }
            _ => Vec::new(),
        }
    }

    fn exceptions(&self) -> Vec<Exception<Self>> {
        let mut classes = vec![Exception {
            name: "the ballots are used up",
            reason: "no ballot is left in which a quorum may vote for the value; the check bounds \
                     the ballots, unlike the published model",
            applies: |this: &Self, state, action| this.ballots_are_used_up(state.get(), action),
        }];
        // With two ballots, a value that two acceptors voted for is chosen or in one ballot each.
        if self.voting.constants.max_ballot >= 2 {
            classes.push(Exception {
                name: "another value is locked in",
                reason: "the latest vote in every quorum is for another value, so only that value \
                         can still be chosen",
                applies: |this: &Self, state, action| {
                    this.other_value_is_locked(state.get(), action)
                },
            });
        }
        classes
    }

    fn lanes(&self) -> Vec<String> {
        self.voting.lanes()
    }

    fn lane_of(&self, action: &UntypedAction) -> Option<usize> {
        self.voting.lane_of(action.get())
    }
}
