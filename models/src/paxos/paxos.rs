//! Paxos: consensus over a network that may lose, duplicate and reorder messages.
//!
//! The model follows `Paxos.tla` of tlaplus/Examples, `PaxosHowToWinATuringAward`, which specifies
//! section 2.2 of "Paxos Made Simple" (Lamport 2001).
//!
//! The network is the set of all messages ever sent. That covers every network fault: a process may
//! act on a message never (loss), twice (duplication), or in any order. A leader has no state
//! except the messages of its ballot. All state of an acceptor is durable, so a crash is only a
//! pause, and the model needs no action for a restart.

mod search;

use serde::{Deserialize, Serialize};

pub use super::state::{AcceptorState, Message, State};
use super::{Acceptor, Ballot, Constants, ValueId};
use crate::common::{
    Disabled, Draft, Parameter, ParameterError, Params, SortedSet, Spec, StateProperty, Symmetry,
    Taken,
};
use crate::spec_model;

/// An action of the Paxos model. Where the specification says that some message exists, the
/// action's fields identify that message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Action {
    /// The leader of a ballot sends a prepare request, `1a`.
    Phase1a {
        /// The ballot.
        bal: Ballot,
    },
    /// An acceptor responds to a prepare request with a promise, `1b`.
    Phase1b {
        /// The acceptor.
        acc: Acceptor,
        /// The ballot of the `1a`.
        bal: Ballot,
    },
    /// The leader of a ballot, which has the promises of a quorum, proposes a value in an accept
    /// request, `2a`.
    Phase2a {
        /// The ballot.
        bal: Ballot,
        /// The value.
        val: ValueId,
    },
    /// An acceptor votes for the proposal of a `2a`.
    Phase2b {
        /// The acceptor.
        acc: Acceptor,
        /// The ballot of the `2a`.
        bal: Ballot,
        /// The value of the `2a`.
        val: ValueId,
    },
}

/// The model of single-decree Paxos, which follows `Paxos.tla`. Its name on the command line is
/// `paxos`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Paxos {
    /// Acceptors, values, ballots and quorums.
    pub constants: Constants,
}

spec_model!(Paxos, State, Action, all_invariants);

/// The buffer into which an action writes the next state.
type Next<'n> = &'n mut Draft<State>;

/// The actions.
impl Paxos {
    /// `Phase1a`: the leader of `bal` asks for promises; sending again changes nothing.
    fn phase_1a(&self, state: &State, next: Next<'_>, bal: Ballot) -> Taken {
        next.of(state).msgs.insert(Message::OneA { bal });
        Ok(())
    }

    /// `Phase1b`: `acc` promises a ballot larger than any before, and reports its last vote.
    fn phase_1b(&self, state: &State, next: Next<'_>, acc: Acceptor, bal: Ballot) -> Taken {
        if state.acceptor(acc).max_bal >= Some(bal) {
            return Err(Disabled("the acceptor has promised that ballot or a larger one"));
        }
        if !state.msgs.contains(&Message::OneA { bal }) {
            return Err(Disabled::NOT_IN_FLIGHT);
        }
        let next = next.of(state);
        let acceptor = next.acceptor_mut(acc);
        acceptor.max_bal = Some(bal);
        let (mbal, mval) = (acceptor.max_vbal, acceptor.max_val);
        next.msgs.insert(Message::OneB { acc, bal, mbal, mval });
        Ok(())
    }

    /// `Phase2a`: the leader of `bal` proposes `val`, if it has not proposed yet and the promises
    /// of some quorum allow that value.
    fn phase_2a(&self, state: &State, next: Next<'_>, bal: Ballot, val: ValueId) -> Taken {
        if state.proposals().any(|(proposed, _)| proposed == bal) {
            return Err(Disabled("the leader of the ballot has proposed already"));
        }
        if !self.constants.some_quorum(|quorum| state.promises_allow(quorum, bal, val)) {
            return Err(Disabled("no quorum's promises allow the value"));
        }
        let next = next.of(state);
        next.msgs.insert(Message::TwoA { bal, val });
        Ok(())
    }

    /// `Phase2b`: `acc` votes, unless it has promised a larger ballot. A vote is a promise too.
    /// Voting again changes nothing.
    fn phase_2b(
        &self,
        state: &State,
        next: Next<'_>,
        (acc, bal, val): (Acceptor, Ballot, ValueId),
    ) -> Taken {
        if state.acceptor(acc).max_bal > Some(bal) {
            return Err(Disabled("the acceptor has promised a larger ballot"));
        }
        if !state.msgs.contains(&Message::TwoA { bal, val }) {
            return Err(Disabled::NOT_IN_FLIGHT);
        }
        let next = next.of(state);
        *next.acceptor_mut(acc) =
            AcceptorState { max_bal: Some(bal), max_vbal: Some(bal), max_val: Some(val) };
        next.msgs.insert(Message::TwoB { acc, bal, val });
        Ok(())
    }
}

