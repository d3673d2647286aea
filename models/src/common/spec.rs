//! The suite's view of a model: guard and effect in one function, actions with names.

use std::fmt::{self, Debug};
use std::hash::Hash;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stateright::Model;

use super::{
    Draft, Parameter, ParameterError, Params, StateProperty, StepProperty, Symmetry,
    TemporalProperty,
};

/// The traits that a search needs of states and actions: they are hashed and shown.
pub trait Plain: Clone + Debug + Hash + Send + Sync + 'static {}

impl<T: Clone + Debug + Hash + Send + Sync + 'static> Plain for T {}

/// The values that make up the states and actions of the suite's models: they can also be written
/// to a file, and read again.
pub trait Value: Plain + Eq + Serialize + DeserializeOwned {}

impl<T: Plain + Eq + Serialize + DeserializeOwned> Value for T {}

/// Why an action cannot be taken: the guard that is false, in words.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Disabled(pub &'static str);

impl Disabled {
    /// The guard of an action that receives a message which is not in flight. The validation of a
    /// log then shows the closest message that is.
    pub const NOT_IN_FLIGHT: Self = Self("the message is not in flight");
}

impl fmt::Display for Disabled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

/// A kind of action: all `Phase1a(b)` are one class. Counts and vacuity are per class; to which
/// actions a behaviour is fair, a [`Fairness`](super::Fairness) says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ActionClass {
    /// The action's name in the published specification.
    pub name: &'static str,
    /// The source of the definition: paper and section, or specification.
    pub source: &'static str,
}

impl ActionClass {
    /// A class with its name and its source.
    pub const fn new(name: &'static str, source: &'static str) -> Self {
        Self { name, source }
    }
}

/// Writes [`ACTIONS`](Spec::ACTIONS) and [`class_of`](Spec::class_of) into an `impl Spec`, for a
/// model in which each variant of its enum `Action` is a class. After each variant comes its
/// source.
#[macro_export]
macro_rules! action_classes {
    ($($variant:ident: $source:expr),+ $(,)?) => {
        const ACTIONS: &'static [$crate::common::ActionClass] =
            &[$($crate::common::ActionClass::new(stringify!($variant), $source)),+];

        #[inline]
        fn class_of(action: &<Self as $crate::common::Model>::Action) -> usize {
            enum Class {
                $($variant),+
            }
            match action {
                $(Action::$variant { .. } => Class::$variant as usize),+
            }
        }
    };
}

