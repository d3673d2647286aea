//! Reconstructs a path from its last state: looks up the fingerprints of the ancestors in the
//! workers' records, and runs the model again along them.

use std::collections::BTreeMap;

use crate::explorer::{step_to, try_walk};
use crate::identity::Key;
use crate::identity::audit::{OTHER_START, OTHER_STEPS};
use crate::model::fault::{Failure, Fault, guarded};
use crate::search::found::{End, Found};
use crate::{Path, Untyped, UntypedAction, UntypedModel};

/// A path without the types of its model.
pub(crate) type UntypedPath = Path<Untyped, UntypedAction>;

/// Rebuilds the path whose states have these `fingerprints`, as the function `key` computes them.
pub(crate) fn along(
    model: &UntypedModel,
    fingerprints: Vec<u64>,
    key: &Key<Untyped>,
) -> Result<UntypedPath, Failure> {
    guarded(|| try_walk(model, model.initial(), fingerprints, key))?.map_err(|part| {
        Fault::nondeterminism(if part.is_some() { OTHER_STEPS } else { OTHER_START }).at(part)
    })
}

/// Extends `path` by the first step that leads to the fingerprint `to` and that `accept` approves.
pub(crate) fn extended(
    model: &UntypedModel,
    mut path: UntypedPath,
    (to, key): (u64, &Key<Untyped>),
    mut accept: impl FnMut(&Untyped, &UntypedAction, &Untyped) -> bool,
) -> Result<UntypedPath, Failure> {
    let from = path.last();
    match guarded(|| step_to(model, from, to, key, |action, next| accept(from, action, next)))? {
        Some(step) => path.steps.push(step),
        None => return Err(Fault::nondeterminism(OTHER_STEPS).at(Some(path))),
    }
    Ok(path)
}

/// Returns the fingerprints on the path from an initial state to `end`, or `None` if a parent is
/// unknown. A depth-first search has paths only to the states that its workers have reported.
pub(crate) fn ancestors(end: End, found: &[Found]) -> Option<Vec<u64>> {
    if let Some((_, path)) = found.iter().flat_map(|it| &it.paths).find(|(to, _)| *to == end) {
        return Some(path.clone());
    }
    let shards = found.len() as u64;
    let mut parents: Vec<_> = found.iter().map(|part| part.parents.finder()).collect();
    let mut path = vec![end.fingerprint];
    let mut at = end.fingerprint;
    let mut levels = BTreeMap::<_, Vec<_>>::new();
    for generation in found.iter().flat_map(|part| &part.generations) {
        levels.entry(generation.depth).or_default().push(generation);
    }
    for depth in (2..=end.depth).rev() {
        let in_tree = levels.get(&depth).into_iter().flatten().find_map(|it| it.parent_of(at));
        at = in_tree.or_else(|| parents[(at % shards) as usize](at))?;
        path.push(at);
    }
    path.reverse();
    Some(path)
}
