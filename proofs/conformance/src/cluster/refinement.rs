//! A cluster as the concrete side of a refinement.

use bisim_models::common::{Parameter, Params, Spec};

use super::{Checked, NodeMutation, Scope};
use crate::evidence::ConformOptions;
use crate::refinement::{BoundedRefinement, Refinement};

/// A [`Refinement`] whose implementation is a bounded cluster of protocol nodes.
pub trait NodeRefinement: Refinement {
    /// The protocol that each node runs.
    type Node: Checked;
    /// The bounds of a cluster, such as its numbers of nodes and crashes.
    type Scope: Scope;

    /// Creates the check of a cluster with the bounds `scope`, and seeds `bug` in it if given.
    fn new(scope: Self::Scope, bug: Option<NodeMutation<Self::Node>>) -> Self;

    /// Enables the cache of [`Cluster::memoized`](super::Cluster::memoized), for an exhaustive
    /// search.
    #[must_use]
    fn memoized(self) -> Self;

    /// Returns the bounds of this cluster.
    fn scope(&self) -> &Self::Scope;

    /// Returns the bounds of each cluster that a run with `options` explores exhaustively.
    fn bounds(options: &ConformOptions) -> Vec<Self::Scope>;
}

impl<I: NodeRefinement> BoundedRefinement for I {
    type Bug = NodeMutation<I::Node>;

    const TARGET: &'static str = I::Abstract::NAME;
    const SYSTEM: &'static str = "nodes";
    const PARAMETERS: &'static [Parameter] = I::Scope::PARAMETERS;

    fn within(params: &Params, bug: Option<Self::Bug>) -> Option<Self> {
        Some(I::new(I::Scope::from_params(params)?, bug))
    }

    fn for_search(self) -> Self {
        self.memoized()
    }

    fn bounds(options: &ConformOptions) -> Vec<Params> {
        <I as NodeRefinement>::bounds(options).iter().map(Scope::params).collect()
    }

    fn describe(params: &Params) -> String {
        I::Scope::from_params(params).map(|scope| scope.describe()).unwrap_or_default()
    }
}
