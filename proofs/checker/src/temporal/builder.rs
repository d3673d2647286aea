//! Builds the graph for a group of temporal properties, and converts its lassos to model paths.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use bisim_models::common::{FairActions, Strength, TemporalKind};
use stateright::Model;

use super::linked::{Linked, Position, Target};
use super::recording::{Property, facts_of, fairness_of};
use crate::explorer::{Explorer, Id, Visit};
use crate::liveness::{Claim, Conditions, Graph, Lasso, Start};
use crate::model::fault::{Failure, Fault, FaultKind, guarded};
use crate::search::memory;
use crate::search::paths::{self, UntypedPath};
use crate::{Cut, Options, Untyped, UntypedAction, UntypedModel, fingerprint};

/// One instance of a temporal property. A property can have several, such as one for each thread.
#[derive(Clone, Copy)]
pub(super) struct Instance<'m> {
    /// The index of `property` among the temporal properties that are checked.
    pub(super) of: usize,
    pub(super) property: &'m Property,
    pub(super) number: usize,
}

/// A lasso of the model: a path, and the cycle that repeats after it.
pub(super) type PathAndCycle = (UntypedPath, Vec<(UntypedAction, Untyped)>);

/// Makes a graph from a recording, or by exploring the model.
pub(super) struct Builder<'m> {
    model: &'m UntypedModel,
    instances: &'m [Instance<'m>],
    /// The distinct fairness assumptions of the properties in `instances`.
    fairness: Vec<FairActions<UntypedModel>>,
    /// Maps an index into `fairness` and the key that this assumption gives to a step, to the bit
    /// number of that fairness condition in the graph.
    conditions: BTreeMap<(usize, usize), u32>,
    pub(super) graph: Graph,
    /// The fingerprint of each state of the graph.
    fingerprints: Vec<u64>,
    states: Explorer<Untyped>,
    /// The states with a step over the boundary; `None` for an initial state outside it.
    pub(super) exits: BTreeSet<Option<Id>>,
    gauge: memory::Gauge,
    /// The reason why the graph lacks states that are within the bounds, if it does.
    pub(super) cut: Option<Cut>,
}

/// The mapping between the positions of states in a recording and their ids in the graph.
struct Order {
    /// The graph's id of the state at each position; `Id::MAX` if it has none yet.
    ids: Vec<Id>,
    positions: Vec<Position>,
}

