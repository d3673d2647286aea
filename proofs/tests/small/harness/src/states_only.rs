//! A model with only its properties of states, for the sampler of `bisim-conformance`.

use bisim_models::common::{Model, Property, Spec};

/// A model without the entries of [`Model::properties`] that compute every successor of a state.
/// The mappings check the invariants of steps instead, on the one step that they take.
pub struct StatesOnly<M: Spec> {
    /// The whole model.
    pub spec: M,
    /// The properties of the states of `spec`.
    properties: Vec<Property<M>>,
}

impl<M: Spec> StatesOnly<M> {
    /// Wraps a model that has at most 12 properties of states.
    pub fn new(spec: M) -> Self {
        let properties = spec.state_properties().into_iter().map(|it| it.property).collect();
        Self { spec, properties }
    }

    /// Stateright takes plain function pointers, so each position needs a function of its own.
    fn holds<const POSITION: usize>(&self, state: &M::State) -> bool {
        (self.properties[POSITION].condition)(&self.spec, state)
    }
}

impl<M: Spec> Model for StatesOnly<M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        self.spec.init_states()
    }

    fn actions(&self, state: &M::State, actions: &mut Vec<M::Action>) {
        self.spec.actions(state, actions);
    }

    fn next_state(&self, state: &M::State, action: M::Action) -> Option<M::State> {
        self.spec.next_state(state, action)
    }

    fn within_boundary(&self, state: &M::State) -> bool {
        self.spec.within_boundary(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        macro_rules! conditions {
            ($($position:literal)*) => { [$(Self::holds::<$position>),*] };
        }
        let conditions = conditions!(0 1 2 3 4 5 6 7 8 9 10 11);
        let wrapped = self.properties.iter().enumerate().map(|(position, property)| Property {
            expectation: property.expectation.clone(),
            name: property.name,
            condition: *conditions.get(position).expect("the list above has enough positions"),
        });
        wrapped.collect()
    }
}
