//! A model with one more step: a node takes or installs the snapshot of a decided prefix.

use bisim_models::common::{
    Disabled, Parameter, ParameterError, Params, Spec, StateProperty, Value,
};
use bisim_models::{action_classes, spec_model};
use bisim_prover::{Shadow, Specification};
use serde::{Deserialize, Serialize};

use crate::shared::ties::{Checked, Exhausted, Settings, Tie};

/// The rules of a model's snapshots, and their transitions in its specification.
pub(crate) trait Snapshots: Tie {
    /// The snapshots that messages report, if the model's own messages cannot hold them.
    type Reports: Value + Default;

    /// Returns the number of nodes, and the length of the longest log.
    fn extent(&self) -> (u8, u8);

    /// Takes an action of the base model in a state with snapshots.
    fn take(
        &self,
        state: &Extended<Self>,
        action: &Self::Action,
    ) -> Result<Extended<Self>, Disabled>;

    /// Returns the model's variables after a node's snapshot has grown to `length` entries.
    fn install(
        &self,
        state: &Extended<Self>,
        node: u8,
        length: u8,
    ) -> Result<Self::State, Disabled>;

    /// Fires the specification's transitions that correspond to [`take`](Self::take).
    fn label_take(
        &self,
        state: &Extended<Self>,
        action: &Self::Action,
        next: &Self::State,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        self.label(&state.base, action, next, shadow)
    }

    /// Fires the specification's transitions that correspond to [`install`](Self::install).
    fn label_install(
        &self,
        state: &Extended<Self>,
        node: u8,
        length: u8,
        shadow: &mut Shadow<'_>,
    ) -> Checked;

    /// Compares the model's snapshots with those in `shadow`, the specification's state.
    fn compare_snapshots(state: &Extended<Self>, shadow: &Shadow<'_>) -> Checked;
}

/// The model `M`, extended by an action that takes or installs a snapshot.
#[derive(Clone)]
pub(crate) struct WithSnapshots<M>(pub(crate) M);

/// The state of a model with snapshots.
pub(crate) type Extended<M> = State<<M as stateright::Model>::State, <M as Snapshots>::Reports>;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct State<S, R> {
    pub(crate) base: S,
    /// The length of each node's snapshot.
    pub(crate) snapshots: Vec<u8>,
    pub(crate) reports: R,
}

impl<S, R: Clone> State<S, R> {
    /// Returns a copy of this state in which `base` replaces the base model's state.
    pub(crate) fn with(&self, base: S) -> Self {
        Self { base, snapshots: self.snapshots.clone(), reports: self.reports.clone() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Action<A> {
    Snapshot {
        node: u8,
        length: u8,
    },
    #[serde(untagged)]
    Step(A),
}

spec_model!([M: Snapshots] WithSnapshots<M>, Extended<M>, Action<M::Action>);

impl<M: Snapshots> Spec for WithSnapshots<M> {
    const NAME: &'static str = M::NAME;
    const PARAMETERS: &'static [Parameter] = M::PARAMETERS;

    action_classes! { Snapshot: "extension", Step: "the model without snapshots" }

    fn new(params: &Params) -> Result<Self, ParameterError> {
        M::new(params).map(Self)
    }

    fn initial(&self) -> Vec<Extended<M>> {
        let none = || vec![0; self.0.extent().0.into()];
        let extend = |base| State { base, snapshots: none(), reports: M::Reports::default() };
        self.0.initial().into_iter().map(extend).collect()
    }

    fn candidates(&self, state: &Extended<M>, actions: &mut Vec<Self::Action>) {
        let mut steps = Vec::new();
        self.0.candidates(&state.base, &mut steps);
        actions.extend(steps.into_iter().map(Action::Step));
        let (nodes, longest) = self.0.extent();
        for node in 0..nodes {
            actions.extend((1..=longest).map(|length| Action::Snapshot { node, length }));
        }
    }

    fn step(&self, state: &Extended<M>, action: &Self::Action) -> Result<Extended<M>, Disabled> {
        match *action {
            Action::Step(ref step) => self.0.take(state, step),
            Action::Snapshot { node, length } => {
                if state.snapshots.get(usize::from(node)).is_none_or(|own| length <= *own) {
                    return Err(Disabled("a snapshot only grows"));
                }
                let mut next = state.with(self.0.install(state, node, length)?);
                next.snapshots[usize::from(node)] = length;
                Ok(next)
            }
        }
    }

    /// Returns no properties. The theorem's invariants are checked on the specification instead.
    fn state_properties(&self) -> Vec<StateProperty<Self>> {
        Vec::new()
    }

    fn within(&self, state: &Extended<M>) -> bool {
        self.0.within(&state.base)
    }
}

impl<M: Snapshots> Tie for WithSnapshots<M> {
    const EXPLORED: Settings = M::EXPLORED;
    const REFINED: &'static [Exhausted] = M::REFINED;
    const WALKED: &'static [Settings] = M::WALKED;
    const CHOICES: usize = M::CHOICES;

    fn start<'a>(
        &self,
        spec: &'a Specification,
        state: &Extended<M>,
    ) -> Result<Shadow<'a>, String> {
        self.0.start(spec, &state.base)
    }

    fn label(
        &self,
        state: &Extended<M>,
        action: &Self::Action,
        next: &Extended<M>,
        shadow: &mut Shadow<'_>,
    ) -> Checked {
        match *action {
            Action::Step(ref step) => self.0.label_take(state, step, &next.base, shadow),
            Action::Snapshot { node, length } => self.0.label_install(state, node, length, shadow),
        }
    }

    fn compare(&self, state: &Extended<M>, shadow: &Shadow<'_>) -> Checked {
        self.0.compare(&state.base, shadow)?;
        M::compare_snapshots(state, shadow)
    }

    fn weight(state: &Extended<M>, action: &Self::Action) -> u64 {
        match action {
            Action::Step(step) => M::weight(&state.base, step),
            Action::Snapshot { .. } => 40,
        }
    }

    fn is_fault(state: &Extended<M>, action: &Self::Action) -> bool {
        matches!(action, Action::Step(step) if M::is_fault(&state.base, step))
    }

    /// Applies the base model's symmetry reduction only if all snapshots are equal and unreported.
    fn representative(&self, state: &Extended<M>) -> Extended<M> {
        let are_equal = state.snapshots.windows(2).all(|pair| pair[0] == pair[1]);
        match are_equal && state.reports == M::Reports::default() {
            true => state.with(self.0.representative(&state.base)),
            false => state.clone(),
        }
    }

    fn start_run<'a>(
        &self,
        spec: &'a Specification,
        run: &[Extended<M>],
    ) -> Result<Shadow<'a>, String> {
        self.0.start_run(spec, &run.iter().map(|state| state.base.clone()).collect::<Vec<_>>())
    }
}