impl<'m> Builder<'m> {
    pub(super) fn new(model: &'m UntypedModel, instances: &'m [Instance<'m>], most: u64) -> Self {
        Self {
            model,
            instances,
            fairness: fairness_of(instances.iter().map(|instance| instance.property)),
            conditions: BTreeMap::new(),
            graph: Graph::default(),
            fingerprints: Vec::new(),
            states: Explorer::new(most),
            exits: BTreeSet::new(),
            gauge: memory::Gauge::new(1),
            cut: None,
        }
    }

    /// Builds the graph from a recording. It numbers the states as [`build`](Self::build) does,
    /// whichever worker has recorded them.
    pub(super) fn build_from(&mut self, linked: &Linked) -> Result<(), Failure> {
        let mut order = Order { ids: vec![Id::MAX; linked.positions()], positions: Vec::new() };
        for &target in &linked.initial {
            self.reach(linked, &mut order, target, None);
        }
        let (mut labels, mut steps) = (vec![None; linked.labels.len()], Vec::new());
        while let Some(&position) = order.positions.get(self.graph.explored()) {
            let id = self.graph.explored() as Id;
            if !has_room(id) {
                self.cut = Some(Cut::Memory);
                break;
            }
            for (label, target) in linked.steps(position) {
                // Read the step's fairness keys from its label. A Stateright `eventually` with no
                // declared fairness has no entry there, and gives every step the key 0.
                let key = |index, _: &_| *linked.labels[label].get(index).unwrap_or(&Some(0));
                let conditions = *labels[label].get_or_insert_with(|| self.conditions_by(key));
                steps.push((conditions, self.reach(linked, &mut order, target, Some(id))));
            }
            self.graph.explore(steps.drain(..));
            self.within_limit()?;
        }
        self.cut = self.cut.or(linked.is_partial.then_some(Cut::Memory));
        self.graph.drop_unexplored();
        Ok(())
    }

    /// Returns the graph's id of the state `target`, and adds the state if it is new. Returns
    /// `None` if it is outside the boundary or was not recorded.
    fn reach(
        &mut self,
        linked: &Linked,
        order: &mut Order,
        target: Target,
        parent: Option<Id>,
    ) -> Option<Id> {
        if target == Target::OUTSIDE {
            self.exits.insert(parent);
        }
        let position = target.position()?;
        let id = &mut order.ids[position as usize];
        if *id == Id::MAX {
            let (fingerprint, facts) = linked.state(position);
            *id = self.add(fingerprint, facts, parent);
            order.positions.push(position);
        }
        Some(*id)
    }

    fn add(&mut self, fingerprint: u64, facts: Conditions, parent: Option<Id>) -> Id {
        self.fingerprints.push(fingerprint);
        match parent {
            None => self.graph.begin(facts),
            Some(parent) => self.graph.find(parent, facts),
        }
    }

    /// Builds the graph by exploring the model within the bounds.
    pub(super) fn build(&mut self, options: &Options) -> Result<(), Failure> {
        let begin = || {
            for state in self.model.initial() {
                let is_within = self.model.within_boundary(&state);
                let is_full = self.visit(fingerprint(&state), state, None).is_none() && is_within;
                if is_full {
                    break;
                }
            }
        };
        guarded(begin)?;
        'levels: for depth in 1.. {
            let level = self.states.next_level();
            if level.is_empty() {
                break;
            }
            // At `max_depth`, still record each state's steps, but add no new states.
            if options.max_depth.is_some_and(|most| depth >= most) {
                self.states.close();
            }
            for (id, state) in level {
                let is_interrupted = options.interrupt.load(Relaxed);
                self.cut = self.cut.or(is_interrupted.then_some(Cut::Interrupt));
                self.cut = self.cut.or((!has_room(id)).then_some(Cut::Memory));
                if self.cut.is_some() {
                    break 'levels;
                }
                self.try_explore(id, &state)?;
            }
        }
        // Free the frontier, because the search for lassos needs its memory.
        self.states.next_level();
        self.graph.drop_unexplored();
        Ok(())
    }

    /// Returns whether there are more fairness conditions than the graph has room for.
    pub(super) fn is_overfull(&self) -> bool {
        self.conditions.len() > Graph::MOST
    }

    fn try_explore(&mut self, id: Id, state: &Untyped) -> Result<(), Failure> {
        let mut taking = None;
        if let Err(mut failure) = guarded(|| self.explore(id, state, &mut taking)) {
            if let Some((payload, action)) = failure.payload.as_ref().zip(taking) {
                failure.fault = Fault::panic(payload, Some(&action));
            }
            failure.path = paths::along(self.model, self.states.ancestors(id), &fingerprint).ok();
            return Err(failure);
        }
        self.within_limit()
    }

    fn within_limit(&self) -> Result<(), Failure> {
        if self.is_overfull() {
            let (name, most) = (self.instances[0].property.name, Graph::MOST);
            let message = format!(
                "the fairness of {name:?} covers more than {most} actions; make its key function \
                 return fewer distinct keys"
            );
            return Err(Fault::new(FaultKind::Limit, &message).at(None));
        }
        Ok(())
    }

    /// Adds the steps from `state` to the graph. Keeps the current action in `taking`, so that the
    /// caller can name it if the model panics.
    fn explore(&mut self, id: Id, state: &Untyped, taking: &mut Option<UntypedAction>) {
        let here = self.fingerprints[id as usize];
        let mut actions = Vec::new();
        self.model.actions(state, &mut actions);
        let mut steps = Vec::with_capacity(actions.len());
        for action in actions {
            let action = taking.insert(action);
            let Some(next) = self.model.next_state(state, action.clone()) else { continue };
            let place = fingerprint(&next);
            if place != here {
                let conditions = self.conditions_of(state, action);
                steps.push((conditions, self.visit(place, next, Some(id))));
            }
        }
        self.graph.explore(steps);
    }

