//! All targets. Only the command line and the tests import this list.

use super::entries;
use crate::checker::scope::ScopedModel;
use crate::evidence::Target;
use crate::report::Trace;

/// The named scopes and situations of a target's model, if it has any.
pub fn scoped(target: &Target) -> Option<ScopedModel> {
    let mut all = entries().filter_map(|entry| entry.scopes).map(|scopes| scopes());
    all.find(|model| model.name == target.name())
}

/// All targets, in reading order.
pub fn targets() -> Vec<Target> {
    entries().map(|entry| (entry.target)()).collect()
}

/// Returns a trace of the named target as plain events, for printing only. Returns `None` if the
/// target has no wording for it.
#[doc(hidden)]
pub fn in_words(target: &str, trace: &Trace) -> Option<Trace> {
    let mut worded = entries().filter(|entry| entry.words.is_some());
    worded.find(|entry| (entry.target)().name() == target)?.words?.reword(trace)
}
