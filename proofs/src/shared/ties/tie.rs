//! The simulation relation between a model and its specification.

use bisim_models::common::Spec;
use bisim_prover::{Shadow, Specification};

use crate::checker::{Untyped, UntypedAction, UntypedModel, fingerprint};

/// The result of a check; an error says how model and specification differ.
pub(crate) type Checked = Result<(), String>;

/// Values of parameters that replace those of a preset.
pub(crate) type Settings = &'static [(&'static str, u32)];

/// An instance that a tie searches to its end.
#[derive(Clone, Copy)]
pub(crate) struct Exhausted {
    /// The values that replace those of the standard preset.
    pub(crate) settings: Settings,
    /// The most [faults](Tie::is_fault) on a path.
    pub(crate) faults: u8,
}

/// Converts numbers of any unsigned type to the arguments of a relation or a transition.
macro_rules! elements {
    ($($number:expr),*) => { &[$(Into::<usize>::into($number)),*] };
}
pub(crate) use elements;

/// A model whose steps are transitions of a specification.
pub(crate) trait Tie: Spec {
    /// The instance that is explored breadth-first.
    const EXPLORED: Settings = &[];
    /// Instances of the variant that the code refines, if [`EXPLORED`](Self::EXPLORED) is another
    /// variant or too small. The standard preset searches the first, and the deep one all.
    const REFINED: &'static [Exhausted] = &[];
    /// The larger instances that are walked at random.
    const WALKED: &'static [Settings];
    /// The number of choices in a schedule of the implementation. The sorts grow with the run, and
    /// the tables of the shadow with a power of the sorts.
    const CHOICES: usize = 500;

    /// Returns the shadow of an initial state, with sorts that hold all states within the bounds.
    fn start<'a>(&self, spec: &'a Specification, state: &Self::State)
    -> Result<Shadow<'a>, String>;

    /// Fires the transitions that an edge names; none for a stutter. The edge alone decides them.
    /// The shadow supplies only arguments that the model does not keep.
    fn label(
        &self,
        state: &Self::State,
        action: &Self::Action,
        next: &Self::State,
        shadow: &mut Shadow<'_>,
    ) -> Checked;

    /// Compares the variables of the model with those of the shadow.
    fn compare(&self, state: &Self::State, shadow: &Shadow<'_>) -> Checked;

    /// The relative frequency of an action in a random walk.
    fn weight(_state: &Self::State, _action: &Self::Action) -> u64 {
        1
    }

    /// Returns whether a step counts against the faults of an [`Exhausted`] instance.
    fn is_fault(_state: &Self::State, _action: &Self::Action) -> bool {
        false
    }

    /// Returns the state that stands for all that are bisimilar to this one, in such an instance.
    fn representative(&self, state: &Self::State) -> Self::State {
        state.clone()
    }

    /// Returns the first shadow for a run of the implementation, with sorts that fit this run.
    fn start_run<'a>(
        &self,
        spec: &'a Specification,
        run: &[Self::State],
    ) -> Result<Shadow<'a>, String> {
        self.start(spec, &run[0])
    }
}

pub(super) fn begin<'a, T: Tie>(
    model: &T,
    spec: &'a Specification,
    state: &T::State,
) -> Result<Shadow<'a>, String> {
    let mut shadow = model.start(spec, state)?;
    // Only the steps of the model count as having fired a transition.
    shadow.take_fired();
    model.compare(state, &shadow).map(|()| shadow)
}

pub(super) fn follow<T: Tie>(
    model: &T,
    (state, action, next): (&T::State, &T::Action, &T::State),
    shadow: &mut Shadow<'_>,
) -> Checked {
    model.label(state, action, next, shadow)?;
    model.compare(next, shadow)
}

pub(super) type Edge<'a> = (&'a Untyped, &'a UntypedAction, &'a Untyped);
type Begin = for<'a> fn(&UntypedModel, &'a Specification, &Untyped) -> Result<Shadow<'a>, String>;

/// A tie without its types, so that the searches are compiled once and also run on mutants.
#[derive(Clone, Copy)]
pub(super) struct UntypedTie {
    pub(super) explored: Settings,
    pub(super) refined: &'static [Exhausted],
    pub(super) walked: &'static [Settings],
    pub(super) begin: Begin,
    pub(super) follow: fn(&UntypedModel, Edge<'_>, &mut Shadow<'_>) -> Checked,
    pub(super) weight: fn(&Untyped, &UntypedAction) -> u64,
    pub(super) is_fault: fn(&Untyped, &UntypedAction) -> bool,
    /// The fingerprint of a state's representative.
    pub(super) key: fn(&UntypedModel, &Untyped) -> u64,
}

impl UntypedTie {
    pub(super) fn of<T: Tie>() -> Self {
        Self {
            explored: T::EXPLORED,
            refined: T::REFINED,
            walked: T::WALKED,
            begin: |model, spec, state| begin::<T>(model.get(), spec, state.get()),
            follow: |model, (state, action, next), shadow| {
                follow::<T>(model.get(), (state.get(), action.get(), next.get()), shadow)
            },
            weight: |state, action| T::weight(state.get(), action.get()),
            is_fault: |state, action| T::is_fault(state.get(), action.get()),
            key: |model, state| fingerprint(&T::representative(model.get(), state.get())),
        }
    }
}
