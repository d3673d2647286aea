//! Coverage goals (situations): rare cases of a protocol that sampling and simulation must reach.

use bisim::protocol::{Event, NodeId, Protocol};

use super::{Checked, ClusterAction, Move, Shared, Site};

/// The prefix of a counter's name in a report if it counts the runs that reach a coverage goal.
pub const SITUATION: &str = "situation: ";

/// A coverage goal: a rare case that random testing must reach, such as "a follower overwrites an
/// entry".
///
/// Reports count the runs that reach each goal. A full-size sample that misses one is vacuous.
#[non_exhaustive]
pub struct Situation<P: Protocol> {
    /// The name of the coverage goal in reports.
    pub name: &'static str,
    /// Returns whether the event or crash that is about to happen reaches this coverage goal.
    pub holds: fn(&Scene<'_, P>) -> bool,
    /// Whether some runs inject a fault right after they reach this coverage goal: see
    /// [`critical`](Self::critical).
    pub is_critical: bool,
}

impl<P: Protocol> Situation<P> {
    /// Creates a coverage goal called `name`, which a run reaches when `holds` returns `true`.
    pub fn new(name: &'static str, holds: fn(&Scene<'_, P>) -> bool) -> Self {
        Self { name, holds, is_critical: false }
    }

    /// Marks this coverage goal as critical: some runs inject a fault at a node right after an
    /// event at that node has reached the goal.
    #[must_use]
    pub fn critical(self) -> Self {
        Self { is_critical: true, ..self }
    }
}

/// A read-only view of an event or a crash at one running node, and of the rest of its cluster.
#[non_exhaustive]
pub struct Scene<'a, P: Protocol> {
    /// The id of the node at which the event or crash happens.
    pub id: NodeId,
    /// The state of the node at which the event or crash happens.
    pub node: &'a P,
    /// The event, or `None` for a crash.
    pub event: Option<&'a Event<P>>,
    /// The number of the node's writes that are not durable yet.
    pub unsynced: usize,
    pub(crate) machines: &'a dyn Machines<P>,
}

/// Read access to the nodes and disks of a model-checked or simulated cluster.
pub(crate) trait Machines<P: Protocol> {
    /// Returns node `index` (`None` while it is down) and its disk, or `None` if out of range.
    fn machine(&self, index: usize) -> Option<(Option<&P>, &P::Durable)>;
}

impl<'a, P: Protocol> Scene<'a, P> {
    /// Returns the sender and the message if the event is a delivery, and `None` otherwise.
    pub fn message(&self) -> Option<(NodeId, &'a P::Message)> {
        match self.event? {
            Event::Message { from, message } => Some((*from, message)),
            _ => None,
        }
    }

    /// Returns all nodes of the cluster that have not crashed, or have restarted since.
    pub fn nodes(&self) -> impl Iterator<Item = &'a P> {
        (0..).map_while(|index| self.machines.machine(index)).filter_map(|(node, _)| node)
    }

    /// Returns the durable state of every node, running or not, in the order of their ids.
    pub fn disks(&self) -> impl Iterator<Item = &'a P::Durable> {
        (0..).map_while(|index| self.machines.machine(index)).map(|(_, disk)| disk)
    }

    /// Returns the durable state of the node `id`.
    ///
    /// # Panics
    /// If the cluster has no such node.
    pub fn disk(&self, id: NodeId) -> &'a P::Durable {
        self.machines.machine(id.0 as usize).expect("`id` should name a node of the cluster").1
    }

    /// Returns whether `holds` is true of the durable states of more than half of all nodes.
    pub fn on_majority(&self, holds: impl Fn(&P::Durable) -> bool) -> bool {
        self.disks().filter(|disk| holds(disk)).count() > self.disks().count() / 2
    }

    /// Returns the indices of the coverage goals in `situations` that this event or crash reaches.
    pub(crate) fn among(&self, situations: &[Situation<P>]) -> Vec<usize> {
        (0..situations.len()).filter(|&index| (situations[index].holds)(self)).collect()
    }
}

impl<P: Checked> Machines<P> for &[Shared<Site<P>>] {
    fn machine(&self, index: usize) -> Option<(Option<&P>, &P::Durable)> {
        self.get(index).map(|site| (site.node.as_ref(), &site.disk))
    }
}

impl<P: Checked> ClusterAction<P> {
    /// Returns the indices of the coverage goals in `situations` that this action reaches, or
    /// `None` if the action involves no running node.
    pub(crate) fn among(
        &self,
        sites: &[Shared<Site<P>>],
        situations: &[Situation<P>],
    ) -> Option<Vec<usize>> {
        let id = self.node()?;
        let site = sites.get(id.0 as usize)?;
        let event = match self {
            Self::Network(Move::Deliver(envelope) | Move::Duplicate(envelope)) => {
                Some(Event::Message { from: envelope.from, message: envelope.message.clone() })
            }
            Self::Network(Move::Tell { peer, .. }) => Some(Event::Disconnected(*peer)),
            Self::Durable { .. } => Some(Event::Durable(site.pending.first()?.record.clone())),
            Self::Fire { timer, .. } => Some(Event::Fired(timer.clone())),
            Self::Request { request, .. } => Some(Event::Request(request.clone())),
            Self::Crash { .. } => None,
            Self::Network(_) | Self::Restart { .. } => return None,
        };
        let (node, event, unsynced) = (site.node.as_ref()?, event.as_ref(), site.pending.len());
        Some(Scene { id, node, event, unsynced, machines: &sites }.among(situations))
    }
}
