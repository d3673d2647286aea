//! Checks that consensus nodes which compact their logs refine a model with snapshots.

use bisim::consensus::{Consensus as _, Log, LogIndex};
use bisim::protocol::{Effect, Effects, NodeId, WriteId};
use proptest::prop_oneof;
use proptest::strategy::Strategy;
use serde::{Deserialize, Serialize};
use stateright::Model;

use super::model::{self, State};
use super::{Extended, Snapshots, WithSnapshots, state_of};
use crate::cluster::{
    Bounds, Checked, ClusterAction, Network as _, NodeMapping, NodeMutation, NodeRefinement, Nodes,
    Pending, Shared, Site, Situation, StateOf, kind_of, kinds, small,
};
use crate::evidence::ConformOptions;
use crate::refinement::{AbstractAction, LabelledEnd, Mismatch, Refinement};
use crate::report::NodeEvent;
use crate::sampling::Scheduled;
use crate::shared::consensus::Core;

/// The part of a refinement mapping that concerns snapshots.
pub(crate) trait SnapshotMapping:
    NodeMapping<Node: Core<Command = u64>, Model: Snapshots, Scope = Bounds>
{
    /// Whether a write's `Snapshot` action precedes the other model actions of that write.
    const INSTALLS_FIRST: bool;

    /// Returns the length of the model's snapshot for a log on a disk.
    fn snapshot(log: &Log<u64>) -> LogIndex;

    /// Returns the snapshots that messages have reported.
    fn reports(state: &StateOf<Self>) -> <Self::Model as Snapshots>::Reports;

    /// Returns a mutation that makes nodes act as if commands were large. Sampled ones are small.
    fn large_commands() -> Option<NodeMutation<Self::Node>> {
        None
    }

    /// Returns the situations that a sample with snapshots must reach.
    fn snapshot_situations() -> Vec<Situation<Self::Node>>;
}

/// The cluster of the refinement mapping `M`, extended by an action that compacts a node's log.
// With the bound `SnapshotMapping` here, rustdoc 1.100 crashes as it derives the auto traits.
pub(crate) struct Compacting<M: NodeMapping> {
    nodes: Nodes<M>,
    model: WithSnapshots<M::Model>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(bound = "P: Checked")]
pub(crate) enum Action<P: Checked> {
    /// A node takes a snapshot up to a decided index, and keeps some entries before it.
    Compact { node: NodeId, last: u64, kept: u64 },
    #[serde(untagged)]
    Cluster(ClusterAction<P>),
}

/// The index of compactions among the kinds of actions.
const COMPACTS: usize = kinds(false).len();

impl<M: SnapshotMapping> Compacting<M> {
    fn compact(&self, state: &StateOf<M>, id: NodeId, last: u64, kept: u64) -> Option<StateOf<M>> {
        let mut site = Site::clone(state.sites.get(id.0 as usize)?);
        let node =
            site.node.as_mut().filter(|of| of.snapshot().0 < last && last <= of.decided())?;
        let next_write = WriteId(site.pending.last().map_or(0, |write| write.id.0 + 1));
        let mut effects = Effects::<M::Node>::naming_from(next_write, None);
        node.compact(last, state_of(node.memory()?.1, last), kept, &mut effects);
        for effect in effects.drain() {
            let Effect::Write { id, record, behind } = effect else {
                unreachable!("a compaction only writes")
            };
            let (messages, replies, steps, before) = Default::default();
            site.pending.push(Pending { id, record, behind, messages, replies, steps, before });
        }
        let mut state = state.clone();
        state.sites[id.0 as usize] = Shared::new(site);
        // Clusters with ordered links make all writes durable at once, so complete this one too.
        match M::Network::ARE_LINKS {
            true => self.nodes.concrete().next_state(&state, ClusterAction::Durable { node: id }),
            false => Some(state),
        }
    }

    fn snapshots(state: &StateOf<M>) -> impl Iterator<Item = u8> {
        state.sites.iter().map(|site| small(M::snapshot(M::Node::stored(&site.disk).1).0))
    }
}

impl<M: SnapshotMapping> Model for Compacting<M> {
    type State = StateOf<M>;
    type Action = Action<M::Node>;

    fn init_states(&self) -> Vec<StateOf<M>> {
        self.nodes.concrete().init_states()
    }

    fn actions(&self, state: &StateOf<M>, actions: &mut Vec<Self::Action>) {
        let mut usual = Vec::new();
        self.nodes.concrete().actions(state, &mut usual);
        actions.extend(usual.into_iter().map(Action::Cluster));
        for (node, site) in (0..).map(NodeId).zip(&state.sites) {
            for last in site.node.iter().flat_map(|core| core.snapshot().0 + 1..=core.decided()) {
                actions.extend([0, 1].map(|kept| Action::Compact { node, last, kept }));
            }
        }
    }

    fn next_state(&self, state: &StateOf<M>, action: Self::Action) -> Option<StateOf<M>> {
        self.edge(state, &action).map(|(next, _)| next)
    }
}

impl<M: SnapshotMapping> Refinement for Compacting<M> {
    type Concrete = Self;
    type Abstract = WithSnapshots<M::Model>;

