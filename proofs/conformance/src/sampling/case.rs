//! One case: a random schedule from the initial state, or from the prefix of an earlier case.

use bisim::protocol::Protocol;
use stateright::Model;

use super::swarm::Swarm;
use super::{Choice, Scheduled, Walk};
use crate::cluster::{ClusterAction, Envelope, Situation};
use crate::refinement::{ConcreteAction, ConcreteState, Failure};
use crate::report::Reason;
use crate::rng::Rng;

/// The start of a run, up to the step that reached a coverage goal. Later runs can resume from it.
pub(super) struct Prefix<R: Scheduled> {
    state: ConcreteState<R>,
    pub(super) actions: Vec<ConcreteAction<R>>,
    held: Vec<Envelope<<R::Node as Protocol>::Message>>,
}

/// One run of a cluster and its model on a random schedule.
pub(super) struct Case<'r, R: Scheduled> {
    refinement: &'r R,
    situations: &'r [Situation<R::Node>],
    swarm: Swarm<R::Node>,
    /// The candidate actions of the current state.
    offered: Vec<ConcreteAction<R>>,
    /// For each kind of action, the indices of its actions in `offered`, in ascending order.
    offered_by_kind: Vec<Vec<usize>>,
    pub(super) walk: Walk<'r, R>,
    /// The number of actions taken of each kind, not counting those of a resumed prefix.
    pub(super) kinds: Vec<u64>,
    /// For each coverage goal, the run up to the first new step that reached it, if one did.
    pub(super) reached: Vec<Option<Prefix<R>>>,
}

impl<'r, R: Scheduled> Case<'r, R> {
    /// The number of actions without effect that one random choice may try before it is skipped.
    const TRIES: usize = 4;

    /// Starts a run, at the end of `prefix` if given. Fails if the cluster's initial state maps to
    /// no initial state of the model.
    pub(super) fn begin(
        refinement: &'r R,
        situations: &'r [Situation<R::Node>],
        prefix: Option<&Prefix<R>>,
        rng: Rng,
    ) -> Result<Self, (Failure, Reason)> {
        let mut walk = Walk::begin(refinement)?;
        let mut swarm = Swarm::new(rng, R::KINDS, R::sites(walk.state()).len());
        if let Some(Prefix { state, actions, held }) = prefix {
            walk.resume(state.clone(), actions.clone());
            swarm.held.clone_from(held);
        }
        let (offered, offered_by_kind) = (Vec::new(), vec![Vec::new(); R::KINDS.len()]);
        let (kinds, reached) = (vec![0; R::KINDS.len()], situations.iter().map(|_| None).collect());
        let mut case =
            Self { refinement, situations, swarm, offered, offered_by_kind, walk, kinds, reached };
        case.list_actions();
        Ok(case)
    }

    /// Refills `offered` and `offered_by_kind`. A kind that is not in `R::KINDS` is never chosen.
    fn list_actions(&mut self) {
        self.offered.clear();
        self.offered_by_kind.iter_mut().for_each(Vec::clear);
        self.refinement.concrete().actions(self.walk.state(), &mut self.offered);
        for (index, action) in self.offered.iter().enumerate() {
            if let Some(indices) = self.offered_by_kind.get_mut(R::kind_of(action)) {
                indices.push(index);
            }
        }
    }

    /// Runs `choices` random choices or scheduled faults, and stops at the first failed check.
    pub(super) fn run(&mut self, choices: u64) -> Result<(), (Failure, Reason)> {
        for _ in 0..choices {
            if let Some(fault) = self.swarm.due() {
                let is_fault = |action| R::cluster_action(action) == Some(&fault);
                if let Some(index) = self.offered.iter().position(is_fault) {
                    self.take(index)?;
                }
            } else {
                let choice = self.swarm.choose();
                self.follow(choice)?;
            }
        }
        Ok(())
    }

    /// Tries actions of `kind` that the current fault settings allow, until one has an effect.
    fn follow(&mut self, Choice { kind, which }: Choice) -> Result<(), (Failure, Reason)> {
        let mut candidates = self.offered_by_kind[kind].clone();
        let mut tries = 0;
        while tries < Self::TRIES && !candidates.is_empty() {
            let index = candidates.swap_remove(usize::from(which) % candidates.len());
            let action = R::cluster_action(&self.offered[index]);
            if action.is_none_or(|action| self.swarm.allows(action)) {
                if self.take(index)? {
                    break;
                }
                tries += 1;
            }
        }
        Ok(())
    }

    /// Takes `offered[index]` and records the goals reached. Returns whether it had an effect.
    fn take(&mut self, index: usize) -> Result<bool, (Failure, Reason)> {
        let action = &self.offered[index];
        let (sites, in_cluster) = (R::sites(self.walk.state()), R::cluster_action(action));
        let found = in_cluster.and_then(|action| action.among(sites, self.situations));
        if !self.walk.take(action.clone())? {
            return Ok(false);
        }
        self.kinds[R::kind_of(action)] += 1;
        for situation in found.into_iter().flatten() {
            self.reached[situation].get_or_insert_with(|| Prefix {
                state: self.walk.state().clone(),
                actions: self.walk.actions().to_vec(),
                held: self.swarm.held.clone(),
            });
            if self.situations[situation].is_critical
                && let Some(node) = in_cluster.and_then(ClusterAction::node)
            {
                self.swarm.aim_at(node);
            }
        }
        self.list_actions();
        Ok(true)
    }
}
