//! Computes the states of a level again, from the [tree](crate::search::store::tree) of the search.

use std::sync::Arc;

use bisim_models::common::{Draft, Plain};
use rustc_hash::FxHashMap;
use stateright::Model;

use super::{ArrivalOf, Cursor, End, Search, Source, Worker};
use crate::PlainAction;
use crate::identity::audit::OTHER_STEPS;
use crate::model::fault::Fault;
use crate::search::batch::Batch;
use crate::search::policy::Policy;
use crate::search::store::tree::{Branch, Link, Origin};

/// The states on the path from a root of the tree to the state that was computed last.
pub(super) struct Replay<M: Model> {
    links: Vec<Link>,
    /// The state of each link.
    states: Vec<M::State>,
    /// The steps from each of the first `listed` entries of `states`. Later entries are stale, and
    /// are kept only to reuse their allocations.
    steps: Vec<Steps<M::Action>>,
    listed: usize,
    /// The index of the action that has led to the last state, unless that is a root.
    last: usize,
}

/// The steps from one state.
struct Steps<A> {
    actions: Vec<A>,
    /// Maps the fingerprint of each next state to the index of an action that leads to it. It is
    /// filled only after the action index in a link has led to the wrong state.
    by_fingerprint: FxHashMap<u64, usize>,
}

impl<M: Model> Default for Replay<M> {
    fn default() -> Self {
        Self { links: Vec::new(), states: Vec::new(), steps: Vec::new(), listed: 0, last: 0 }
    }
}

impl<M: Model<State: Plain, Action: PlainAction>> Replay<M> {
    /// Recomputes the state of the link at `index` in `branch`, and counts the calls of the model
    /// in `policy`. Returns `None` if the model no longer has one of the steps on the path.
    fn go_to(
        &mut self,
        search: &Search<M>,
        (branch, index): (&Branch, usize),
        policy: &mut Policy,
    ) -> Option<&M::State> {
        let shared = branch.trace(index, &mut self.links);
        self.states.truncate(shared);
        self.listed = self.listed.min(shared);
        if shared == 0 {
            self.states.push(self.root(branch).state.clone());
        }
        while let Some(&link) = self.links.get(self.states.len()) {
            let next = self.step(search, link, policy)?;
            self.states.push(next);
        }
        self.states.last()
    }

    /// Recomputes the state of `link` from its parent, the last entry of `states`. If the link's
    /// action index leads elsewhere, tries every action.
    fn step(&mut self, search: &Search<M>, link: Link, policy: &mut Policy) -> Option<M::State> {
        let height = self.states.len() - 1;
        if self.steps.len() == height {
            self.steps.push(Steps { actions: Vec::new(), by_fingerprint: FxHashMap::default() });
        }
        let (state, Steps { actions, by_fingerprint }) =
            (&self.states[height], &mut self.steps[height]);
        if self.listed == height {
            self.listed += 1;
            policy.listed_again += 1;
            by_fingerprint.clear();
            actions.clear();
            search.model.actions(state, actions);
        }
        let mut take = |index: usize| {
            policy.repeated += 1;
            let next = search.model.next_state(state, actions.get(index)?.clone())?;
            Some((search.own_key(&next), next))
        };
        let wanted = link.fingerprint;
        let mut index = by_fingerprint.get(&wanted).copied().unwrap_or(link.action.into());
        loop {
            match take(index) {
                Some((fingerprint, next)) if fingerprint == wanted => {
                    self.last = index;
                    return Some(next);
                }
                _ if !by_fingerprint.is_empty() => return None,
                _ => {}
            }
            for index in 0..actions.len() {
                by_fingerprint.extend(take(index).map(|(fingerprint, _)| (fingerprint, index)));
            }
            index = *by_fingerprint.get(&wanted)?;
        }
    }

    fn root<'b>(&self, branch: &'b Branch) -> &'b ArrivalOf<M> {
        let roots = branch.roots.downcast_ref::<Vec<ArrivalOf<M>>>();
        &roots.expect("all workers explore one model")[usize::from(self.links[0].parent)]
    }

    /// Returns the action that has led to the last state, if it is known.
    fn last_action<'r>(&'r self, branch: &'r Branch) -> Option<&'r M::Action> {
        match self.states.len().checked_sub(2) {
            Some(parent) => Some(&self.steps[parent].actions[self.last]),
            None => self.root(branch).last.as_ref(),
        }
    }
}

impl<M: Model<State: Plain, Action: PlainAction>> Worker<M> {
    /// Makes the roots of a branch from a block of stored states.
    pub(super) fn branch_of(&self, block: Vec<ArrivalOf<M>>) -> Branch {
        let mut keys = Vec::with_capacity(block.len());
        for arrival in &block {
            keys.push(self.link_key(arrival));
        }
        Branch::of_roots(Arc::new(block), &keys, self.at)
    }

    /// Returns the fingerprint that a state has in the tree.
    pub(super) fn link_key(&self, arrival: &ArrivalOf<M>) -> u64 {
        if self.is_symmetric() { self.search.own_key(&arrival.state) } else { arrival.fingerprint }
    }

    /// Computes each state of a branch again, and takes every step from it.
    pub(super) fn expand_branch(
        &mut self,
        branch: &Branch,
        actions: &mut Vec<M::Action>,
        send: &mut dyn FnMut(Batch),
    ) {
        let search = Arc::clone(&self.search);
        let drops_states = self.policy.drops_states(self.control.distinct());
        let number = drops_states.then(|| self.next_level.open(branch));
        let (mut replay, mut next) = (std::mem::take(&mut self.replay), Draft::OF_SEARCH);
        for (index, link) in branch.links().iter().enumerate() {
            if self.control.ended() {
                return;
            }
            let mut fingerprint = link.fingerprint;
            self.cursor = Cursor::at(End { depth: self.at, fingerprint });
            if replay.go_to(&search, (branch, index), &mut self.policy).is_none() {
                return self.fail(Fault::nondeterminism(OTHER_STEPS));
            }
            let state = &replay.states[replay.states.len() - 1];
            // A state outside the boundary is not explored. It has a link only so that a trace can
            // end in it.
            if !search.model.within_boundary(state) {
                continue;
            }
            if self.is_symmetric() {
                fingerprint = search.key(&self.control, state);
            }
            let last = replay.last_action(branch).filter(|_| self.lets_steps_sleep());
            self.origin = number.map(|branch| Origin { branch, parent: index as u8, action: 0 });
            let source = Source { state, fingerprint, last };
            self.expand_state(&search, source, (actions, &mut next), send);
        }
        (self.replay, self.origin) = (replay, None);
    }

    /// Queues the links that the worker has found for the next level.
    pub(super) fn queue_links(&mut self) {
        // Under symmetry reduction, paths are rebuilt from the parents in the visited set, so the
        // results need not keep the tree.
        let has_paths = !self.is_symmetric();
        self.next_level.close(&mut |branch| {
            if has_paths {
                self.found.generations.push(Arc::clone(&branch.generation));
            }
            self.queues.push(self.index, self.at + 1, Box::new(branch));
        });
    }
}
