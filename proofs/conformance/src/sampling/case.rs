//! One case: a random schedule from the initial state, or from the prefix of an earlier case.

use bisim::protocol::Protocol;
use stateright::Model;

use super::swarm::Swarm;
use super::{Choice, Scheduled, Walk};
use crate::cluster::{ClusterAction, Envelope, Situation};
use crate::refinement::{ConcreteAction, ConcreteState, Failure};
use crate::rng::Rng;

/// The beginning of a case, up to a situation.
pub(super) struct Prefix<R: Scheduled> {
    state: ConcreteState<R>,
    pub(super) actions: Vec<ConcreteAction<R>>,
    held: Vec<Envelope<<R::Node as Protocol>::Message>>,
}

/// A schedule in progress.
pub(super) struct Case<'r, R: Scheduled> {
    refinement: &'r R,
    situations: &'r [Situation<R::Node>],
    swarm: Swarm<R::Node>,
    /// The actions that the current state offers.
    offered: Vec<ConcreteAction<R>>,
    /// For each kind of action, the indices of its actions in `offered`, in ascending order.
    offered_by_kind: Vec<Vec<usize>>,
    pub(super) walk: Walk<'r, R>,
    /// The number of actions of each kind, without those of the prefix.
    pub(super) kinds: Vec<u64>,
    /// For each situation, the case up to its first instance after the prefix.
    pub(super) reached: Vec<Option<Prefix<R>>>,
}

impl<'r, R: Scheduled> Case<'r, R> {
    /// A choice is passed over after so many of its actions have changed nothing.
    const TRIES: usize = 4;

    /// Starts a case. Fails if the image of the initial state is not initial.
    pub(super) fn begin(
        refinement: &'r R,
        situations: &'r [Situation<R::Node>],
        prefix: Option<&Prefix<R>>,
        rng: Rng,
    ) -> Result<Self, (Failure, String)> {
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

    /// Lists the actions of the current state. An action of an unlisted kind is never chosen.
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

    /// Makes so many choices, or stops at the first check that fails.
    pub(super) fn run(&mut self, choices: u64) -> Result<(), (Failure, String)> {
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

    /// Takes an action of the chosen kind, if the case allows one that changes the state.
    fn follow(&mut self, Choice { kind, which }: Choice) -> Result<(), (Failure, String)> {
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

    /// Takes an offered action. Returns whether the state has changed.
    fn take(&mut self, index: usize) -> Result<bool, (Failure, String)> {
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
