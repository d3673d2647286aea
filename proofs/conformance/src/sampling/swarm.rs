//! The generator of one schedule. Each case draws its own weights and kinds of faults (Groce et
//! al., *Swarm Testing*, 2012), and runs in phases that each obstruct another part of the cluster.

use std::collections::BTreeMap;

use bisim::protocol::NodeId;

use crate::cluster::{Checked, ClusterAction, Envelope, Move};
use crate::rng::Rng;

/// One element of a random schedule, which selects the next action among the enabled ones. It is
/// skipped if no action of its kind is enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Choice {
    /// The kind of action to take, as an index into [`KINDS`](super::Scheduled::KINDS).
    pub kind: usize,
    /// The index of the action among the enabled actions of that kind, modulo their number.
    pub which: u16,
}

/// A fault that blocks one node's messages or writes during one phase of a schedule.
#[derive(Clone, Copy)]
enum Obstacle {
    None,
    /// No message reaches or leaves the node. Its links break, and it learns that only later.
    Isolated(NodeId),
    /// No message reaches the node.
    Deaf(NodeId),
    /// The node exchanges messages with this one peer only.
    OnePeer(NodeId, NodeId),
    /// The node's writes do not become durable.
    SlowDisk(NodeId),
}

/// The generator of one random schedule: its action weights, fault rates and current faults.
pub(super) struct Swarm<P: Checked> {
    rng: Rng,
    weights: Vec<u64>,
    nodes: u64,
    /// The probabilities, in thousandths, that a phase has an `Obstacle` (`obstructs`), that a
    /// message is delayed (`holds`), and that a fault follows a critical coverage goal (`aims`).
    obstructs: u64,
    holds: u64,
    aims: u64,
    /// Whether this schedule disables random message loss. The next two flags work likewise.
    no_loss: bool,
    no_duplicates: bool,
    no_crashes: bool,
    /// The delayed messages, which cannot be delivered or dropped while they are listed here.
    pub(super) held: Vec<Envelope<P::Message>>,
    /// The number of choices that remain in the current phase of the schedule.
    left: u64,
    obstacle: Obstacle,
    /// For each timer that was chosen in this phase, whether it is kept from firing until the next.
    stopped: BTreeMap<P::Timer, bool>,
    /// The node that crashes when this phase ends.
    doomed: Option<NodeId>,
    /// The links that break at the start of this phase.
    breaks: Vec<ClusterAction<P>>,
}

impl<P: Checked> Swarm<P> {
    /// Draws the action weights, the fault rates and the disabled faults of one schedule.
    pub(super) fn new(mut rng: Rng, kinds: &[(&str, u32)], nodes: usize) -> Self {
        let total: u64 = kinds.iter().map(|(_, weight)| u64::from(*weight)).sum();
        let weights = kinds.iter().map(|(_, weight)| {
            let weight = u64::from(*weight);
            // Kinds with over a fifth of the weight drive progress, so they never get factor 1.
            weight * if weight * 5 > total { rng.one_of([4, 8]) } else { rng.one_of([1, 4, 4, 8]) }
        });
        Self {
            weights: weights.collect(),
            nodes: nodes.max(1) as u64,
            obstructs: rng.one_of([0, 400, 800]),
            holds: rng.one_of([0, 30, 100]),
            aims: rng.one_of([0, 150, 500]),
            no_loss: rng.permille(500),
            no_duplicates: rng.permille(400),
            no_crashes: rng.permille(400),
            held: Vec::new(),
            left: 0,
            obstacle: Obstacle::None,
            stopped: BTreeMap::new(),
            doomed: None,
            breaks: Vec::new(),
            rng,
        }
    }

    /// Removes and returns a scheduled crash or link break that is due now, if there is one.
    pub(super) fn due(&mut self) -> Option<ClusterAction<P>> {
        let crash =
            self.doomed.take_if(|_| self.left == 0).map(|node| ClusterAction::Crash { node });
        crash.or_else(|| self.breaks.pop())
    }

