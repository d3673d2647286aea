//! The model of the runs that precede the fault-free rounds of a recovery check.

use bisim::protocol::{Effect, Effects, NodeId, WriteId};
use serde::Serialize;
use stateright::Model;

use super::Recovery;
use crate::cluster::{Checked, ClusterAction, ClusterState, Move, Network, Pending};

/// The cluster of a `Recovery` as a model, extended by its extra requests and log compactions.
pub(crate) struct Runs<'r, P: Checked, N: Network<P::Message>>(pub(crate) &'r Recovery<P, N>);

#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(bound = "P: Checked")]
pub(crate) enum Action<P: Checked> {
    /// A node compacts its log.
    Compact { node: NodeId },
    #[serde(untagged)]
    Cluster(ClusterAction<P>),
}

impl<P: Checked> Action<P> {
    pub(super) fn node(&self) -> Option<NodeId> {
        match self {
            Self::Compact { node } => Some(*node),
            Self::Cluster(action) => action.node(),
        }
    }

    /// Returns the sender and receiver of a delivery, or twice the node of a write or of a
    /// broken-link notice. Returns `None` for other actions, such as timeouts, requests and faults.
    pub(super) fn due(&self) -> Option<[NodeId; 2]> {
        match self {
            Self::Cluster(ClusterAction::Network(Move::Deliver(it))) => Some([it.from, it.to]),
            Self::Cluster(
                ClusterAction::Network(Move::Tell { node, .. }) | ClusterAction::Durable { node },
            ) => Some([*node; 2]),
            _ => None,
        }
    }

    /// Returns the faults that would prevent this delivery or write. Not all need be enabled.
    pub(super) fn losses(&self) -> Vec<Self> {
        let losses = match self {
            Self::Cluster(ClusterAction::Network(Move::Deliver(it))) => {
                let broken = Move::Break(it.from.min(it.to), it.from.max(it.to));
                [Move::Drop(it.clone()), broken].map(ClusterAction::Network).into()
            }
            Self::Cluster(ClusterAction::Durable { node }) => {
                vec![ClusterAction::Crash { node: *node }]
            }
            _ => Vec::new(),
        };
        losses.into_iter().map(Self::Cluster).collect()
    }

    /// Returns whether the action loses or duplicates one message.
    pub(super) fn is_fault_of_message(&self) -> bool {
        let Self::Cluster(ClusterAction::Network(of)) = self else { return false };
        matches!(of, Move::Drop(_) | Move::Duplicate(_) | Move::Copy(_))
    }
}

impl<P: Checked, N: Network<P::Message>> Runs<'_, P, N> {
    pub(super) fn start(&self) -> ClusterState<P, N> {
        self.init_states().swap_remove(0)
    }

    pub(super) fn offered(&self, state: &ClusterState<P, N>) -> Vec<Action<P>> {
        let mut actions = Vec::new();
        self.actions(state, &mut actions);
        actions
    }

    fn compact(&self, state: &ClusterState<P, N>, id: NodeId) -> Option<ClusterState<P, N>> {
        let mut next = state.clone();
        let site = next.sites[id.0 as usize].make_mut();
        let write = WriteId(site.pending.last().map_or(0, |last| last.id.0 + 1));
        let mut effects = Effects::naming_from(write, site.held().map(|held| held.id));
        self.0.compact?(site.node.as_mut()?, &mut effects);
        for effect in effects.drain() {
            if let Effect::Write { id, record, behind } = effect {
                let (messages, replies, steps, before) = Default::default();
                site.pending.push(Pending { id, record, behind, messages, replies, steps, before });
            }
        }
        (next != *state).then_some(next)
    }
}

impl<P: Checked, N: Network<P::Message>> Model for Runs<'_, P, N> {
    type State = ClusterState<P, N>;
    type Action = Action<P>;

    fn init_states(&self) -> Vec<Self::State> {
        self.0.cluster.init_states()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Action<P>>) {
        let mut usual = Vec::new();
        self.0.cluster.actions(state, &mut usual);
        let requests = (self.0.requests)(state).into_iter();
        usual.extend(requests.map(|(node, request)| ClusterAction::Request { node, request }));
        actions.extend(usual.into_iter().map(Action::Cluster));
        if self.0.compact.is_some() {
            let nodes = (0..).take(state.sites.len()).map(NodeId);
            actions.extend(nodes.map(|node| Action::Compact { node }));
        }
    }

    fn next_state(&self, state: &Self::State, action: Action<P>) -> Option<Self::State> {
        let next = match action {
            Action::Compact { node } => self.compact(state, node),
            Action::Cluster(action) => self.0.cluster.next_state(state, action),
        };
        next.filter(|next| self.0.cluster.within_boundary(next))
    }
}
