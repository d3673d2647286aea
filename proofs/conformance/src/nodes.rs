//! The refinement of a model by shipped nodes. A protocol says only how its states and steps map.

use bisim::protocol::{NodeId, Protocol};
use bisim_models::common::{Model, Spec};
use proptest::strategy::Strategy;

use crate::cluster::{
    Checked, Cluster, ClusterAction, ClusterState, Move, Network, NodeMutation, NodeRefinement,
    Output, Scope, Shared, Site, Situation, Transition,
};
use crate::evidence::{ConformOptions, Mutant};
use crate::refinement::{Edges, Exception, Failure, LabelledEnd, Mismatch, Refinement};
use crate::sampling::{LONGEST, Scheduled, Schedules};
use crate::target::Target;

/// The map from clusters of shipped nodes to their model, and what is explored.
pub trait NodeMapping: Sized + Send + Sync + 'static {
    /// The nodes.
    type Node: Checked;
    /// The model.
    type Model: Spec;
    /// The network between the nodes. It keeps the messages that the map needs.
    type Network: Network<<Self::Node as Protocol>::Message> + Sync;
    /// The bounds of a cluster.
    type Scope: Scope;

    /// The claim in a few words: "the implementation refines rpc".
    const CLAIM: &'static str;
    /// The clusters that are explored exhaustively. The first one takes seconds.
    const EXPLORED: &'static [Self::Scope];
    /// See [`Scheduled::SAMPLED`].
    const SAMPLED: &'static str;
    /// See [`Scheduled::DONE`].
    const DONE: &'static str;
    /// The name of the last node, if the others are its clients.
    const SERVER: Option<&'static str> = None;
    /// See [`Scheduled::LONGEST`].
    const LONGEST: usize = LONGEST;

    /// The cluster within these bounds.
    fn cluster(scope: &Self::Scope) -> NodesOf<Self>;

    /// The model with constants that fit the cluster's.
    fn model(scope: &Self::Scope) -> Self::Model;

    /// The model's state that a cluster's state stands for.
    fn map(nodes: &Nodes<Self>, state: &StateOf<Self>) -> <Self::Model as Model>::State;

    /// The model's actions that a recorded step of a node names, in order; none for a stutter.
    /// `before` is the state before the event in which the step happened.
    fn actions(
        nodes: &Nodes<Self>,
        before: &StateOf<Self>,
        node: NodeId,
        step: &<Self::Node as Protocol>::Step,
    ) -> Vec<ActionOf<Self>>;

    /// The model's action when a node crashes; `before` is its site before the crash. None by
    /// default: all that the model knows of a node is on its disk.
    fn crash(_before: &Site<Self::Node>, _node: NodeId) -> Option<ActionOf<Self>> {
        None
    }

    /// The model's actions when the link between two nodes breaks. None by default: there is none.
    fn link_breaks(_one: NodeId, _other: NodeId) -> Vec<ActionOf<Self>> {
        Vec::new()
    }

    /// Checks the output of a node in the step from `before` to `after`: see
    /// [`Refinement::observe`].
    ///
    /// # Errors
    /// The output that the model does not explain.
    fn observe(
        _nodes: &Nodes<Self>,
        _before: &StateOf<Self>,
        _output: &Output<Self::Node>,
        _after: &StateOf<Self>,
    ) -> Result<(), Mismatch> {
        Ok(())
    }

    /// See [`Scheduled::situations`].
    fn situations() -> Vec<Situation<Self::Node>> {
        Vec::new()
    }

    /// See [`Refinement::exceptions`].
    fn exceptions(_scope: &Self::Scope) -> Vec<Exception<Nodes<Self>>> {
        Vec::new()
    }

    /// The sampled clusters.
    fn scopes() -> impl Strategy<Value = Self::Scope>;

    /// Returns whether the nodes have reached their purpose.
    fn done(state: &StateOf<Self>) -> bool {
        !state.replies.is_empty()
    }
}

/// A cluster of the nodes.
pub type NodesOf<M> = Cluster<<M as NodeMapping>::Node, <M as NodeMapping>::Network>;
/// Its state.
pub type StateOf<M> = ClusterState<<M as NodeMapping>::Node, <M as NodeMapping>::Network>;
/// The actions of the model.
pub type ActionOf<M> = <<M as NodeMapping>::Model as Model>::Action;

/// The claim that a cluster of shipped nodes refines its model.
pub struct Nodes<M: NodeMapping> {
    scope: M::Scope,
    cluster: NodesOf<M>,
    specification: M::Model,
}

impl<M: NodeMapping> Nodes<M> {
    /// The target of the model, with the evidence for the nodes.
    pub fn target(folder: &'static str) -> Target {
        let systems = vec![Schedules::<Self>::boxed(), Edges::<Self>::boxed()];
        Target { systems, ..Target::of::<M::Model>(folder) }
    }

    /// Nodes with a bug, which must fail this check when the smallest cluster is explored.
    pub fn explored(bug: NodeMutation<M::Node>, check: Failure) -> Mutant {
        Edges::<Self>::mutant(bug, Some(M::EXPLORED[0].params()), check)
    }

    /// Nodes with a bug, which must fail this check on random schedules.
    pub fn sampled(bug: NodeMutation<M::Node>, check: Failure) -> Mutant {
        Schedules::<Self>::mutant(bug, check)
    }