    fn name(&self) -> &'static str {
        M::CLAIM
    }

    fn concrete(&self) -> &Self {
        self
    }

    fn specification(&self) -> &Self::Abstract {
        &self.model
    }

    fn map(&self, state: &StateOf<M>) -> Extended<M::Model> {
        let snapshots = Self::snapshots(state).collect();
        State { base: self.nodes.map(state), snapshots, reports: M::reports(state) }
    }

    fn label(
        &self,
        before: &StateOf<M>,
        action: &Action<M::Node>,
        _: &StateOf<M>,
    ) -> Vec<AbstractAction<Self>> {
        self.edge(before, action).map_or_else(Vec::new, |(_, label)| label)
    }

    /// Takes a step. Nodes do not report snapshots, so a changed one on disk maps to `Snapshot`.
    fn edge(&self, before: &StateOf<M>, action: &Action<M::Node>) -> Option<LabelledEnd<Self>> {
        let (after, steps) = match *action {
            Action::Cluster(ref action) => self.nodes.edge(before, action)?,
            Action::Compact { node, last, kept } => {
                (self.compact(before, node, last, kept)?, Vec::new())
            }
        };
        let mut label: Vec<_> = steps.into_iter().map(model::Action::Step).collect();
        for (node, (old, length)) in (0..).zip(Self::snapshots(before).zip(Self::snapshots(&after)))
        {
            if length != old {
                let place = if M::INSTALLS_FIRST { 0 } else { label.len() };
                label.insert(place, model::Action::Snapshot { node, length });
            }
        }
        Some((after, label))
    }

    fn observe(
        &self,
        before: &StateOf<M>,
        action: &Action<M::Node>,
        after: &StateOf<M>,
    ) -> Result<(), Mismatch> {
        let Action::Cluster(action) = action else { return Ok(()) };
        let sites = before.sites.iter().zip(&after.sites);
        for (old, new) in sites.filter_map(|(old, new)| old.node.as_ref().zip(new.node.as_ref())) {
            let last = new.snapshot().0;
            let is_news =
                last == old.snapshot().0 || (old.decided()..=new.decided()).contains(&last);
            Mismatch::unless(is_news, "an installed snapshot is newly decided", || {
                format!(
                    "the node installs a snapshot up to index {last}, which it has not newly \
                     decided; its decided index was {}",
                    old.decided()
                )
            })?;
        }
        self.nodes.observe(before, action, after)
    }

    fn node_event(&self, before: &StateOf<M>, action: &Action<M::Node>) -> Option<NodeEvent> {
        self.nodes.node_event(before, Self::cluster_action(action)?)
    }

    fn lanes(&self) -> Vec<String> {
        self.nodes.lanes()
    }

    fn lane_of(&self, action: &Action<M::Node>) -> Option<usize> {
        match action {
            Action::Compact { node, .. } => Some(node.0 as usize),
            Action::Cluster(action) => self.nodes.lane_of(action),
        }
    }
}

impl<M: SnapshotMapping> NodeRefinement for Compacting<M> {
    type Node = M::Node;
    type Scope = Bounds;

    fn new(scope: Bounds, bug: Option<NodeMutation<M::Node>>) -> Self {
        let nodes = Nodes::new(scope, bug.or_else(M::large_commands));
        Self { nodes, model: WithSnapshots(M::model(&scope)) }
    }

    fn memoized(self) -> Self {
        Self { nodes: self.nodes.memoized(), ..self }
    }

    fn scope(&self) -> &Bounds {
        self.nodes.scope()
    }

    fn bounds(_: &ConformOptions) -> Vec<Bounds> {
        Vec::new()
    }
}

impl<M: SnapshotMapping> Scheduled for Compacting<M> {
    const SAMPLED: &'static str = "3 to 5 nodes with snapshots";
    const TRACED_AS: &'static str = "nodes with snapshots on schedules";
    const DONE: &'static str = M::DONE;
    const LONGEST: usize = 1_200;
    const KINDS: &'static [(&'static str, u32)] = &{
        let mut all = [("compactions", 3); COMPACTS + 1];
        all.split_at_mut(COMPACTS).0.copy_from_slice(&kinds(M::Network::ARE_LINKS));
        all
    };

    fn kind_of(action: &Action<M::Node>) -> usize {
        Self::cluster_action(action).map_or(COMPACTS, kind_of)
    }

    fn scopes() -> impl Strategy<Value = Bounds> {
        prop_oneof![3 => Bounds::sampled(3..=3, 30..=30), 1 => Bounds::sampled(4..=5, 30..=30)]
    }

    fn done(&self, state: &StateOf<M>) -> bool {
        M::done(state)
    }

    fn situations() -> Vec<Situation<M::Node>> {
        M::snapshot_situations()
    }

    fn sites(state: &StateOf<M>) -> &[Shared<Site<M::Node>>] {
        &state.sites
    }

    fn cluster_action(action: &Action<M::Node>) -> Option<&ClusterAction<M::Node>> {
        match action {
            Action::Compact { .. } => None,
            Action::Cluster(action) => Some(action),
        }
    }
}
