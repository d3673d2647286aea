//! Refinements that can be built for given bounds.

use bisim_models::common::{Parameter, Params, Preset};

use super::Refinement;
use crate::evidence::ConformOptions;

/// A refinement within some bounds, of a system or of one with a bug.
pub trait BoundedRefinement: Refinement {
    /// A bug of the system.
    type Bug: Clone + Send + Sync + 'static;

    /// The target.
    const TARGET: &'static str;
    /// The name of the system in trace files.
    const SYSTEM: &'static str;
    /// The bounds, each with its range.
    const PARAMETERS: &'static [Parameter];

    /// The system within these bounds; `None` if there is no such system.
    fn within(params: &Params, bug: Option<Self::Bug>) -> Option<Self>;

    /// The same system, prepared for an exhaustive search.
    #[must_use]
    fn for_search(self) -> Self {
        self
    }

    /// The bounds within which every step is checked.
    fn bounds(_options: &ConformOptions) -> Vec<Params> {
        vec![Params::preset(Self::PARAMETERS, Preset::Quick)]
    }

    /// Some bounds in words.
    fn describe(params: &Params) -> String {
        let bounds = Self::PARAMETERS.iter();
        let bounds = bounds.map(|p| format!("{}={}", p.name, p.format(params.get(p.name))));
        bounds.collect::<Vec<_>>().join(" ")
    }
}
