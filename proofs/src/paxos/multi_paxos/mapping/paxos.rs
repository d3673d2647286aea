//! The refinement mapping from one slot of the model `multi-paxos` to the model `paxos`.
//!
//! Each action of phase 1, and of phase 2 in this slot, is the Paxos action of the same name. The
//! others are stutter steps. The check compares the acceptors and messages, projected to the slot.

use bisim_models::common::{Parameter, Params, Preset, Spec};
use bisim_models::paxos::multi_paxos::{self, MultiPaxos, Slot, State};
use bisim_models::paxos::paxos::{self, Paxos};

use crate::checker::{Mutation, Untyped, UntypedAction, UntypedModel};
use crate::evidence::ConformOptions;
use crate::refinement::{BoundedRefinement, Exception, Refinement, concrete};

/// The refinement mapping from one slot of the Multi-Paxos model to single-decree Paxos. All slots
/// share phase 1, and each slot has its own phase 2.
pub struct SlotRefinesPaxos {
    concrete: UntypedModel,
    multi: MultiPaxos,
    paxos: Paxos,
    slot: Slot,
}

const OF_MODEL: usize = MultiPaxos::PARAMETERS.len();

/// The parameters of the model, and the slot that is compared.
const PARAMETERS: [Parameter; OF_MODEL + 1] = {
    let slot = Parameter::count(
        "slot",
        "the slot that is compared with Paxos, counted from 0",
        (0, 3),
        [0; 3],
    );
    let (mut all, mut place) = ([slot; OF_MODEL + 1], 0);
    while place < OF_MODEL {
        all[place] = MultiPaxos::PARAMETERS[place];
        place += 1;
    }
    all
};

impl BoundedRefinement for SlotRefinesPaxos {
    type Bug = Mutation<MultiPaxos>;

    const TARGET: &'static str = MultiPaxos::NAME;
    const PARAMETERS: &'static [Parameter] = &PARAMETERS;
    const SYSTEM: &'static str = "each slot refines paxos";

    /// Returns the parameters of one search for each slot, or none in a quick run.
    fn bounds(options: &ConformOptions) -> Vec<Params> {
        let preset = if options.exhaustive { Preset::Standard } else { Preset::Quick };
        let params = Params::preset(&PARAMETERS, preset);
        let slots = if options.quick { 0 } else { params.get("slots") };
        (0..slots).map(|slot| params.clone().with("slot", slot)).collect()
    }

    fn within(params: &Params, bug: Option<Self::Bug>) -> Option<Self> {
        let multi = MultiPaxos::new(params).ok()?;
        let slot = Slot::try_from(params.get("slot"))
            .ok()
            .filter(|slot| *slot < multi.slots && !multi.forgets)?;
        Some(Self { concrete: concrete(multi.clone(), bug), paxos: multi.paxos(), multi, slot })
    }
}

impl Refinement for SlotRefinesPaxos {
    type Concrete = UntypedModel;
    type Abstract = Paxos;

    fn name(&self) -> &'static str {
        Self::SYSTEM
    }

    fn concrete(&self) -> &UntypedModel {
        &self.concrete
    }

    fn specification(&self) -> &Paxos {
        &self.paxos
    }

    fn map(&self, state: &Untyped) -> paxos::State {
        self.multi.instance(state.get(), self.slot)
    }

    /// The steps of phase 2 in other slots are stutters.
    fn label(&self, _: &Untyped, action: &UntypedAction, _: &Untyped) -> Vec<paxos::Action> {
        match *action.get() {
            multi_paxos::Action::Phase1a { bal } => vec![paxos::Action::Phase1a { bal }],
            multi_paxos::Action::Phase1b { acc, bal } => vec![paxos::Action::Phase1b { acc, bal }],
            multi_paxos::Action::Phase2a { bal, slot, val } if slot == self.slot => {
                vec![paxos::Action::Phase2a { bal, val }]
            }
            multi_paxos::Action::Phase2b { acc, bal, slot, val } if slot == self.slot => {
                vec![paxos::Action::Phase2b { acc, bal, val }]
            }
            _ => Vec::new(),
        }
    }

    fn exceptions(&self) -> Vec<Exception<Self>> {
        vec![Exception {
            name: "promised in another slot",
            reason: "a vote in one slot is a promise for all slots",
            applies: |_, state, action| {
                let state: &State = state.get();
                let promised = |acc: u8| state.acceptors[usize::from(acc)].max_bal;
                match *action {
                    paxos::Action::Phase1b { acc, bal } => promised(acc) >= Some(bal),
                    paxos::Action::Phase2b { acc, bal, .. } => promised(acc) > Some(bal),
                    _ => false,
                }
            },
        }]
    }

    fn lanes(&self) -> Vec<String> {
        self.multi.lanes()
    }

    fn lane_of(&self, action: &UntypedAction) -> Option<usize> {
        self.multi.lane_of(action.get())
    }
}