    /// The labels of an edge: the model's actions that its steps name.
    fn labels(
        &self,
        before: &StateOf<M>,
        action: &ClusterAction<M::Node>,
        steps: &[<M::Node as Protocol>::Step],
    ) -> Vec<ActionOf<M>> {
        match (action, action.node()) {
            (ClusterAction::Crash { node }, _) => {
                M::crash(&before.sites[node.0 as usize], *node).into_iter().collect()
            }
            (ClusterAction::Network(Move::Break(one, other)), _) => M::link_breaks(*one, *other),
            (_, Some(node)) => {
                steps.iter().flat_map(|step| M::actions(self, before, node, step)).collect()
            }
            (_, None) => Vec::new(),
        }
    }
}

impl<M: NodeMapping> Refinement for Nodes<M> {
    type Concrete = NodesOf<M>;
    type Abstract = M::Model;

    fn name(&self) -> &'static str {
        M::CLAIM
    }

    fn concrete(&self) -> &NodesOf<M> {
        &self.cluster
    }

    fn specification(&self) -> &M::Model {
        &self.specification
    }

    fn map(&self, state: &StateOf<M>) -> <M::Model as Model>::State {
        M::map(self, state)
    }

    fn label(
        &self,
        before: &StateOf<M>,
        action: &ClusterAction<M::Node>,
        _after: &StateOf<M>,
    ) -> Vec<ActionOf<M>> {
        let steps = self.cluster.run(before, action).map(|transition| transition.steps);
        self.labels(before, action, &steps.unwrap_or_default())
    }

    /// One run gives both.
    fn edge(
        &self,
        before: &StateOf<M>,
        action: &ClusterAction<M::Node>,
    ) -> Option<LabelledEnd<Self>> {
        let Transition { state, steps, .. } = self.cluster.run(before, action)?;
        let label = self.labels(before, action, &steps);
        (state != *before || !steps.is_empty()).then_some((state, label))
    }

    fn observe(
        &self,
        before: &StateOf<M>,
        action: &ClusterAction<M::Node>,
        after: &StateOf<M>,
    ) -> Result<(), Mismatch> {
        let output = self.cluster.output(before, action);
        output.map_or(Ok(()), |output| M::observe(self, before, &output, after))
    }

    fn exceptions(&self) -> Vec<Exception<Self>> {
        M::exceptions(&self.scope)
    }

    fn lanes(&self) -> Vec<String> {
        let server = self.cluster.len() - 1;
        let lane = |node| match M::SERVER {
            Some(name) if node == server => name.to_owned(),
            Some(_) => format!("client {node}"),
            None => format!("node {node}"),
        };
        (0..=server).map(lane).collect()
    }

    fn lane_of(&self, action: &ClusterAction<M::Node>) -> Option<usize> {
        action.node().map(|node| node.0 as usize)
    }
}

impl<M: NodeMapping> NodeRefinement for Nodes<M> {
    type Node = M::Node;
    type Scope = M::Scope;

    fn new(scope: M::Scope, bug: Option<NodeMutation<M::Node>>) -> Self {
        let (cluster, specification) = (M::cluster(&scope).mutated(bug), M::model(&scope));
        Self { scope, cluster, specification }
    }

    fn memoized(self) -> Self {
        Self { cluster: self.cluster.memoized(), ..self }
    }

    fn scope(&self) -> &M::Scope {
        &self.scope
    }

    fn bounds(options: &ConformOptions) -> Vec<M::Scope> {
        let explored = match (options.exhaustive, options.quick) {
            (_, true) => &M::EXPLORED[..1],
            (true, false) => M::EXPLORED,
            (false, false) => &[],
        };
        explored.to_vec()
    }
}

impl<M: NodeMapping> Scheduled for Nodes<M> {
    const SAMPLED: &'static str = M::SAMPLED;
    const DONE: &'static str = M::DONE;
    const KINDS: &'static [(&'static str, u32)] = &kinds(M::Network::ARE_LINKS);
    const LONGEST: usize = M::LONGEST;

    fn kind_of(action: &ClusterAction<M::Node>) -> usize {
        kind_of(action)
    }

    fn scopes() -> impl Strategy<Value = M::Scope> {
        M::scopes()
    }

    fn done(&self, state: &StateOf<M>) -> bool {
        M::done(state)
    }

    fn situations() -> Vec<Situation<M::Node>> {
        M::situations()
    }

    fn sites(state: &StateOf<M>) -> &[Shared<Site<M::Node>>] {
        &state.sites
    }

    fn cluster_action(action: &ClusterAction<M::Node>) -> Option<&ClusterAction<M::Node>> {
        Some(action)
    }
}

/// The kinds of a cluster's actions, each with the usual weight: see [`Scheduled::KINDS`]. Links
/// lose messages only when they break, and the clusters that have them write at once.
pub const fn kinds(are_links: bool) -> [(&'static str, u32); 9] {
    let (faults, links) = if are_links { (0, 1) } else { (1, 0) };
    [
        ("delivered", 48),
        ("duplicated", 6 * faults),
        ("dropped", 8 * faults),
        ("made durable", 28 * faults),
        ("timers fired", 4),
        ("requests", 12),
        ("crashes", 1),
        ("restarts", 3),
        ("links broken", links),
    ]
}

/// The kind of an action: an index into [`kinds`].
pub fn kind_of<P: Checked>(action: &ClusterAction<P>) -> usize {
    match action {
        ClusterAction::Network(Move::Deliver(_) | Move::Tell { .. }) => 0,
        ClusterAction::Network(Move::Duplicate(_) | Move::Copy(_)) => 1,
        ClusterAction::Network(Move::Drop(_)) => 2,
        ClusterAction::Durable { .. } => 3,
        ClusterAction::Fire { .. } => 4,
        ClusterAction::Request { .. } => 5,
        ClusterAction::Crash { .. } => 6,
        ClusterAction::Restart { .. } => 7,
        ClusterAction::Network(Move::Break(..)) => 8,
    }
}