    /// Draws the choice of the next action, after starting a new phase if the current one is over.
    pub(super) fn choose(&mut self) -> Choice {
        if self.left == 0 {
            let (node, obstructs) = (self.any_node(), self.rng.permille(self.obstructs));
            self.begin_phase(obstructs.then_some(node));
            self.held.retain(|_| self.rng.permille(850));
        }
        self.left -= 1;
        Choice { kind: self.rng.weighted(&self.weights), which: self.rng.below(1 << 16) as u16 }
    }

    fn any_node(&mut self) -> NodeId {
        NodeId(self.rng.below(self.nodes) as u32)
    }

    fn begin_phase(&mut self, obstructed: Option<NodeId>) {
        self.left = self.rng.within(5..=40) * self.nodes;
        self.stopped.clear();
        self.obstacle = obstructed.map_or(Obstacle::None, |node| match self.rng.below(5) {
            0 | 1 => Obstacle::Isolated(node),
            2 => Obstacle::Deaf(node),
            3 => Obstacle::OnePeer(node, self.any_node()),
            _ => Obstacle::SlowDisk(node),
        });
        if let Obstacle::Isolated(node) = self.obstacle {
            let peers = (0..self.nodes as u32).map(NodeId).filter(|peer| *peer != node);
            let breaks = peers.map(|peer| Move::Break(peer.min(node), peer.max(node)));
            self.breaks = breaks.map(ClusterAction::Network).collect();
        }
    }

    /// Injects faults after `node` has reached a critical coverage goal. At random, it releases the
    /// messages delayed for the node, obstructs the node, and schedules its crash.
    pub(super) fn aim_at(&mut self, node: NodeId) {
        if self.rng.permille(500) {
            self.held.retain(|envelope| envelope.to != node);
        }
        if self.doomed.is_none() && self.rng.permille(self.aims) {
            self.begin_phase(Some(node));
            if self.rng.permille(400) {
                (self.doomed, self.left) = (Some(node), self.rng.below(self.left / 2));
            }
        }
    }

    /// Returns whether the current faults permit `action`. May start to delay a message or timer.
    pub(super) fn allows(&mut self, action: &ClusterAction<P>) -> bool {
        match action {
            ClusterAction::Network(Move::Deliver(envelope)) => self.delivers(envelope),
            ClusterAction::Network(Move::Duplicate(envelope) | Move::Copy(envelope)) => {
                !self.no_duplicates && self.delivers(envelope)
            }
            ClusterAction::Network(Move::Drop(envelope)) => {
                (!self.no_loss || self.is_cut(envelope)) && !self.held.contains(envelope)
            }
            ClusterAction::Network(Move::Break(..)) => !self.no_loss,
            ClusterAction::Network(Move::Tell { node, .. }) => {
                !matches!(self.obstacle, Obstacle::Isolated(unaware) if unaware == *node)
            }
            ClusterAction::Durable { node } => {
                !matches!(self.obstacle, Obstacle::SlowDisk(slow) if slow == *node)
            }
            ClusterAction::Fire { timer, .. } => {
                !*self.stopped.entry(timer.clone()).or_insert_with(|| self.rng.permille(250))
            }
            ClusterAction::Crash { .. } => !self.no_crashes,
            _ => true,
        }
    }

    fn delivers(&mut self, envelope: &Envelope<P::Message>) -> bool {
        if self.is_cut(envelope) || self.held.contains(envelope) {
            return false;
        }
        let holds = self.rng.permille(self.holds);
        self.held.extend(holds.then(|| envelope.clone()));
        !holds
    }

    fn is_cut(&self, envelope: &Envelope<P::Message>) -> bool {
        let ends = [envelope.from, envelope.to];
        match self.obstacle {
            Obstacle::None | Obstacle::SlowDisk(_) => false,
            Obstacle::Isolated(node) => ends.contains(&node),
            Obstacle::Deaf(node) => envelope.to == node,
            Obstacle::OnePeer(node, peer) => ends.contains(&node) && !ends.contains(&peer),
        }
    }
}
