//! Maps Peterson's algorithm to the abstract lock, as `Peterson.tla` instantiates `Lock.tla`. `A0`,
//! `A3`, `Cs` and `A4` are the lock's `L0`, `L1`, `Cs` and `L2`, while `A1` and `A2` stutter. The
//! check compares the program counters and whether the lock is free.

use bisim_models::classics::mutual_exclusion::abstract_lock::{self, AbstractLock};
use bisim_models::classics::peterson::{Action, Pc, Peterson, State, other};
use bisim_models::common::{Parameter, Params, Preset, Spec};

use crate::checker::{Mutation, Untyped, UntypedAction, UntypedModel};
use crate::refinement::{BoundedRefinement, Exception, Refinement, concrete};

/// The refinement mapping from Peterson's algorithm to the abstract lock. Passing the wait at label
/// A3 acquires the lock, and clearing the flag releases it.
pub struct PetersonRefinesLock {
    concrete: UntypedModel,
    peterson: Peterson,
    lock: AbstractLock,
}

impl BoundedRefinement for PetersonRefinesLock {
    type Bug = Mutation<Peterson>;

    const TARGET: &'static str = Peterson::NAME;
    const PARAMETERS: &'static [Parameter] = Peterson::PARAMETERS;
    const SYSTEM: &'static str = "peterson refines abstract-lock";

    fn within(params: &Params, bug: Option<Self::Bug>) -> Option<Self> {
        let peterson = Peterson::new(params).expect("every preset makes a model");
        let params = Params::preset(AbstractLock::PARAMETERS, Preset::Quick).with("processes", 2);
        let lock = AbstractLock::new(&params).expect("two processes make a lock");
        Some(Self { concrete: concrete(peterson.clone(), bug), peterson, lock })
    }
}

/// Returns whether a process must let the other one go first. The abstract lock takes any process
/// that tries.
fn other_goes_first(state: &State, action: &abstract_lock::Action) -> bool {
    let &abstract_lock::Action::L1(process) = action else { return false };
    let (me, rival) = (usize::from(process), usize::from(other(process)));
    let gives_way = match state.pc[me] {
        // This process has yet to give the turn away, which lets a waiting rival enter first.
        Pc::A1 | Pc::A2 => true,
        Pc::A3 => state.turn == other(process),
        _ => false,
    };
    gives_way && state.pc[rival] == Pc::A3
}

impl Refinement for PetersonRefinesLock {
    type Concrete = UntypedModel;
    type Abstract = AbstractLock;

    fn name(&self) -> &'static str {
        Self::SYSTEM
    }

    fn concrete(&self) -> &UntypedModel {
        &self.concrete
    }

    fn specification(&self) -> &AbstractLock {
        &self.lock
    }

    /// Maps labels as `pc_translation` in `Peterson.tla` does. The lock is free if no one holds it.
    fn map(&self, state: &Untyped) -> abstract_lock::State {
        let state: &State = state.get();
        let pc = state.pc.map(|pc| match pc {
            Pc::A0 => abstract_lock::Pc::L0,
            Pc::A1 | Pc::A2 | Pc::A3 => abstract_lock::Pc::L1,
            Pc::Cs => abstract_lock::Pc::Cs,
            Pc::A4 => abstract_lock::Pc::L2,
        });
        let lock = !state.pc.iter().any(|pc| pc.has_lock());
        abstract_lock::State { pc: pc.to_vec(), lock }
    }

    /// Returns the abstract lock's actions for a step. Setting the flag or the turn has none.
    fn label(
        &self,
        _: &Untyped,
        action: &UntypedAction,
        _: &Untyped,
    ) -> Vec<abstract_lock::Action> {
        match *action.get() {
            Action::A0(process) => vec![abstract_lock::Action::L0(process)],
            Action::A1(_) | Action::A2(_) => Vec::new(),
            Action::A3(process) => vec![abstract_lock::Action::L1(process)],
            Action::Cs(process) => vec![abstract_lock::Action::Cs(process)],
            Action::A4(process) => vec![abstract_lock::Action::L2(process)],
        }
    }

    fn exceptions(&self) -> Vec<Exception<Self>> {
        vec![Exception {
            name: "the other process goes first",
            reason: "both processes want to enter, and it is the other's turn; the abstract lock \
                     admits either, so it can starve a process, unlike Peterson's",
            applies: |_, state, action| other_goes_first(state.get(), action),
        }]
    }

    fn lanes(&self) -> Vec<String> {
        self.peterson.lanes()
    }

    fn lane_of(&self, action: &UntypedAction) -> Option<usize> {
        self.peterson.lane_of(action.get())
    }
}
