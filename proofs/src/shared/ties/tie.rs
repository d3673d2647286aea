//! The simulation relation between a model and its specification.

use bisim_models::common::Spec;
use bisim_prover::{Shadow, Specification};

use crate::checker::{Untyped, UntypedAction, UntypedModel, fingerprint};

/// The result of a check; an error says how model and specification differ.
pub(crate) type Checked = Result<(), String>;

/// Values of parameters that replace those of a preset.
pub(crate) type Settings = &'static [(&'static str, u32)];

/// A model instance whose steps are all checked against the specification.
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
    /// The parameters of the model instance that is explored breadth-first.
    const EXPLORED: Settings = &[];
    /// Instances of the variant that the code refines, if [`EXPLORED`](Self::EXPLORED) is another
    /// variant or too small. The standard preset searches the first, and the deep one all.
    const REFINED: &'static [Exhausted] = &[];
    /// The parameters of the larger model instances that are checked on random walks.
    const WALKED: &'static [Settings];
    /// The number of choices in a random schedule of the implementation. Keep it small: the
    /// specification's sorts grow with the run, and its relations grow polynomially with the sorts.
    const CHOICES: usize = 500;

    /// Returns the specification's state for an initial `state`, with sorts that fit the bounds.
    fn start<'a>(&self, spec: &'a Specification, state: &Self::State)
    -> Result<Shadow<'a>, String>;

    /// Fires on `shadow` the specification's transitions for one model step; none for a stuttering
    /// step. The step alone selects them, but their arguments may be read from `shadow`.
    fn label(
        &self,
        state: &Self::State,
        action: &Self::Action,
        next: &Self::State,
        shadow: &mut Shadow<'_>,
    ) -> Checked;

    /// Compares the model's variables with those of `shadow`, the specification's state.
    fn compare(&self, state: &Self::State, shadow: &Shadow<'_>) -> Checked;

    /// The relative frequency of an action in a random walk.
    fn weight(_state: &Self::State, _action: &Self::Action) -> u64 {
        1
    }

    /// Returns whether a step counts against the faults of an [`Exhausted`] instance.
    fn is_fault(_state: &Self::State, _action: &Self::Action) -> bool {
        false
    }

    /// Returns a canonical state that is bisimilar to `state`, to shorten exhaustive searches.
    fn representative(&self, state: &Self::State) -> Self::State {
        state.clone()
    }

    /// Returns the specification's initial state for `run`, with sorts that fit all of its states.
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
    // Discard the transitions that `start` fired: only the model's steps count for coverage.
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

/// A type-erased `Tie`, so that the searches are compiled once and also run on mutants.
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
