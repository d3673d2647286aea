//! Dials that each count modulo 8: a plain model in which every state lies on a cycle.

use stateright::{Model, Property};

/// The number of dials.
pub(crate) struct Dials(pub(crate) usize);

impl Model for Dials {
    type State = Vec<u8>;
    type Action = usize;

    fn init_states(&self) -> Vec<Vec<u8>> {
        vec![vec![0; self.0]]
    }

    fn actions(&self, _: &Vec<u8>, actions: &mut Vec<usize>) {
        actions.extend(0..self.0);
    }

    fn next_state(&self, state: &Vec<u8>, dial: usize) -> Option<Vec<u8>> {
        let mut next = state.clone();
        next[dial] = (next[dial] + 1) % 8;
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("below 8", |_, state: &Vec<u8>| state.iter().all(|&dial| dial < 8))]
    }
}
