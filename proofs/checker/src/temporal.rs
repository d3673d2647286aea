//! Temporal properties: after the search the model is explored once more, breadth first and by one
//! worker, and its graph is stored; the properties are decided on the graph.
//!
//! Only a model that has temporal properties pays for this, and the search itself stores no edges.
//! The graph takes about 60 bytes a state and 8 an edge; edges between the same states that belong
//! to the same conditions are one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use bisim_models::common::{FairActions, Strength, TemporalKind, TemporalProperty};
use stateright::Model;

use super::fault::{Failure, Fault, FaultKind, guarded};
use super::fingerprint::fingerprint;
use super::paths::{self, UntypedPath};
use super::{
    Cut, GraphFigures, Options, PropertyOutcome, Untyped, UntypedAction, UntypedModel, memory,
};
use crate::explorer::{Explorer, Id, Visit};
use crate::liveness::{Claim, Conditions, Graph, Lasso, Start};

type Property = TemporalProperty<UntypedModel>;

type Decided = PropertyOutcome<Untyped, UntypedAction>;

/// One instance of a property.
#[derive(Clone, Copy)]
struct Instance<'m> {
    /// The index of the property.
    of: usize,
    property: &'m Property,
    number: usize,
}

/// The reason why not all properties were examined.
pub(super) enum Stop {
    Cut(Cut),
    Failed(Failure),
}

/// Decides the temporal properties within the bounds of a search, and overwrites the outcome of
/// each one that is decided.
///
/// A graph has room for a fixed number of facts and of fairness conditions. Instances that need
/// more are decided in groups, each on a graph of its own.
pub(super) fn decide(
    model: &UntypedModel,
    properties: &[Property],
    options: &Options,
    outcomes: &mut [Decided],
) -> Result<GraphFigures, Stop> {
    let started = Instant::now();
    let instances = properties.iter().enumerate().flat_map(|(of, property)| {
        (0..property.instances).map(move |number| Instance { of, property, number })
    });
    let instances: Vec<_> = instances.collect();
    let mut groups: Vec<_> = instances.chunks(Graph::MOST / 2).rev().collect();
    let mut figures = GraphFigures { edges: 0, elapsed: Duration::ZERO, left_boundary: false };
    let mut open = vec![false; properties.len()];
    while let Some(group) = groups.pop() {
        let mut builder = Builder::new(model, group, options.max_states.unwrap_or(u64::MAX));
        match builder.build(options) {
            Err(_) if builder.is_overfull() && group.len() > 1 => {
                groups.extend(group.chunks(group.len().div_ceil(2)).rev());
                continue;
            }
            built => built?,
        }
        figures.edges = figures.edges.max(builder.graph.edges() as u64);
        figures.left_boundary |= !builder.exits.is_empty();
        for (index, &Instance { of, property, .. }) in group.iter().enumerate() {
            if options.interrupt.load(Relaxed) {
                return Err(Stop::Cut(Cut::Interrupt));
            }
            let claim = builder.claim(index);
            match builder.graph.lasso(&claim) {
                None => open[of] |= builder.may_break_outside(&claim, property),
                // The counterexample is the shortest of several instances, and of those the first.
                Some(lasso) if lasso.stem.len() + lasso.cycle.len() < length(&outcomes[of]) => {
                    let found = builder.path(&lasso).map_err(Stop::Failed)?;
                    outcomes[of] = outcome(property, Some(found));
                }
                Some(_) => {}
            }
        }
    }
    for (of, property) in properties.iter().enumerate() {
        if !open[of] && outcomes[of].path.is_none() {
            outcomes[of] = outcome(property, None);
        }
    }
    Ok(GraphFigures { elapsed: started.elapsed(), ..figures })
}

/// A path, and the cycle in which it goes on.
type PathAndCycle = (UntypedPath, Vec<(UntypedAction, Untyped)>);

fn outcome(property: &Property, found: Option<PathAndCycle>) -> Decided {
    let plain = PropertyOutcome::of(property.name, &property.expectation(), found.is_some());
    let (path, cycle) = found.unzip();
    PropertyOutcome { path, cycle, ..plain }
}

/// The number of states in the lasso of an outcome.
fn length(outcome: &Decided) -> usize {
    let lasso = outcome.path.as_ref().zip(outcome.cycle.as_ref());
    lasso.map_or(usize::MAX, |(path, cycle)| 1 + path.steps.len() + cycle.len())
}

/// Explores a model into a graph.
struct Builder<'m> {
    model: &'m UntypedModel,
    instances: &'m [Instance<'m>],
    /// The fairness of all properties, each once.
    fairness: Vec<FairActions<UntypedModel>>,
    /// The number of each condition: one for each action that some behaviour must be fair to.
    conditions: BTreeMap<(usize, usize), u32>,
    graph: Graph,
    states: Explorer<Untyped>,
    /// The states with a step over the boundary; `None` for an initial state outside it.
    exits: BTreeSet<Option<Id>>,
}

