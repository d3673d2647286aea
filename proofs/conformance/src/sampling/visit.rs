//! Runs one random schedule and passes each transition to a callback, for checks of reached states.

use std::cell::Cell;
use std::sync::atomic::AtomicBool;

use super::Scheduled;
use super::case::Case;
use crate::cases::Cases;
use crate::cluster::{ClusterAction, Shared, Site};
use crate::rng::Rng;

/// A callback that checks one transition, given its action and the nodes before and after it.
type Visitor<'v, P> =
    dyn FnMut(&Sites<P>, Option<&ClusterAction<P>>, &Sites<P>) -> Result<(), String> + 'v;
type Sites<P> = [Shared<Site<P>>];

/// Runs the unmodified nodes on the random schedule of `seed`, and calls `visitor` on each
/// transition. Returns the number of transitions.
pub(crate) fn visit<R: Scheduled>(
    seed: u64,
    choices: usize,
    visitor: &mut Visitor<'_, R::Node>,
) -> Result<u64, String> {
    let scope = Cell::new(None);
    let one = Cases { seed, number: 1, shrinks: 0, interrupt: &AtomicBool::new(false) };
    one.failing(&R::scopes(), |drawn, _| {
        scope.set(Some(drawn));
        Ok(())
    });
    let nodes = R::new(scope.get().expect("one scope was drawn"), None);
    let situations = R::situations();
    let diverges = |(_, why)| format!("a random schedule diverges from the model: {why}");
    let mut case = Case::begin(&nodes, &situations, None, Rng::new(seed)).map_err(diverges)?;
    let mut before = R::sites(case.walk.state()).to_vec();
    for _ in 0..choices.min(R::LONGEST) {
        let taken = case.walk.actions().len();
        case.run(1).map_err(diverges)?;
        if let Some(action) = case.walk.actions().get(taken) {
            let after = R::sites(case.walk.state());
            visitor(&before, R::cluster_action(action), after)?;
            before = after.to_vec();
        }
    }
    Ok(case.walk.actions().len() as u64)
}