/// A model of the suite. [`spec_model!`](crate::spec_model) writes the [`Model`] from it.
///
/// A model is written to be read beside its paper: the names are the paper's, and each action is
/// one function that holds guard and effect: it returns the next state, or writes it into a draft,
/// or says which guard is false.
pub trait Spec: Model<State: Value, Action: Value> + Send + Sync + 'static {
    /// The model's name on the command line.
    const NAME: &'static str;

    /// The constants that can be set, with their range and their value in each preset.
    const PARAMETERS: &'static [Parameter];

    /// The kinds of actions, in the order that [`class_of`](Spec::class_of) counts them.
    const ACTIONS: &'static [ActionClass];

    /// The model for these constants, each of which is within its range.
    ///
    /// # Errors
    /// When a combination of values makes no sense; the error says which one would. The models of
    /// this crate also refuse a value that is too large for their state.
    fn new(params: &Params) -> Result<Self, ParameterError>;

    /// The initial states.
    fn initial(&self) -> Vec<Self::State>;

    /// Returns the states of [`initial`](Spec::initial) one at a time, in the same order. A model
    /// with millions of them overrides this, so that a search can stop at a limit without them all.
    #[doc(hidden)]
    fn initial_lazily(&self) -> Box<dyn Iterator<Item = Self::State> + '_> {
        Box::new(self.init_states().into_iter())
    }

    /// Pushes every action that may be enabled in `state`; some of them may turn out disabled.
    fn candidates(&self, state: &Self::State, actions: &mut Vec<Self::Action>);

    /// The next state.
    ///
    /// # Errors
    /// The guard that is false, when `action` is not enabled in `state`.
    fn step(&self, state: &Self::State, action: &Self::Action) -> Result<Self::State, Disabled>;

    /// The same, written into a draft, which may hold the state of another step. The models that
    /// a search spends most of its time in write all their steps in this way.
    ///
    /// # Errors
    /// As [`step`](Spec::step). The draft then holds no state.
    #[inline]
    fn step_into(
        &self,
        state: &Self::State,
        action: &Self::Action,
        next: &mut Draft<Self::State>,
    ) -> Result<(), Disabled> {
        let state = self.step(state, action)?;
        if !next.sleeps() {
            next.put(state);
        }
        Ok(())
    }

    /// The index of the action's class in [`ACTIONS`](Spec::ACTIONS).
    fn class_of(action: &Self::Action) -> usize;

    /// Returns whether these constants leave room for actions of the class of this name. A class
    /// that they leave out is no part of a run: the run is not vacuous when it is never taken.
    fn has(&self, _class: &str) -> bool {
        true
    }

    /// The properties, each with its source.
    fn state_properties(&self) -> Vec<StateProperty<Self>>;

    /// The properties of steps, each with its source.
    fn step_properties(&self) -> Vec<StepProperty<Self>> {
        Vec::new()
    }

    /// The liveness properties, each with its source and its fairness. Without any, the checker
    /// does not store the graph that it decides them on.
    fn temporal_properties(&self) -> Vec<TemporalProperty<Self>> {
        Vec::new()
    }

    /// Returns whether `action` sleeps after `last`: a search may leave it out in a state that
    /// `last` led to, because it reaches the next state as soon in another way. Of two steps that
    /// commute, for example, it need take only one first.
    ///
    /// The other way must stay within the bounds. If it is not shorter, its last action must come
    /// later in a fixed order of the actions, so that no two ways are left out for each other. The
    /// step itself must decide no property of steps. (A debug build with one worker finds out
    /// whether the search reaches the next state.)
    ///
    /// These are the sleep sets of Godefroid 1996, Partial-Order Methods for the Verification of
    /// Concurrent Systems, chapter 5, for one step. All states are found, and all steps counted.
    #[inline]
    fn sleeps_after(&self, _last: &Self::Action, _action: &Self::Action) -> bool {
        false
    }

    /// The processes that are equal, if the model knows some.
    fn symmetry(&self) -> Option<Symmetry<Self::State>> {
        None
    }

    /// Returns whether `state` is explored further. A state outside is checked against the
    /// properties but not counted, as with TLC's `CONSTRAINT`.
    fn within(&self, _state: &Self::State) -> bool {
        true
    }

    /// Returns whether the system may stop in `state`. A state in which no action is enabled is a
    /// deadlock unless it is final.
    fn is_final(&self, _state: &Self::State) -> bool {
        false
    }

    /// Returns whether a program that takes this step at once takes the same action again, because
    /// the model cuts its work into smaller steps.
    fn goes_on(&self, _: &Self::State, _action: &Self::Action, _next: &Self::State) -> bool {
        false
    }

    /// Translates an action from a program's log, if programs may write it in another form than the
    /// model does. `None` takes it as it is.
    fn logged_action(&self, _: &Self::State, _action: &Self::Action) -> Option<Self::Action> {
        None
    }

    /// The lanes of a trace: one name per thread, node or client.
    fn lanes(&self) -> Vec<String> {
        Vec::new()
    }

    /// The lane of an action: an index into [`lanes`](Spec::lanes).
    fn lane_of(&self, _action: &Self::Action) -> Option<usize> {
        None
    }
}

/// Writes `impl stateright::Model` for a [`Spec`]: `spec_model!(Type, State, Action)`. The
/// parameters of a generic model come first: `spec_model!([C: Bound] Type<C>, State<C>, Action)`.
///
/// In this form, `Model::properties` has only the [properties of states](Spec::state_properties).
/// **Stateright then checks no property of steps, and finds no deadlock.**
///
/// `spec_model!(Type, State, Action, all_invariants)` appends each `always` among the
/// [properties of steps](Spec::step_properties), of which there may be 32, and then "no deadlock".
/// The models of this crate use that form. An invariant of steps holds in a state if every step
/// from that state satisfies it, so its counterexample ends just before the wrong step. A step that
/// leaves the bounds is checked too, and is no deadlock. Each such invariant computes all
/// successors of the state again.
///
/// Neither form includes a `sometimes` of steps or a temporal property. `Check::of_spec` of the
/// crate `bisim-checker` decides them all.
#[macro_export]
macro_rules! spec_model {
    (@($properties:path) [$($generics:tt)*] $spec:ty, $state:ty, $action:ty) => {
        impl<$($generics)*> $crate::common::Model for $spec {
            type State = $state;
            type Action = $action;

            fn init_states(&self) -> Vec<Self::State> {
                $crate::common::Spec::initial(self)
            }

            #[inline]
            fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
                $crate::common::Spec::candidates(self, state, actions);
            }

            #[inline]
            fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<$state> {
                $crate::common::Spec::step(self, state, &action).ok()
            }

            fn properties(&self) -> Vec<$crate::common::Property<Self>> {
                $properties(self)
            }

            #[inline]
            fn within_boundary(&self, state: &Self::State) -> bool {
                $crate::common::Spec::within(self, state)
            }
        }
    };
    ([$($generics:tt)*] $spec:ty, $state:ty, $action:ty) => {
        $crate::spec_model!(
            @($crate::common::derived::state_properties) [$($generics)*] $spec, $state, $action
        );
    };
    ([$($generics:tt)*] $spec:ty, $state:ty, $action:ty, all_invariants) => {
        $crate::spec_model!(
            @($crate::common::derived::all_invariants) [$($generics)*] $spec, $state, $action
        );
    };
    ($spec:ty, $state:ty, $action:ty $(, $form:ident)?) => {
        $crate::spec_model!([] $spec, $state, $action $(, $form)?);
    };
}
