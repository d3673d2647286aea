//! Checks recovery from one state, and explores breadth-first the states to check.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use bisim::protocol::NodeId;
use stateright::{Expectation, Model};

use super::calm::{Calm, Stuck};
use super::runs::{Action, Runs};
use crate::checker::fingerprint_with_sets;
use crate::cluster::{Checked, ClusterState, Network};
use crate::explorer::{Explorer, Visit};
use crate::heartbeat;
use crate::panics::guarded;

/// The statistics of a recovery check.
#[derive(Default)]
pub(crate) struct Counts {
    /// The number of checked states. Random schedules may count a state more than once.
    pub(crate) states: u64,
    /// The number of successful recoveries: one for each checked state and group of nodes.
    pub(crate) recoveries: u64,
    pub(super) most_rounds: u32,
    /// The number of checked states with each `sometimes` property.
    pub(super) situations: BTreeMap<&'static str, u64>,
}

impl Counts {
    /// Returns a note for each `sometimes` property that holds in no checked state.
    pub(crate) fn missed(&self) -> Vec<String> {
        let missed = self.situations.iter().filter(|(_, states)| **states == 0);
        missed.map(|(name, _)| format!("{name:?} is not reached")).collect()
    }
}

/// Returns the actions that lead to a state, given the parent and the last action of each state.
fn run_to<A: Clone>(state: usize, origins: &[Option<(usize, A)>]) -> Vec<A> {
    let path = std::iter::successors(origins[state].as_ref(), |(id, _)| origins[*id].as_ref());
    let mut path: Vec<_> = path.map(|(_, action)| action.clone()).collect();
    path.reverse();
    path
}

impl<P: Checked, N: Network<P::Message>> Runs<'_, P, N> {
    /// Returns the rounds that each group needs from a state, or the first group that needs more
    /// than `limit`.
    pub(super) fn recover(
        &self,
        state: &ClusterState<P, N>,
        limit: u32,
    ) -> Result<Vec<u32>, (Vec<NodeId>, Stuck)> {
        let calm = Calm::of(&self.0.cluster, state);
        let run = |group: Vec<NodeId>| {
            calm.clone().run(&group, limit, self.0.round).map_err(|stuck| (group, stuck))
        };
        (self.0.groups)(calm.all_nodes())
            .into_iter()
            .filter(|group| !group.is_empty())
            .map(run)
            .collect()
    }

    /// Returns whether some group fails to recover from `state`, or panics. Updates `counts`.
    pub(super) fn is_dead(&self, state: &ClusterState<P, N>, counts: &mut Counts) -> bool {
        heartbeat::beat();
        counts.states += 1;
        for property in self.0.cluster.properties() {
            if property.expectation == Expectation::Sometimes {
                let holds = (property.condition)(&self.0.cluster, state);
                *counts.situations.entry(property.name).or_default() += u64::from(holds);
            }
        }
        let Ok(Ok(rounds)) = guarded(|| self.recover(state, self.0.rounds)) else { return true };
        counts.recoveries += rounds.len() as u64;
        counts.most_rounds = rounds.into_iter().fold(counts.most_rounds, u32::max);
        false
    }

    /// Checks up to `most` states breadth-first, along the steps that `orderly` allows. Returns the
    /// depth to which all were checked, or fails with a run to a state that does not recover.
    pub(crate) fn explore(
        &self,
        most: u64,
        counts: &mut Counts,
        interrupt: &AtomicBool,
    ) -> Result<usize, Vec<Action<P>>> {
        let (mut states, start) = (Explorer::new(most.max(1)), self.start());
        if self.is_dead(&start, counts) {
            return Err(Vec::new());
        }
        let crashes = start.crashes_left;
        states.visit(fingerprint_with_sets(&start), start, None);
        // For each state, its parent and the action that leads from there.
        let mut origins = vec![None];
        let (mut depth, mut level) = (0, states.next_level());
        while !level.is_empty() {
            for (parent, state) in level {
                let steps = guarded(|| self.orderly(&state, crashes));
                for (action, next) in steps.map_err(|_| run_to(parent as usize, &origins))? {
                    match states.visit(fingerprint_with_sets(&next), next.clone(), Some(parent)) {
                        _ if interrupt.load(Ordering::Relaxed) => return Ok(depth),
                        Visit::Full => return Ok(depth),
                        Visit::Known(_) => continue,
                        Visit::New(_) => origins.push(Some((parent as usize, action))),
                    }
                    if self.is_dead(&next, counts) {
                        return Err(run_to(origins.len() - 1, &origins));
                    }
                }
            }
            level = states.next_level();
            depth += usize::from(!level.is_empty());
        }
        Ok(depth)
    }

    /// Returns a reduced set of successors, so that a small search gets past the first election.
    /// While deliveries or writes are pending, the first one either happens or is lost. Timeouts,
    /// requests and other faults happen only when none is pending. A run has at most one crash.
    fn orderly(
        &self,
        state: &ClusterState<P, N>,
        crashes: u32,
    ) -> Vec<(Action<P>, ClusterState<P, N>)> {
        let step =
            |action: &Action<P>| Some((action.clone(), self.next_state(state, action.clone())?));
        let (due, mut others): (Vec<_>, Vec<_>) =
            self.offered(state).into_iter().partition(|action| action.due().is_some());
        let first = due.iter().find_map(step);
        match first.as_ref().map(|(action, _)| action.losses()) {
            Some(losses) => others.retain(|action| losses.contains(action)),
            None => others.retain(|action| !action.is_fault_of_message()),
        }
        let others = others.iter().filter_map(step);
        first
            .into_iter()
            .chain(others.filter(|(_, next)| crashes - next.crashes_left <= 1))
            .collect()
    }
}
