//! A model of a lock with one more step: a futex wait returns although no thread has woken it.
//!
//! The kernel may do that at any time. So the locks' theorems are tied to this extension. The
//! models themselves leave the step out: a sleeper could always take it, so a lost wake-up would no
//! longer be a deadlock.

use bisim_models::common::{Disabled, Parameter, ParameterError, Params, Spec, StateProperty};
use bisim_models::{action_classes, spec_model};
use bisim_prover::{Shadow, Specification};
use serde::{Deserialize, Serialize};

use crate::shared::ties::{Checked, Settings, Tie, elements};

/// A model whose specification has the transition `wake_spuriously`.
pub(super) trait Sleepers: Tie {
    /// Returns the number of threads.
    fn threads(state: &Self::State) -> usize;

    /// Returns the state after `thread` wakes up, or `None` if it is not asleep.
    fn woken(state: &Self::State, thread: usize) -> Option<Self::State>;
}

#[derive(Clone)]
pub(super) struct WithSpuriousWakeUps<M>(M);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Action<A> {
    WakeSpuriously {
        thread: usize,
    },
    #[serde(untagged)]
    Step(A),
}

spec_model!([M: Sleepers] WithSpuriousWakeUps<M>, M::State, Action<M::Action>);

impl<M: Sleepers> Spec for WithSpuriousWakeUps<M> {
    const NAME: &'static str = M::NAME;
    const PARAMETERS: &'static [Parameter] = M::PARAMETERS;

    action_classes! { WakeSpuriously: "futex(2), FUTEX_WAIT", Step: "the model itself" }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        M::new(params).map(Self)
    }

    fn initial(&self) -> Vec<M::State> {
        self.0.initial()
    }

    fn candidates(&self, state: &M::State, actions: &mut Vec<Self::Action>) {
        let mut steps = Vec::new();
        self.0.candidates(state, &mut steps);
        actions.extend(steps.into_iter().map(Action::Step));
        actions.extend((0..M::threads(state)).map(|thread| Action::WakeSpuriously { thread }));
    }

    fn step(&self, state: &M::State, action: &Self::Action) -> Result<M::State, Disabled> {
        match *action {
            Action::Step(ref step) => self.0.step(state, step),
            Action::WakeSpuriously { thread } => {
                M::woken(state, thread).ok_or(Disabled("the thread does not sleep"))
            }
        }
    }

    /// Returns no properties, because the specification's invariants are checked instead.
    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        Vec::new()
    }
}

impl<M: Sleepers> Tie for WithSpuriousWakeUps<M> {
    const EXPLORED: Settings = M::EXPLORED;
    const WALKED: &'static [Settings] = M::WALKED;

    fn start<'a>(&self, spec: &'a Specification, state: &M::State) -> Result<Shadow<'a>, String> {
        self.0.start(spec, state)
    }

    fn label(
        &self,
        state: &M::State,
        action: &Self::Action,
        next: &M::State,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        match *action {
            Action::Step(ref step) => self.0.label(state, step, next, shadow),
            Action::WakeSpuriously { thread } => shadow.fire("wake_spuriously", elements![thread]),
        }
    }

    fn compare(&self, state: &M::State, shadow: &Shadow<'_>) -> Checked {
        self.0.compare(state, shadow)
    }

    /// Makes random walks choose a spurious wake-up less often than the model's own steps.
    fn weight(state: &M::State, action: &Self::Action) -> u64 {
        match action {
            Action::Step(step) => 4 * M::weight(state, step),
            Action::WakeSpuriously { .. } => 1,
        }
    }
}
