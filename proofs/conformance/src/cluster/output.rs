//! The output of a node in one step of a cluster, for checks of what users observe.

use bisim::protocol::NodeId;

use super::local::Local;
use super::{Checked, Cluster, ClusterAction, ClusterState, Network};

/// The output of a node in one step.
#[non_exhaustive]
pub struct Output<P: Checked> {
    /// The node.
    pub node: NodeId,
    /// The timer that fires, if that is the step.
    pub fired: Option<P::Timer>,
    /// The replies that leave the node, including those that the cluster's state forgets at once.
    pub replies: Vec<P::Reply>,
    /// The steps of the model that the node takes.
    pub steps: Vec<P::Step>,
    /// The reasons for which the node ignores the event.
    pub ignored: Vec<P::Ignored>,
}

impl<P: Checked, N: Network<P::Message>> Cluster<P, N> {
    /// Returns the output of an action, or `None` if no node takes part in it.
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
