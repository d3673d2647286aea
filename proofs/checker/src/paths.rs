//! From the end of a path back to the whole path.

use super::classes::Key;
use super::search::{End, Found};
use super::steps::StepEnd;
use super::{Path, Untyped, UntypedAction, UntypedModel};
use crate::explorer::{step_to, walk};
use bisim_models::common::StepProperty;

/// A path without the types of its model.
pub(super) type UntypedPath = Path<Untyped, UntypedAction>;

/// The path to a state: the fingerprints of its ancestors are read from the workers' records, and
/// the model is run again along them. `key` has made the fingerprints.
pub(super) fn path(
    model: &UntypedModel,
    end: End,
    found: &[Found],
    key: &Key<Untyped>,
) -> UntypedPath {
    walk(model, ancestors(end, found).into_iter().rev(), key)
}

/// The path that ends in a step which decides a property of steps.
pub(super) fn path_of_step(
    model: &UntypedModel,
    property: &StepProperty<UntypedModel>,
    end: StepEnd,
    found: &[Found],
    key: &Key<Untyped>,
) -> UntypedPath {
    let mut path = path(model, end.from, found, key);
    let step = step_to(model, path.last(), end.to, key, |action, next| {
        property.is_decided_by(model, path.last(), action, next)
    });
    path.steps.push(step.expect("the model takes the same step as during the search"));
    path
}

/// The fingerprints from the end to an initial state.
fn ancestors(end: End, found: &[Found]) -> Vec<u64> {
    let shards = found.len() as u64;
    let mut parents: Vec<_> = found.iter().map(|part| part.parents.finder()).collect();
    let mut path = vec![end.fingerprint];
    let mut at = end.fingerprint;
    for _ in 1..end.depth {
        let shard = (at % shards) as usize;
        at = parents[shard](at).expect("a state that was visited has an entry with its parent");
        path.push(at);
    }
    path
}