    /// Looks a state up by its fingerprint, and adds a new one if it is within the boundary and
    /// there is room.
    fn visit(&mut self, place: u64, state: Untyped, parent: Option<Id>) -> Option<Id> {
        if let known @ Some(_) = self.states.id(place) {
            return known;
        }
        if !self.model.within_boundary(&state) {
            self.exits.insert(parent);
            return None;
        }
        if !self.gauge.has_room() {
            self.cut = Some(Cut::Memory);
            self.states.close();
        }
        let instances = self.instances.iter().map(|it| (it.property, it.number));
        let facts = facts_of(self.model, instances, &state);
        let Visit::New(id) = self.states.visit(place, state, parent) else { return None };
        let same = self.add(place, facts, parent);
        debug_assert_eq!(id, same, "the graph numbers the states in the same order");
        Some(id)
    }

    /// Returns the fairness conditions that a step belongs to.
    fn conditions_of(&mut self, state: &Untyped, action: &UntypedAction) -> Conditions {
        let model = self.model;
        self.conditions_by(|_, fair| (fair.key)(model, state, action))
    }

    /// Returns the fairness conditions of a step, given its `key` for each fairness assumption.
    fn conditions_by(
        &mut self,
        key: impl Fn(usize, &FairActions<UntypedModel>) -> Option<usize>,
    ) -> Conditions {
        let mut set = 0;
        for (index, fair) in self.fairness.iter().enumerate() {
            let Some(key) = key(index, fair) else { continue };
            let next = self.conditions.len();
            let number = *self.conditions.entry((index, key)).or_insert(next as u32);
            if !self.is_overfull() {
                set |= 1 << number;
            }
        }
        set
    }

    /// Returns the fairness conditions for which `property` assumes fairness of the given
    /// `strength`.
    fn conditions_of_property(&self, property: &Property, strength: Strength) -> Conditions {
        let of_property = |index: usize| {
            let mut asked = property.fairness.to.iter().filter(|fair| fair.strength == strength);
            asked.any(|fair| Arc::ptr_eq(&fair.key, &self.fairness[index].key))
        };
        let numbers = self.conditions.iter().filter(|((index, _), _)| of_property(*index));
        numbers.fold(0, |set, (_, number)| set | 1 << number)
    }

    /// Returns whether a behaviour that leaves the boundary might still violate `claim`. If some
    /// behaviour leaves, the answer is conservatively `true`, with one exception: an `eventually`
    /// that is expected to hold, and whose goal every such behaviour reaches before it leaves.
    pub(super) fn may_break_outside(&self, claim: &Claim, property: &Property) -> bool {
        let exits_waiting = || {
            let mut waiting = self.graph.waiting(claim).into_iter().map(Some).chain([None]);
            waiting.any(|state| self.exits.contains(&state))
        };
        !self.exits.is_empty()
            && (claim.start != Start::Initial || property.refuted || exits_waiting())
    }

    /// Returns the liveness claim of `instances[index]`, in terms of the graph's bit sets.
    pub(super) fn claim(&self, index: usize) -> Claim {
        let property = self.instances[index].property;
        let cause = 1 << (2 * index);
        let goal = cause << 1;
        let (start, goal, stays) = match property.kind {
            TemporalKind::Eventually => (Start::Initial, goal, 0),
            TemporalKind::AlwaysEventually => (Start::Anywhere, goal, 0),
            TemporalKind::EventuallyAlways => (Start::Anywhere, 0, goal),
            TemporalKind::LeadsTo => (Start::Where(cause), goal, 0),
        };
        let weak = self.conditions_of_property(property, Strength::Weak);
        let strong = self.conditions_of_property(property, Strength::Strong);
        Claim { start, goal, stays, weak, strong }
    }

    /// Converts `lasso` to states and actions, by running the model along it.
    pub(super) fn path(&mut self, lasso: &Lasso) -> Result<PathAndCycle, Failure> {
        let stem = lasso.stem.iter().map(|&id| self.fingerprints[id as usize]);
        let mut path = paths::along(self.model, stem.collect(), &fingerprint)?;
        for &(conditions, id) in &lasso.cycle {
            let to = self.fingerprints[id as usize];
            path = paths::extended(self.model, path, (to, &fingerprint), |from, action, _| {
                conditions == self.conditions_of(from, action)
            })?;
        }
        let cycle = path.steps.split_off(lasso.stem.len() - 1);
        Ok((path, cycle))
    }
}

/// Returns whether there is memory to keep building the graph at state `id`. Once in 65,536 states,
/// checks that 64 more bytes are free for each state so far, so that the tables can grow.
fn has_room(id: Id) -> bool {
    id % 0x1_0000 != 0x8000 || memory::has_room(64 * u64::from(id))
}
