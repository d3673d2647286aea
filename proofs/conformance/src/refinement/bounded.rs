//! Refinements that can be built for given bounds.

use bisim_models::common::{Parameter, Params, Preset};

use super::Refinement;
use crate::evidence::ConformOptions;

/// A [`Refinement`] that can be built for given bounds, with or without a seeded bug.
pub trait BoundedRefinement: Refinement {
    /// A bug that can be seeded in the concrete system.
    type Bug: Clone + Send + Sync + 'static;

    /// The name of the algorithm that this check belongs to.
    const TARGET: &'static str;
    /// The name that identifies the concrete system in trace files.
    const SYSTEM: &'static str;
    /// The parameters that bound the system, each with its valid range.
    const PARAMETERS: &'static [Parameter];

    /// Builds the system for `params`, with `bug` if given. Returns `None` if `params` are invalid.
    fn within(params: &Params, bug: Option<Self::Bug>) -> Option<Self>;

    /// Prepares the system for an exhaustive search, for example by enabling a cache.
    #[must_use]
    fn for_search(self) -> Self {
        self
    }

    /// Returns the sets of bounds to check exhaustively. The default is the quick preset alone.
    fn bounds(_options: &ConformOptions) -> Vec<Params> {
        vec![Params::preset(Self::PARAMETERS, Preset::Quick)]
    }

    /// Formats `params` for a report, by default as `name=value` pairs.
    fn describe(params: &Params) -> String {
        let bounds = Self::PARAMETERS.iter();
        let bounds = bounds.map(|p| format!("{}={}", p.name, p.format(params.get(p.name))));
        bounds.collect::<Vec<_>>().join(" ")
    }
}
