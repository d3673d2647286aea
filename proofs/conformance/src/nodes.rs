//! Checks that a cluster of real protocol nodes refines its model. To check a protocol, implement
//! [`NodeMapping`], which maps the cluster's states and steps to those of the model.

use bisim::protocol::{NodeId, Protocol};
use bisim_models::common::{Model, Spec};
use proptest::strategy::Strategy;

use crate::cluster::{
    Checked, Cluster, ClusterAction, ClusterState, Move, Network, NodeMutation, NodeRefinement,
    Output, Scope, Shared, Site, Situation, Transition,
};
use crate::evidence::{ConformOptions, Mutant};
use crate::refinement::{Edges, Exception, Failure, LabelledEnd, Mismatch, Refinement};
use crate::report::NodeEvent;
use crate::sampling::{LONGEST, Scheduled, Schedules};
use crate::target::Target;

/// The refinement mapping from a cluster of protocol nodes to its model, and the clusters to check.
pub trait NodeMapping: Sized + Send + Sync + 'static {
    /// The protocol that each node runs: the implementation under test.
    type Node: Checked;
    /// The model that the cluster must refine.
    type Model: Spec;
    /// The network between the nodes. It must keep the messages that [`map`](Self::map) reads.
    type Network: Network<<Self::Node as Protocol>::Message> + Sync;
    /// The bounds of a cluster, such as its numbers of nodes and crashes.
    type Scope: Scope;

    /// The checked claim as reports print it, such as "the implementation refines rpc".
    const CLAIM: &'static str;
    /// The bounds of the clusters to explore exhaustively. A quick run explores only the first.
    const EXPLORED: &'static [Self::Scope];
    /// A short description, for reports, of the clusters that random schedules run on.
    const SAMPLED: &'static str;
    /// The goal that [`done`](Self::done) tests, in words, such as "a client was answered".
    const DONE: &'static str;
    /// The last node's name in traces if it is a server for the others, or `None` if all are peers.
    const SERVER: Option<&'static str> = None;
    /// The maximum length of a random schedule, in choices of an action.
    const LONGEST: usize = LONGEST;

    /// Creates the cluster of nodes for the bounds `scope`.
    fn cluster(scope: &Self::Scope) -> NodesOf<Self>;

    /// Creates the model whose constants match the cluster with the bounds `scope`.
    fn model(scope: &Self::Scope) -> Self::Model;

    /// Returns the model state that the cluster state `state` corresponds to.
    fn map(nodes: &Nodes<Self>, state: &StateOf<Self>) -> <Self::Model as Model>::State;

    /// Returns the model actions that correspond to a `step` recorded by `node`, in order, or none
    /// for a stuttering step. `before` is the cluster's state before the event.
    fn actions(
        nodes: &Nodes<Self>,
        before: &StateOf<Self>,
        node: NodeId,
        step: &<Self::Node as Protocol>::Step,
    ) -> Vec<ActionOf<Self>>;

    /// Returns the model action for a crash of a node, given the node and its disk before the
    /// crash. The default is `None`, a stuttering step, which suits a model of durable state only.
    fn crash(_before: &Site<Self::Node>, _node: NodeId) -> Option<ActionOf<Self>> {
        None
    }

    /// Returns the model actions for a break of the link between two nodes. Defaults to none.
    fn link_breaks(_one: NodeId, _other: NodeId) -> Vec<ActionOf<Self>> {
        Vec::new()
    }

    /// Checks a node's output, such as its replies, in the step from `before` to `after`: see
    /// [`Refinement::observe`]. The default accepts all output.
    ///
    /// # Errors
    /// Returns a [`Mismatch`] if the model does not allow the output.
    fn observe(
        _nodes: &Nodes<Self>,
        _before: &StateOf<Self>,
        _output: &Output<Self::Node>,
        _after: &StateOf<Self>,
    ) -> Result<(), Mismatch> {
        Ok(())
    }

    /// Returns the coverage goals: rare cases that random schedules must reach. Defaults to none.
    fn situations() -> Vec<Situation<Self::Node>> {
        Vec::new()
    }

    /// Returns the classes of model actions that the nodes omit on purpose, and that the coverage
    /// check therefore does not require. Defaults to none.
    fn exceptions(_scope: &Self::Scope) -> Vec<Exception<Nodes<Self>>> {
        Vec::new()
    }

    /// Returns the proptest strategy that generates the cluster bounds for random schedules.
    fn scopes() -> impl Strategy<Value = Self::Scope>;

    /// Returns whether a run has reached its goal, by default that some client has had a reply.
    fn done(state: &StateOf<Self>) -> bool {
        !state.replies.is_empty()
    }
}

/// The type of the cluster that the mapping `M` checks.
pub type NodesOf<M> = Cluster<<M as NodeMapping>::Node, <M as NodeMapping>::Network>;
/// The state of the cluster that the mapping `M` checks.
pub type StateOf<M> = ClusterState<<M as NodeMapping>::Node, <M as NodeMapping>::Network>;
/// An action of the model that the mapping `M` maps to.
pub type ActionOf<M> = <<M as NodeMapping>::Model as Model>::Action;

/// The check that a cluster of protocol nodes refines its model under the mapping `M`.
pub struct Nodes<M: NodeMapping> {
    scope: M::Scope,
    cluster: NodesOf<M>,
    specification: M::Model,
}

impl<M: NodeMapping> Nodes<M> {
    /// Creates the suite's entry for this algorithm, with a random and an exhaustive refinement
    /// check. `folder` is the directory that it shares with related algorithms, such as `lock`.
    pub fn target(folder: &'static str) -> Target {
        let systems = vec![Schedules::<Self>::boxed(), Edges::<Self>::boxed()];
        Target { systems, ..Target::of::<M::Model>(folder) }
    }

    /// Creates a mutant with `bug` that must fail `check` in an exhaustive search of the first
    /// cluster of `M::EXPLORED`.
    pub fn explored(bug: NodeMutation<M::Node>, check: Failure) -> Mutant {
        Edges::<Self>::mutant(bug, Some(M::EXPLORED[0].params()), check)
    }

    /// Creates a mutant with `bug` that must fail `check` on some random schedule.
    pub fn sampled(bug: NodeMutation<M::Node>, check: Failure) -> Mutant {
        Schedules::<Self>::mutant(bug, check)
    }

    /// Returns the model actions for a cluster `action` in which a node has recorded `steps`.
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

    /// Computes the next state and the model actions together, in one run of the node.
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

    fn node_event(
        &self,
        before: &StateOf<M>,
        action: &ClusterAction<M::Node>,
    ) -> Option<NodeEvent> {
        self.cluster.node_event(before, action)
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

    #[inline]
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

/// Returns the name and default weight of each kind of cluster action: see [`Scheduled::KINDS`].
/// With `are_links`, links break, but no single message is lost and no write stays pending.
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

/// Returns the kind of `action`, as an index into the array that [`kinds`] returns.
#[inline]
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
