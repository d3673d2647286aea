//! A cluster as the concrete side of a refinement.

use bisim_models::common::{Parameter, Params, Spec};

use super::{Checked, NodeMutation, Scope};
use crate::evidence::ConformOptions;
use crate::refinement::{BoundedRefinement, Refinement};

/// A cluster of shipped nodes within some bounds, which refines its model.
pub trait NodeRefinement: Refinement {
    /// The nodes.
    type Node: Checked;
    /// The bounds.
    type Scope: Scope;

    /// The cluster within these bounds, of the shipped nodes or of nodes with a bug.
    fn new(scope: Self::Scope, bug: Option<NodeMutation<Self::Node>>) -> Self;

    /// The same for an exhaustive search: see [`Cluster::memoized`](super::Cluster::memoized).
    #[must_use]
    fn memoized(self) -> Self;

    /// The bounds.
    fn scope(&self) -> &Self::Scope;

    /// The bounds within which every step is checked.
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