impl<'m> Builder<'m> {
    fn new(model: &'m UntypedModel, instances: &'m [Instance<'m>], most: u64) -> Self {
        let mut fairness: Vec<FairActions<UntypedModel>> = Vec::new();
        for fair in instances.iter().flat_map(|instance| &instance.property.fairness.to) {
            if !fairness.iter().any(|known| Arc::ptr_eq(&known.key, &fair.key)) {
                fairness.push(fair.clone());
            }
        }
        Self {
            model,
            instances,
            fairness,
            conditions: BTreeMap::new(),
            graph: Graph::default(),
            states: Explorer::new(most),
            exits: BTreeSet::new(),
        }
    }

    /// Builds the graph within the bounds.
    fn build(&mut self, options: &Options) -> Result<(), Stop> {
        let begin = || {
            for state in self.model.init_states() {
                self.visit(fingerprint(&state), state, None);
            }
        };
        guarded(begin).map_err(Stop::Failed)?;
        for depth in 1.. {
            let level = self.states.next_level();
            if level.is_empty() {
                break;
            }
            // A state at the deepest level has steps, but those that lead on are cut.
            if options.max_depth.is_some_and(|most| depth >= most) {
                self.states.close();
            }
            for (id, state) in level {
                if options.interrupt.load(Relaxed) {
                    return Err(Stop::Cut(Cut::Interrupt));
                }
                // Tables and lists double: the next states may need as much again as all so far.
                if id % 0x1_0000 == 0x8000 && !memory::has_room(64 * u64::from(id)) {
                    return Err(Stop::Cut(Cut::Memory));
                }
                self.try_explore(id, &state).map_err(Stop::Failed)?;
            }
        }
        Ok(())
    }

    /// Returns whether there are more fairness conditions than the graph has room for.
    fn is_overfull(&self) -> bool {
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
        if self.is_overfull() {
            let (name, most) = (self.instances[0].property.name, Graph::MOST);
            let message = format!(
                "{name:?} is fair to more than {most} actions; let its fairness give fewer keys"
            );
            return Err(Fault::new(FaultKind::Limit, &message).at(None));
        }
        Ok(())
    }

    /// Adds the steps of a state, and keeps the action that it is taking in `taking`.
    fn explore(&mut self, id: Id, state: &Untyped, taking: &mut Option<UntypedAction>) {
        let here = self.states.fingerprint(id);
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
        let facts = self.facts_of(&state);
        let Visit::New(id) = self.states.visit(place, state, parent) else { return None };
        let same = match parent {
            None => self.graph.begin(facts),
            Some(parent) => self.graph.find(parent, facts),
        };
        debug_assert_eq!(id, same, "the graph numbers the states in the same order");
        Some(id)
    }

    /// Two facts for each instance of each property: its cause and its goal.
    fn facts_of(&self, state: &Untyped) -> Conditions {
        let mut facts = 0;
        let mut bit = 1;
        for &Instance { property, number, .. } in self.instances {
            for condition in [&property.cause, &property.goal] {
                facts |= if condition(self.model, state, number) { bit } else { 0 };
                bit <<= 1;
            }
        }
        facts
    }

    /// The conditions that a step belongs to.
    fn conditions_of(&mut self, state: &Untyped, action: &UntypedAction) -> Conditions {
        let mut set = 0;
        for (index, fair) in self.fairness.iter().enumerate() {
            let Some(key) = (fair.key)(self.model, state, action) else { continue };
            let next = self.conditions.len();
            let number = *self.conditions.entry((index, key)).or_insert(next as u32);
            if !self.is_overfull() {
                set |= 1 << number;
            }
        }
        set
    }

    /// The conditions of a property's fairness of this strength.
    fn conditions_of_property(&self, property: &Property, strength: Strength) -> Conditions {
        let of_property = |index: usize| {
            let mut asked = property.fairness.to.iter().filter(|fair| fair.strength == strength);
            asked.any(|fair| Arc::ptr_eq(&fair.key, &self.fairness[index].key))
        };
        let numbers = self.conditions.iter().filter(|((index, _), _)| of_property(*index));
        numbers.fold(0, |set, (_, number)| set | 1 << number)
    }

    /// Returns whether a behaviour that leaves the boundary could break a claim. Only a claim about
    /// the start of a behaviour can be settled before that.
    fn may_break_outside(&self, claim: &Claim, property: &Property) -> bool {
        let exits_waiting = || {
            let mut waiting = self.graph.waiting(claim).into_iter().map(Some).chain([None]);
            waiting.any(|state| self.exits.contains(&state))
        };
        !self.exits.is_empty()
            && (claim.start != Start::Initial || property.refuted || exits_waiting())
    }

    /// The claim of the instance with this index.
    fn claim(&self, index: usize) -> Claim {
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

    /// The lasso with its states and actions: the model is run again along it.
    fn path(&mut self, lasso: &Lasso) -> Result<PathAndCycle, Failure> {
        let stem = lasso.stem.iter().map(|&id| self.states.fingerprint(id));
        let mut path = paths::along(self.model, stem.collect(), &fingerprint)?;
        for &(conditions, id) in &lasso.cycle {
            let to = self.states.fingerprint(id);
            path = paths::extended(self.model, path, (to, &fingerprint), |from, action, _| {
                conditions == self.conditions_of(from, action)
            })?;
        }
        let cycle = path.steps.split_off(lasso.stem.len() - 1);
        Ok((path, cycle))
    }
}
