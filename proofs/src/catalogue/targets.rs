//! The list of all targets. A target is one algorithm's model, with its implementations and seeded
//! bugs.

use bisim_models::common::Params;
use serde_json::Value;

#[doc(hidden)]
pub use super::default_checks::DefaultChecks;
use super::entries;
use crate::checker::scope::ScopedModel;
use crate::evidence::Target;
use crate::report::Trace;
use crate::shared::entry::Entry;

/// Returns the target's model with its scopes (named sets of bounds) and its situations (rare
/// states that a check should reach). Returns `None` if the target defines no scopes.
pub fn scoped(target: &Target) -> Option<ScopedModel> {
    let mut all = entries().filter_map(|entry| entry.scopes).map(|scopes| scopes());
    all.find(|model| model.name == target.name())
}

/// Returns all targets, grouped by family, in the order of `bisim list`.
pub fn targets() -> Vec<Target> {
    entries().map(|entry| (entry.target)()).collect()
}

/// Returns a trace of the named target as plain events, for printing only. Returns `None` if the
/// target has no wording for it.
#[doc(hidden)]
pub fn in_words(target: &str, trace: &Trace) -> Option<Trace> {
    let entry = worded(target)?;
    entry.rewording.map_or_else(|| entry.words?.reword(trace), |reword| reword(trace))
}

/// Describes the last state of a counterexample of the named target's model, in words if the target
/// has them.
pub(crate) fn ending(target: &str, params: &Params, state: Value) -> String {
    if let Some(words) = worded(target).and_then(|entry| entry.words) {
        return (words.ending)(params, &state).join("; ");
    }
    let alone = Trace::new(Vec::new(), state, Vec::new());
    in_words(target, &alone).unwrap_or(alone).beginning()
}

fn worded(target: &str) -> Option<&'static Entry> {
    let mut worded = entries().filter(|entry| entry.words.is_some() || entry.rewording.is_some());
    worded.find(|entry| (entry.target)().name() == target)
}

/// Returns the assumptions of a check of the named target's model. Most models have none.
pub(crate) fn assumptions(target: &str, params: &Params) -> Vec<String> {
    let mut assuming = entries().filter(|entry| entry.assumptions.is_some());
    let entry = assuming.find(|entry| (entry.target)().name() == target);
    entry.and_then(|entry| entry.assumptions).map(|list| list(params)).unwrap_or_default()
}
