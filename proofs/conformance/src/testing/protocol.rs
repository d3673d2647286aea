//! A cluster of protocol nodes with its refinement mapping to a plain model.

use std::fmt::Debug;
use std::sync::Arc;

use bisim::protocol::{NodeId, Protocol};
use serde::Serialize;
use serde_json::Value;
use stateright::Model;

use super::adapter::{Action, Adapter, PlainModel, Shown, State, offered, shown};
use super::properties::Owner;
use super::runs::{Seen, System, states_after};
use crate::cluster::{Checked, Cluster, ClusterAction, ClusterState, Network};
use crate::nodes::{kind_of, kinds};
use crate::refinement::{Failure, LabelledEnd, Refinement};
use crate::report::Reason;
use crate::report::Trace;
use crate::sampling::Walk;

/// The claim that a cluster of nodes refines a model, for [`Test::sample`](super::Test::sample) and
/// [`Test::refine`](super::Test::refine).
pub struct Refines<P: Checked, N: Network<P::Message>, M: Model>(pub(super) Arc<Mapped<P, N, M>>);

impl<P: Checked, N: Network<P::Message>, M: PlainModel> Refines<P, N, M> {
    /// Pairs `cluster` with `model` through a refinement mapping.
    ///
    /// `state` returns the model state that a cluster state stands for. `actions` returns the model
    /// actions for a step that a node has [recorded](bisim::protocol::Out::step): usually one, and
    /// none for a stutter.
    pub fn new<A: IntoIterator<Item = M::Action>>(
        cluster: Cluster<P, N>,
        model: M,
        state: impl Fn(&ClusterState<P, N>) -> M::State + Send + Sync + 'static,
        actions: impl Fn(NodeId, &P::Step) -> A + Send + Sync + 'static,
    ) -> Self {
        Self(Arc::new(Mapped {
            cluster,
            model: Adapter(model),
            state: Box::new(state),
            steps: Box::new(move |node, step| actions(node, step).into_iter().collect()),
            faults: Box::new(|_, _| Vec::new()),
        }))
    }

    /// Maps events that no node records, such as a crash or a lost message, to model actions.
    /// `actions` receives every event with the state before it, and the model takes its results
    /// before the recorded steps. A second call replaces the function.
    #[must_use]
    pub fn with_faults<A: IntoIterator<Item = M::Action>>(
        mut self,
        actions: impl Fn(&ClusterState<P, N>, &ClusterAction<P>) -> A + Send + Sync + 'static,
    ) -> Self {
        let mapped = Arc::get_mut(&mut self.0).expect("only a running check shares the claim");
        mapped.faults = Box::new(move |state, event| actions(state, event).into_iter().collect());
        self
    }
}

type MapState<P, N, S> = dyn Fn(&ClusterState<P, N>) -> S + Send + Sync;
type MapStep<P, A> = dyn Fn(NodeId, &<P as Protocol>::Step) -> Vec<A> + Send + Sync;
type MapFault<P, N, A> = dyn Fn(&ClusterState<P, N>, &ClusterAction<P>) -> Vec<A> + Send + Sync;

/// The fields of `Refines`. This type is private because its [`Refinement`] uses `Adapter`.
pub(super) struct Mapped<P: Checked, N: Network<P::Message>, M: Model> {
    pub(super) cluster: Cluster<P, N>,
    pub(super) model: Adapter<M>,
    state: Box<MapState<P, N, M::State>>,
    steps: Box<MapStep<P, M::Action>>,
    faults: Box<MapFault<P, N, M::Action>>,
}

/// Returns the message for a divergence, and records the failed check in `seen` for shrinking.
fn diverged(seen: &mut Seen, (failure, why): (Failure, Reason)) -> String {
    let why = failure.with(why).to_string();
    match failure {
        // Record no check name for a panic, so that shrinking identifies it by its location.
        Failure::PANIC => why,
        _ => seen.fail(failure.name(), why),
    }
}

