//! The output of a node in one step of a cluster, for checks of what users observe.

use bisim::protocol::NodeId;

use super::local::Local;
use super::{Checked, Cluster, ClusterAction, ClusterState, Network};

/// Everything but the messages and writes that a node outputs during one action of a cluster.
#[non_exhaustive]
pub struct Output<P: Checked> {
    /// The id of the node that handled the event.
    pub node: NodeId,
    /// The timer that fired, or `None` if the action was not a timeout.
    pub fired: Option<P::Timer>,
    /// The replies sent to clients, including those that [`Cluster::forgetting_replies`] omits.
    pub replies: Vec<P::Reply>,
    /// The steps that the node recorded, which the refinement mapping turns into model actions.
    pub steps: Vec<P::Step>,
    /// The reasons that the node gave for ignoring the event. Empty if it ignored nothing.
    pub ignored: Vec<P::Ignored>,
}

impl<P: Checked, N: Network<P::Message>> Cluster<P, N> {
    /// Returns the output of the node that handles `action` in `state`. Returns `None` if the
    /// action involves no node, the node cannot take it, or it leaves the bounds.
    pub fn output(
        &self,
        state: &ClusterState<P, N>,
        action: &ClusterAction<P>,
    ) -> Option<Output<P>> {
        let node = action.node()?;
        let outcome = self.at_site(node, state.sites.get(node.0 as usize)?, &Local::of(action)?)?;
        let replies = outcome.replies.iter().chain(&outcome.forgotten).cloned().collect();
        let (steps, ignored) = (outcome.steps.clone(), outcome.ignored.clone());
        let fired = match action {
            ClusterAction::Fire { timer, .. } => Some(timer.clone()),
            _ => None,
        };
        Some(Output { node, fired, replies, steps, ignored })
    }
}
