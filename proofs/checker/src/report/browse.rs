//! A model in Stateright's Explorer, with the counterexample that the checker has found.

use std::collections::HashSet;
use std::net::SocketAddr;
use std::ops::Range;

use bisim_models::common::{Expectation, Model, Property};

use super::from_debug;
use crate::identity::by_hash;
use crate::model::indexed::{Conditions, conditions_by_index};
use crate::{
    Instance, NO_DEADLOCK, Prepared, PropertyOutcome, Untyped, UntypedAction, UntypedModel,
    is_deadlock,
};

type Found = PropertyOutcome<Untyped, UntypedAction>;

/// The most initial states that the Explorer lists on its first page. It takes quadratic time for
/// that page, so more are listed in groups.
const MOST_UNGROUPED: usize = 4_096;

/// A pseudo-state that stands for the initial states with these indices.
#[derive(Clone, Debug, Hash)]
struct InitialStates(Range<usize>);

/// The pseudo-action that leads from a group to the initial state with this index.
#[derive(Clone, Debug, Hash)]
struct InitialState(usize);

/// Returns the size of the groups of `count` initial states, or `None` if they need no groups.
fn group_size(count: usize) -> Option<usize> {
    (count > MOST_UNGROUPED).then(|| count.isqrt())
}

fn as_group(state: &Untyped) -> Option<&InitialStates> {
    state.as_any().downcast_ref()
}

impl Instance {
    /// Serves the model in Stateright's web Explorer at `address`, until the process ends. If
    /// `violated` is given, the Explorer's own search follows only that counterexample.
    /// Otherwise it checks the properties of states, the invariants of steps and "no deadlock", but
    /// no temporal property.
    pub fn explore(&self, address: SocketAddr, violated: Option<&Found>) {
        let prepared = self.prepared();
        let along = violated.and_then(|found| Browsed::along(&prepared.model, found));
        along.unwrap_or_else(|| Browsed::whole(prepared)).checker().serve(address);
    }

    /// Returns the URL path at which Stateright's web Explorer shows the counterexample of
    /// `violated`. It lists the index of the initial state, and then of each action. Returns `None`
    /// if there is no counterexample, or the model does not have its steps.
    pub fn page_of(&self, violated: &Found) -> Option<String> {
        let (model, path) = (&self.prepared().model, violated.path.as_ref()?);
        let initial = model.init_states();
        let index = initial.iter().position(|state| *state == path.initial)?;
        let mut page = match group_size(initial.len()) {
            Some(size) => format!("/#/steps/{}/{}", index / size, index % size),
            None => format!("/#/steps/{index}"),
        };
        let mut at = &path.initial;
        for (action, next) in path.steps.iter().chain(violated.cycle.iter().flatten()) {
            let mut actions = Vec::new();
            model.actions(at, &mut actions);
            let place = actions.iter().position(|offered| offered == action)?;
            page += &format!("/{place}");
            at = next;
        }
        Some(page)
    }
}

type Condition = Box<dyn Fn(&UntypedModel, &Untyped) -> bool + Send + Sync>;

/// A model with the properties that the Explorer lists.
struct Browsed {
    model: UntypedModel,
    /// The initial states of `model`, which the Explorer asks for again and again.
    initial: Vec<Untyped>,
    properties: Vec<(Expectation, &'static str, Condition)>,
    /// The only states that Stateright's search may visit, if it follows a counterexample. The
    /// Explorer's pages still show every step, because they ignore the boundary.
    path: Option<HashSet<Untyped>>,
}

impl Browsed {
    fn whole(Prepared { model, classes, .. }: &Prepared) -> Self {
        let mut properties: Vec<(_, _, Condition)> = Vec::new();
        for Property { expectation, name, condition } in model.properties() {
            properties.push((expectation, name, Box::new(condition)));
        }
        for step in classes.steps.iter().filter(|it| it.expectation == Expectation::Always) {
            let (name, step) = (step.name, step.clone());
            let holds: Condition =
                Box::new(move |model, state| model.deciding_step(&step, state).is_none());
            properties.push((Expectation::Always, name, holds));
        }
        if let Some(is_final) = classes.is_final.clone() {
            let holds: Condition =
                Box::new(move |model, state| !is_deadlock(model, state, Some(&is_final)));
            properties.push((Expectation::Always, NO_DEADLOCK, holds));
        }
        Self { model: model.clone(), initial: model.init_states(), properties, path: None }
    }

    fn along(model: &UntypedModel, violated: &Found) -> Option<Self> {
        let path = violated.path.as_ref()?;
        let states = path.steps.iter().map(|(_, state)| state).chain([&path.initial]);
        let last = path.last().clone();
        let holds: Condition = Box::new(move |_, state| *state != last);
        Some(Self {
            model: model.clone(),
            initial: model.init_states(),
            properties: vec![(Expectation::Always, violated.name, holds)],
            path: Some(states.cloned().collect()),
        })
    }

    const CONDITIONS: Conditions<Self, Untyped> = conditions_by_index!();

    fn nth<const N: usize>(&self, state: &Untyped) -> bool {
        let (expectation, _, holds) = &self.properties[N];
        match as_group(state) {
            Some(_) => *expectation == Expectation::Always,
            None => holds(&self.model, state),
        }
    }
}

impl Model for Browsed {
    type State = Untyped;
    type Action = UntypedAction;

    fn init_states(&self) -> Vec<Untyped> {
        let count = self.initial.len();
        let Some(size) = group_size(count) else { return self.initial.clone() };
        let group = |first| InitialStates(first..count.min(first + size));
        (0..count).step_by(size).map(|first| Untyped::new(group(first), from_debug, 0)).collect()
    }

    fn actions(&self, state: &Untyped, actions: &mut Vec<UntypedAction>) {
        let choose = |index| UntypedAction::new(InitialState(index), 0, from_debug, by_hash);
        match as_group(state) {
            Some(InitialStates(indices)) => actions.extend(indices.clone().map(choose)),
            None => self.model.actions(state, actions),
        }
    }

    fn next_state(&self, last: &Untyped, action: UntypedAction) -> Option<Untyped> {
        match as_group(last) {
            Some(_) => self.initial.get(action.get::<InitialState>().0).cloned(),
            None => self.model.next_state(last, action),
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let named = self.properties.iter().zip(Self::CONDITIONS.concat());
        let properties = named.map(|((expectation, name, _), condition)| Property {
            expectation: expectation.clone(),
            name,
            condition,
        });
        properties.collect()
    }

    fn within_boundary(&self, state: &Untyped) -> bool {
        match &self.path {
            _ if as_group(state).is_some() => true,
            Some(path) => path.contains(state),
            None => self.model.within_boundary(state),
        }
    }
}
