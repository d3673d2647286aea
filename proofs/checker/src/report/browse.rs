//! A model in Stateright's Explorer, with the counterexample that the checker has found.

use std::collections::HashSet;
use std::net::SocketAddr;

use bisim_models::common::{Model, Property};

use crate::{Instance, PropertyOutcome, Untyped, UntypedAction, UntypedModel};

type Found = PropertyOutcome<Untyped, UntypedAction>;

impl Instance {
    /// Serves the model in Stateright's web Explorer at `address`, until the process ends. If
    /// `violated` is given, the Explorer's own search follows only that counterexample.
    pub fn explore(&self, address: SocketAddr, violated: Option<&Found>) {
        let model = self.prepared().model.clone();
        match violated.and_then(|found| Counterexample::new(&model, found)) {
            Some(counterexample) => _ = counterexample.checker().serve(address),
            None => _ = model.checker().serve(address),
        }
    }

    /// Returns the URL path at which Stateright's web Explorer shows the counterexample of
    /// `violated`. It lists the index of the initial state, and then of each action. Returns `None`
    /// if there is no counterexample, or the model does not have its steps.
    pub fn page_of(&self, violated: &Found) -> Option<String> {
        let (model, path) = (&self.prepared().model, violated.path.as_ref()?);
        let initial = model.init_states().iter().position(|state| *state == path.initial)?;
        let mut page = format!("/#/steps/{initial}");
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

/// A model in which Stateright's search follows one path. The pages of the Explorer show every step
/// all the same: they do not ask for the boundary.
struct Counterexample {
    model: UntypedModel,
    property: &'static str,
    path: HashSet<Untyped>,
    last: Untyped,
}

impl Counterexample {
    fn new(model: &UntypedModel, violated: &Found) -> Option<Self> {
        let path = violated.path.as_ref()?;
        let states = path.steps.iter().map(|(_, state)| state).chain([&path.initial]);
        Some(Self {
            model: model.clone(),
            property: violated.name,
            path: states.cloned().collect(),
            last: path.last().clone(),
        })
    }
}

impl Model for Counterexample {
    type State = Untyped;
    type Action = UntypedAction;

    fn init_states(&self) -> Vec<Untyped> {
        self.model.init_states()
    }

    fn actions(&self, state: &Untyped, actions: &mut Vec<UntypedAction>) {
        self.model.actions(state, actions);
    }

    fn next_state(&self, last: &Untyped, action: UntypedAction) -> Option<Untyped> {
        self.model.next_state(last, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always(self.property, |this: &Self, state| *state != this.last)]
    }

    fn within_boundary(&self, state: &Untyped) -> bool {
        self.path.contains(state)
    }
}
