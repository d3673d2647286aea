//! The refinement mapping from `paxos` to `voting`: the instance `V` of `Paxos.tla`.
//!
//! `Phase1b` is `IncreaseMaxBal`, a new `Phase2b` is `VoteFor`, and all else is a stutter step.
//! Each transition compares the acceptors' `maxBal` and votes (the theorem `Implementation`).

use bisim_models::common::{Parameter, Params, Preset, Spec};
use bisim_models::paxos::Constants;
use bisim_models::paxos::paxos::{self, Paxos, State};
use bisim_models::paxos::voting::{self, Voting};

use crate::checker::{Mutation, Untyped, UntypedAction, UntypedModel};
use crate::evidence::ConformOptions;
use crate::refinement::{BoundedRefinement, Exception, Refinement, concrete};

/// The refinement mapping from the Paxos model to the voting model. A promise raises the acceptor's
/// `maxBal`, and a `2b` message is a vote.
pub struct PaxosRefinesVoting {
    concrete: UntypedModel,
    paxos: Paxos,
    voting: Voting,
}

impl BoundedRefinement for PaxosRefinesVoting {
    type Bug = Mutation<Paxos>;

    const TARGET: &'static str = Paxos::NAME;
    const PARAMETERS: &'static [Parameter] = Paxos::PARAMETERS;
    const SYSTEM: &'static str = "paxos refines voting";

    /// Returns bounds with two ballots, or three in an exhaustive run. A quick run has none.
    fn bounds(options: &ConformOptions) -> Vec<Params> {
        let preset = if options.exhaustive { Preset::Standard } else { Preset::Quick };
        let params = Params::preset(Paxos::PARAMETERS, preset);
        if options.quick { Vec::new() } else { vec![params] }
    }

    fn within(params: &Params, bug: Option<Self::Bug>) -> Option<Self> {
        let constants = Constants::from_params(params);
        let voting = Voting { constants: constants.clone() };
        let paxos = Paxos { constants };
        Some(Self { concrete: concrete(paxos.clone(), bug), paxos, voting })
    }
}

/// The reasons why voting allows a vote for which no `2a` was sent.
impl PaxosRefinesVoting {
    fn leader_proposed_another(&self, state: &State, action: &voting::Action) -> bool {
        let voting::Action::VoteFor { bal, val, .. } = *action else { return false };
        state.proposals().any(|(proposed, value)| proposed == bal && value != val)
    }

    fn quorum_did_not_promise(&self, state: &State, action: &voting::Action) -> bool {
        let voting::Action::VoteFor { bal, .. } = *action else { return false };
        let all_promised = |quorum| state.all_promised(quorum, bal);
        state.proposals().all(|(proposed, _)| proposed != bal)
            && !self.paxos.constants.some_quorum(all_promised)
    }

    fn promises_report_another(&self, state: &State, action: &voting::Action) -> bool {
        let voting::Action::VoteFor { bal, val, .. } = *action else { return false };
        let constants = &self.paxos.constants;
        state.proposals().all(|(proposed, _)| proposed != bal)
            && constants.some_quorum(|quorum| state.all_promised(quorum, bal))
            && !constants.some_quorum(|quorum| state.promises_allow(quorum, bal, val))
    }
}

impl Refinement for PaxosRefinesVoting {
    type Concrete = UntypedModel;
    type Abstract = Voting;

    fn name(&self) -> &'static str {
        Self::SYSTEM
    }

    fn concrete(&self) -> &UntypedModel {
        &self.concrete
    }

    fn specification(&self) -> &Voting {
        &self.voting
    }

    fn map(&self, state: &Untyped) -> voting::State {
        self.paxos.voting(state.get())
    }

    /// Maps an action of Paxos. A leader's actions and a repeated vote are stutter steps.
    fn label(
        &self,
        before: &Untyped,
        action: &UntypedAction,
        after: &Untyped,
    ) -> Vec<voting::Action> {
        match *action.get() {
            paxos::Action::Phase1b { acc, bal } => {
                vec![voting::Action::IncreaseMaxBal { acc, bal }]
            }
            paxos::Action::Phase2b { acc, bal, val } if before != after => {
                vec![voting::Action::VoteFor { acc, bal, val }]
            }
            _ => Vec::new(),
        }
    }

    fn exceptions(&self) -> Vec<Exception<Self>> {
        let mut classes = vec![
            Exception {
                name: "the leader proposed another value",
                reason: "a Paxos leader proposes one value per ballot; in the voting model, the \
                         ballot's first vote fixes the value",
                applies: |this: &Self, state, action| {
                    this.leader_proposed_another(state.get(), action)
                },
            },
            Exception {
                name: "no quorum promised the ballot",
                reason: "a leader learns of promises only from 1b messages, and an acceptor that \
                         has moved to a higher ballot sends none",
                applies: |this: &Self, state, action| {
                    this.quorum_did_not_promise(state.get(), action)
                },
            },
        ];
        // This exception needs three ballots: one that acceptors skip, one below it and one above.
        if self.paxos.constants.max_ballot >= 2 {
            classes.push(Exception {
                name: "the promises report another value",
                reason: "a leader sees only the promises that were sent, but the voting model may \
                         count an acceptor that skipped the ballot",
                applies: |this: &Self, state, action| {
                    this.promises_report_another(state.get(), action)
                },
            });
        }
        classes
    }

    fn lanes(&self) -> Vec<String> {
        self.paxos.lanes()
    }

    fn lane_of(&self, action: &UntypedAction) -> Option<usize> {
        self.paxos.lane_of(action.get())
    }
}