/// Converts `value` to JSON, from its `Debug` form if serde fails, as on compound map keys.
fn json(value: &(impl Serialize + Debug)) -> Value {
    serde_json::to_value(value).unwrap_or_else(|_| shown(value))
}

impl<P: Checked, N: Network<P::Message>, M: PlainModel> Refinement for Mapped<P, N, M> {
    type Concrete = Cluster<P, N>;
    type Abstract = Adapter<M>;

    fn name(&self) -> &'static str {
        "the nodes refine the model"
    }

    fn concrete(&self) -> &Cluster<P, N> {
        &self.cluster
    }

    fn specification(&self) -> &Adapter<M> {
        &self.model
    }

    fn map(&self, state: &ClusterState<P, N>) -> State<M> {
        Shown((self.state)(state))
    }

    fn label(
        &self,
        before: &ClusterState<P, N>,
        action: &ClusterAction<P>,
        _after: &ClusterState<P, N>,
    ) -> Vec<Action<M>> {
        self.edge(before, action).map_or_else(Vec::new, |(_, label)| label)
    }

    fn edge(
        &self,
        before: &ClusterState<P, N>,
        action: &ClusterAction<P>,
    ) -> Option<LabelledEnd<Self>> {
        let taken = self.cluster.run(before, action)?;
        if taken.state == *before && taken.steps.is_empty() {
            return None;
        }
        let mut label = (self.faults)(before, action);
        if let Some(node) = action.node() {
            label.extend(taken.steps.iter().flat_map(|step| (self.steps)(node, step)));
        }
        Some((taken.state, label.into_iter().map(Shown).collect()))
    }
}

impl<'c, P: Checked, N: Network<P::Message>, M: PlainModel> System for &'c Mapped<P, N, M> {
    type Action = ClusterAction<P>;
    type Kind = usize;
    type Run = Walk<'c, Mapped<P, N, M>>;

    /// `false`, because a node also handles the events that change nothing or leave the bounds.
    const SKIPS_REFUSED: bool = false;

    fn initial_states(&self) -> usize {
        1
    }

    fn begin(&self, _initial: usize, seen: &mut Seen) -> Result<Self::Run, String> {
        Walk::begin(*self).map_err(|why| diverged(seen, why))
    }

    fn offered(&self, run: &Self::Run) -> Vec<Self::Action> {
        let within = self.cluster.within_boundary(run.state());
        if within { offered(&self.cluster, run.state()) } else { Vec::new() }
    }

    fn kind(action: &Self::Action) -> (usize, u64) {
        let kind = kind_of(action);
        (kind, kinds(false)[kind].1.max(1).into())
    }

    /// Takes `action`. A step out of the boundary is checked and undone, so the case continues.
    fn take(
        &self,
        run: &mut Self::Run,
        action: &mut Self::Action,
        seen: &mut Seen,
    ) -> Result<bool, String> {
        let (before, steps) = (run.state().clone(), run.steps);
        if !run.take(action.clone()).map_err(|why| diverged(seen, why))? {
            return Ok(false);
        }
        seen.steps += run.steps - steps;
        self.evaluate(run, seen)?;
        let is_within = self.cluster.within_boundary(run.state());
        if !is_within {
            run.resume(before, Vec::new());
        }
        Ok(is_within)
    }

    fn evaluate(&self, run: &mut Self::Run, seen: &mut Seen) -> Result<(), String> {
        seen.evaluate(Owner::Cluster, &self.cluster, run.state())?;
        seen.evaluate(Owner::Model, &self.model.0, &(self.state)(run.state()))
    }

    fn trace(&self, initial: usize, actions: &[Self::Action]) -> Trace {
        let first = self.cluster.init_states().swap_remove(initial);
        let steps = states_after(&self.cluster, first.clone(), actions).map(|(action, state)| {
            (json(action), action.node().map(|node| node.0 as usize), json(&state))
        });
        let lanes = (0..self.cluster.len()).map(|node| format!("node {node}"));
        Trace::new(lanes.collect(), json(&first), steps.collect())
    }
}
