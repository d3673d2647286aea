//! The refinement mapping from `voting` to `consensus`: the instance `C` of `Voting.tla`.
//!
//! The `VoteFor` that first completes a quorum for a value is `Choose`, and all else is a stutter
//! step. Each transition compares the set of chosen values (the theorem `Implementation`).

use bisim_models::common::{Parameter, Params, Preset, Spec};
use bisim_models::paxos::consensus::{self, Consensus};
use bisim_models::paxos::voting::{self, Voting};
use bisim_models::paxos::{Ballot, Constants, ValueId};

use crate::checker::{Mutation, Untyped, UntypedAction, UntypedModel};
use crate::evidence::ConformOptions;
use crate::refinement::{BoundedRefinement, Exception, Refinement, concrete};

/// The refinement mapping from the voting model to the consensus model. A vote that completes a
/// quorum chooses its value.
pub(crate) struct VotingRefinesConsensus {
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
    /// Returns the ballots in which a quorum may still vote for `val`. Considers only the promises
    /// and the votes in that ballot, and not whether `val` is safe.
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
        // Let every acceptor promise the highest ballot. If `val` is still safe in no open ballot,
        // earlier votes for another value rule it out.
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

    /// Maps the vote that first makes its value chosen to `Choose`, and all else to no action.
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
        // This exception takes votes in two ballots, and a third ballot that is still open.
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
