//! Dining philosophers who take the lower fork first: a plain model with an `eventually`.

use stateright::{Model, Property};

/// The number of philosophers. Each eats once.
pub(crate) struct Table(pub(crate) usize);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    Thinking,
    Hungry,
    HasOneFork,
    Eating,
    Done,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct State {
    phases: Vec<Phase>,
    taken: Vec<bool>,
}

impl Table {
    fn forks(&self, philosopher: usize) -> (usize, usize) {
        let right = (philosopher + 1) % self.0;
        (philosopher.min(right), philosopher.max(right))
    }
}

impl Model for Table {
    type State = State;
    type Action = usize;

    fn init_states(&self) -> Vec<State> {
        vec![State { phases: vec![Phase::Thinking; self.0], taken: vec![false; self.0] }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<usize>) {
        actions.extend((0..self.0).filter(|&philosopher| match state.phases[philosopher] {
            Phase::Thinking | Phase::Eating => true,
            Phase::Hungry => !state.taken[self.forks(philosopher).0],
            Phase::HasOneFork => !state.taken[self.forks(philosopher).1],
            Phase::Done => false,
        }));
    }

    fn next_state(&self, state: &State, philosopher: usize) -> Option<State> {
        let (mut next, (first, second)) = (state.clone(), self.forks(philosopher));
        let (phase, taken) = (&mut next.phases[philosopher], &mut next.taken);
        match phase {
            Phase::Thinking => *phase = Phase::Hungry,
            Phase::Hungry => (*phase, taken[first]) = (Phase::HasOneFork, true),
            Phase::HasOneFork => (*phase, taken[second]) = (Phase::Eating, true),
            Phase::Eating => (*phase, taken[first], taken[second]) = (Phase::Done, false, false),
            Phase::Done => return None,
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("neighbours do not eat together", |table: &Self, state: &State| {
                let eats = |seat: usize| state.phases[seat % table.0] == Phase::Eating;
                !(0..table.0).any(|seat| eats(seat) && eats(seat + 1))
            }),
            Property::eventually("all have eaten", |_, state: &State| {
                state.phases.iter().all(|&phase| phase == Phase::Done)
            }),
        ]
    }
}
