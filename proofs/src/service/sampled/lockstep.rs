//! A cluster and its model as one system, which the suite's sampler runs, shrinks and replays.

use bisim_models::common::{Params, Preset, SmallSet};
use proptest::strategy::Strategy;
use serde::Serialize;
use stateright::Model;

use super::action::{Action, KINDS, KINDS_WITHOUT_STALLS};
use super::bounds::STEPS;
use super::network::Wires;
use super::users::Users;
use super::world::{Run, World};
use super::{Bounds, Code, Mapping, Node, Turn, restart};
use crate::cluster::{Cluster, ClusterAction, NodeRefinement, Shared, Site, Situation};
use crate::evidence::ConformOptions;
use crate::refinement::{Mismatch, Refinement};
use crate::sampling::Scheduled;

/// The refinement check of a cluster of the service's members against the model `M`.
pub(crate) struct Members<M> {
    bounds: Bounds,
    driver: Cluster<Node, Wires>,
    model: M,
}

/// The joint state of the cluster and the model. Traces show only the model's state, `image`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(transparent)]
pub(crate) struct State<S, A, K> {
    image: S,
    #[serde(skip)]
    world: World,
    #[serde(skip)]
    memory: K,
    /// The model's actions since the last state. The last one may be disabled.
    #[serde(skip)]
    label: Vec<A>,
    /// The check that the last event has failed, and the reason.
    #[serde(skip)]
    mismatch: Option<(&'static str, String)>,
}

type StateOf<M> = State<<M as Model>::State, <M as Model>::Action, <M as Mapping>::Memory>;

/// A model that runs in lockstep with the cluster, and records the actions that it takes.
pub(crate) struct Follower<'a, M: Mapping> {
    pub(crate) spec: &'a M,
    pub(crate) state: M::State,
    label: Vec<M::Action>,
}

impl<M: Mapping> Follower<'_, M> {
    /// Records `action` and applies it to the model's state. Returns `None` if it is disabled.
    pub(crate) fn take(&mut self, action: M::Action) -> Option<()> {
        let next = self.spec.step(&self.state, &action);
        self.label.push(action);
        next.ok().map(|next| self.state = next)
    }
}

impl<M: Mapping> Model for Members<M> {
    type State = StateOf<M>;
    type Action = Action;

    fn init_states(&self) -> Vec<StateOf<M>> {
        let (cluster, image) =
            (self.driver.init_states().remove(0), self.model.initial().remove(0));
        let (partition, stalled) = (SmallSet::EMPTY, SmallSet::EMPTY);
        let world = World { cluster, users: Users::default(), partition, stalled };
        vec![State { image, world, memory: Default::default(), label: Vec::new(), mismatch: None }]
    }

    fn actions(&self, state: &StateOf<M>, actions: &mut Vec<Action>) {
        let mut events = Vec::new();
        self.driver.actions(&state.world.cluster, &mut events);
        actions.extend(events.into_iter().map(Action::Event));
        state.world.offer(&self.bounds, actions);
    }

    fn next_state(&self, state: &StateOf<M>, action: Action) -> Option<StateOf<M>> {
        state.world.allows(&self.bounds, &action).then_some(())?;
        let (mut world, mut memory) = (state.world.clone(), state.memory.clone());
        let mut model = Follower { spec: &self.model, state: state.image.clone(), label: vec![] };
        let mut mismatch = None;
        let check = &mut |turn: &Turn<'_>, users: &mut Users| {
            M::follow(turn, &mut memory, &mut model)?;
            let compare = |node| self.model.compare(&model.state, turn, node);
            let result = turn.node.map_or(Ok(()), compare).and_then(|()| users.observe(turn));
            let result = result.and_then(|()| restart::check(turn));
            result.map_err(|found| mismatch = Some((found.check, found.why))).ok()
        };
        let has_failed =
            Run { driver: &self.driver, world: &mut world, check }.take(&action).is_none();
        let Follower { state: image, label, .. } = model;
        (has_failed || world != state.world).then_some(State {
            image,
            world,
            memory,
            label,
            mismatch,
        })
    }
}

impl<M: Mapping> Refinement for Members<M> {
    type Concrete = Self;
    type Abstract = M;

    fn name(&self) -> &'static str {
        M::CLAIM
    }

    fn concrete(&self) -> &Self {
        self
    }

    fn specification(&self) -> &M {
        &self.model
    }

    fn map(&self, state: &StateOf<M>) -> M::State {
        state.image.clone()
    }

    fn label(&self, _: &StateOf<M>, _: &Action, after: &StateOf<M>) -> Vec<M::Action> {
        after.label.clone()
    }

    fn observe(&self, _: &StateOf<M>, _: &Action, after: &StateOf<M>) -> Result<(), Mismatch> {
        let Some((check, why)) = &after.mismatch else { return Ok(()) };
        Mismatch::unless(false, check, || why.clone())
    }

    fn lanes(&self) -> Vec<String> {
        (0..self.bounds.nodes).map(|node| format!("node {node}")).collect()
    }

    fn lane_of(&self, action: &Action) -> Option<usize> {
        action.node().map(|node| node.0 as usize)
    }
}

impl<M: Mapping> NodeRefinement for Members<M> {
    type Node = Node;
    type Scope = Bounds;

    fn new(bounds: Bounds, bug: Option<Code>) -> Self {
        let params = Params::preset(M::PARAMETERS, Preset::Standard);
        let params = params.with("nodes", bounds.nodes).with("founders", bounds.founders);
        let model = M::new(&M::constants(params)).expect("every cluster has a model");
        let driver = bounds.cluster_of(|node| node.with_steps_per_event(STEPS));
        Self { bounds, driver: driver.mutated(bug), model }
    }

    fn memoized(self) -> Self {
        self
    }

    fn scope(&self) -> &Bounds {
        &self.bounds
    }

    /// Returns no bounds: even one membership change is too deep for an exhaustive search.
    fn bounds(_: &ConformOptions) -> Vec<Bounds> {
        Vec::new()
    }
}

impl<M: Mapping> Scheduled for Members<M> {
    const SAMPLED: &'static str = "2 to 5 members with Raft, Zab or Multi-Paxos";
    const DONE: &'static str = "a user saw a command";
    const KINDS: &'static [(&'static str, u32)] =
        if M::STALLS { KINDS } else { KINDS_WITHOUT_STALLS };

    fn kind_of(action: &Action) -> usize {
        action.kind()
    }

    fn scopes() -> impl Strategy<Value = Bounds> {
        Bounds::any(M::CHANGES)
    }

    fn done(&self, state: &StateOf<M>) -> bool {
        !state.world.users.seen.is_empty()
    }

    fn situations() -> Vec<Situation<Node>> {
        M::situations()
    }

    fn sites(state: &StateOf<M>) -> &[Shared<Site<Node>>] {
        &state.world.cluster.sites
    }

    fn cluster_action(action: &Action) -> Option<&ClusterAction<Node>> {
        if let Action::Event(event) = action { Some(event) } else { None }
    }
}