impl Spec for Paxos {
    const NAME: &'static str = "paxos";

    const PARAMETERS: &'static [Parameter] = Constants::PARAMETERS;

    crate::action_classes! {
        Phase1a: "Paxos.tla, Phase1a; Paxos Made Simple 2.2, phase 1 (a)",
        Phase1b: "Paxos.tla, Phase1b; Paxos Made Simple 2.2, phase 1 (b)",
        Phase2a: "Paxos.tla, Phase2a; Paxos Made Simple 2.2, phase 2 (a)",
        Phase2b: "Paxos.tla, Phase2b; Paxos Made Simple 2.2, phase 2 (b)",
    }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        Ok(Self { constants: Constants::try_from_params(params)? })
    }

    fn initial(&self) -> Vec<State> {
        let acceptors = vec![AcceptorState::default(); usize::from(self.constants.acceptors)];
        vec![State { acceptors, msgs: SortedSet::EMPTY }]
    }

    fn candidates(&self, state: &State, actions: &mut Vec<Action>) {
        let constants = &self.constants;
        for bal in constants.ballots() {
            actions.push(Action::Phase1a { bal });
            actions.extend(constants.values().map(|val| Action::Phase2a { bal, val }));
        }
        for message in &state.msgs {
            match *message {
                Message::OneA { bal } => {
                    actions.extend(constants.acceptors().map(|acc| Action::Phase1b { acc, bal }));
                }
                Message::TwoA { bal, val } => {
                    let votes = constants.acceptors().map(|acc| Action::Phase2b { acc, bal, val });
                    actions.extend(votes);
                }
                Message::OneB { .. } | Message::TwoB { .. } => {}
            }
        }
    }

    fn step(&self, state: &State, action: &Action) -> Result<State, Disabled> {
        Draft::taken(|next| self.step_into(state, action, next))
    }

    fn step_into(&self, state: &State, action: &Action, next: Next<'_>) -> Taken {
        match *action {
            Action::Phase1b { acc, .. } | Action::Phase2b { acc, .. }
                if acc >= self.constants.acceptors =>
            {
                Err(Disabled("there is no such acceptor"))
            }
            _ if search::skips(state, next, action) => Ok(()),
            Action::Phase1a { bal } => self.phase_1a(state, next, bal),
            Action::Phase1b { acc, bal } => self.phase_1b(state, next, acc, bal),
            Action::Phase2a { bal, val } => self.phase_2a(state, next, bal, val),
            Action::Phase2b { acc, bal, val } => self.phase_2b(state, next, (acc, bal, val)),
        }
    }

    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        let mut properties = vec![
            StateProperty::always(
                "agreement",
                "Paxos Made Simple 2.1; Voting.tla",
                Self::agreement,
            ),
            StateProperty::always(
                "the last vote is promised",
                "Paxos.tla, Inv, on acceptors",
                Self::last_vote_is_promised,
            ),
            StateProperty::always(
                "promises are true",
                "Paxos.tla, Inv, on 1b",
                Self::promises_are_true,
            ),
            StateProperty::always(
                "proposals are safe",
                "Paxos.tla, Inv, on 2a",
                Self::proposals_are_safe,
            ),
            StateProperty::always(
                "votes were proposed",
                "Paxos.tla, Inv, on 2b",
                Self::votes_were_proposed,
            ),
            StateProperty::sometimes(
                "a value is chosen",
                "Paxos Made Simple 2.2",
                Self::some_chosen,
            ),
        ];
        if self.constants.max_ballot > 0 {
            properties.push(StateProperty::sometimes(
                "a value is chosen above an earlier vote",
                "Paxos Made Simple 2.2",
                Self::chosen_above_a_vote,
            ));
        }
        // With one or two acceptors, every quorum contains all of them.
        if self.constants.acceptors > 2 {
            properties.push(StateProperty::sometimes(
                "an acceptor votes without a promise",
                "Paxos Made Simple 2.2, phase 2 (b)",
                Self::vote_without_promise,
            ));
        }
        properties
    }

    #[inline]
    fn sleeps_after(&self, last: &Action, action: &Action) -> bool {
        self.is_in_sleep_set(last, action)
    }

    fn symmetry(&self) -> Option<Symmetry<State>> {
        Some(Symmetry::new(self.constants.acceptors.into(), State::facts, State::renamed))
    }

    /// Returns the columns of a trace diagram: one for the leader of each ballot, then one for each
    /// acceptor.
    fn lanes(&self) -> Vec<String> {
        let leaders = self.constants.ballots().map(|bal| format!("leader {bal}"));
        leaders.chain(self.constants.acceptors().map(|acc| format!("acceptor {acc}"))).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        let leaders = usize::from(self.constants.max_ballot) + 1;
        Some(match *action {
            Action::Phase1a { bal } | Action::Phase2a { bal, .. } => bal.into(),
            Action::Phase1b { acc, .. } | Action::Phase2b { acc, .. } => leaders + usize::from(acc),
        })
    }
}
