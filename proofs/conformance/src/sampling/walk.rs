//! One run of an implementation together with its model.

use bisim_models::common::{Expectation, Spec};
use stateright::{Model, Property};

use super::journal::Journal;
use crate::cases::minimize;
use crate::checker::Path;
use crate::heartbeat;
use crate::panics::guarded;
use crate::refinement::{
    AbstractState, ConcreteAction, ConcreteState, Divergence, Failure, Mismatch, Refinement,
    check_edge,
};
use crate::report::Reason;

/// One run in which an implementation and its model advance in lockstep, and each step is checked.
pub struct Walk<'r, R: Refinement> {
    refinement: &'r R,
    properties: Vec<Property<R::Concrete>>,
    state: ConcreteState<R>,
    image: AbstractState<R>,
    actions: Vec<ConcreteAction<R>>,
    journal: Option<Journal<ConcreteAction<R>>>,
    /// The number of steps that the model has taken so far.
    pub steps: u64,
    /// The number of steps that the model has taken, indexed by the class of the action.
    pub taken: Vec<u64>,
}

impl<'r, R: Refinement> Walk<'r, R> {
    /// Starts a run at the implementation's first initial state.
    ///
    /// # Errors
    /// Fails if the refinement mapping does not map that state to an initial state of the model.
    pub fn begin(refinement: &'r R) -> Result<Self, (Failure, Reason)> {
        let initial = refinement.concrete().init_states().into_iter().next();
        let state = initial.expect("a cluster has an initial state");
        let image = refinement.map(&state);
        if !refinement.specification().initial().contains(&image) {
            let why = "the implementation's initial state maps to no initial state of the model";
            return Err((Failure::Initial, why.into()));
        }
        Ok(Self {
            refinement,
            properties: refinement.concrete().properties(),
            state,
            image,
            actions: Vec::new(),
            journal: Journal::begin(),
            steps: 0,
            taken: vec![0; R::Abstract::ACTIONS.len()],
        })
    }

    /// Returns the current state of the implementation.
    pub fn state(&self) -> &ConcreteState<R> {
        &self.state
    }

    /// Moves this run to `state`, which an earlier run has reached by taking `actions`.
    pub(crate) fn resume(&mut self, state: ConcreteState<R>, actions: Vec<ConcreteAction<R>>) {
        self.image = self.refinement.map(&state);
        if let Some(journal) = &self.journal {
            journal.resume(&actions);
        }
        (self.state, self.actions) = (state, actions);
    }

    pub(super) fn actions(&self) -> &[ConcreteAction<R>] {
        &self.actions
    }

    /// Returns the actions taken so far, without those that were disabled or had no effect.
    pub fn into_actions(self) -> Vec<ConcreteAction<R>> {
        self.actions
    }

    /// Performs `action` on the implementation, and the corresponding actions on the model. Returns
    /// `false` if the action is disabled or has no effect.
    ///
    /// # Errors
    /// Returns the check that failed and an explanation.
    pub fn take(&mut self, action: ConcreteAction<R>) -> Result<bool, (Failure, Reason)> {
        let refinement = self.refinement;
        heartbeat::beat();
        if let Some(journal) = &self.journal {
            journal.note(self.actions.len(), &action);
        }
        let (next, label) = match guarded(|| refinement.edge(&self.state, &action)) {
            Ok(Some(edge)) => edge,
            Ok(None) => return Ok(false),
            Err(panic) => {
                self.actions.push(action);
                return Err((Failure::PANIC, panic.into()));
            }
        };
        let image = refinement.map(&next);
        let observed = refinement.observe(&self.state, &action, &next);
        self.actions.push(action);
        check_edge(refinement, &self.image, &label, &image)?;
        self.steps += label.len() as u64;
        for action in &label {
            self.taken[R::Abstract::class_of(action)] += 1;
        }
        (self.state, self.image) = (next, image);
        let violated = self.properties.iter().find(|property| {
            property.expectation == Expectation::Always
                && !(property.condition)(refinement.concrete(), &self.state)
        });
        match violated {
            None => observed.map(|()| true).map_err(Mismatch::into_failure),
            Some(property) => {
                let why =
                    format!("the implementation violates its invariant \"{}\"", property.name);
                Err((Failure::Property(property.name), why.into()))
            }
        }
    }
}

/// Replays `actions` from the initial state, and returns the counterexample if a check fails.
pub(super) fn divergence<R: Refinement>(
    refinement: &R,
    actions: &[ConcreteAction<R>],
) -> Option<Divergence<ConcreteState<R>, ConcreteAction<R>>> {
    let concrete = refinement.concrete();
    let initial = concrete.init_states().into_iter().next()?;
    let mut path = Path { initial, steps: Vec::with_capacity(actions.len()) };
    let mut walk = Walk::begin(refinement);
    for action in actions {
        let next = guarded(|| concrete.next_state(path.last(), action.clone()));
        let next = next.unwrap_or_else(|_| Some(path.last().clone()))?;
        path.steps.push((action.clone(), next));
        walk = walk.and_then(|mut walk| walk.take(action.clone()).map(|_| walk));
    }
    let (failure, explanation) = walk.err()?;
    // Show a panicking step with the state unchanged, as a replay does. If only the mapping has
    // panicked, `path` holds a next state that a replay could not compute.
    if failure == Failure::PANIC {
        let (action, _) = path.steps.pop()?;
        path.steps.push((action, path.last().clone()));
    }
    Some(Divergence { failure, explanation, path: Some(path), cycle: Vec::new() })
}

/// Shrinks a counterexample by removing the actions that are not needed to fail `check`.
pub(super) fn shortest<R: Refinement>(
    refinement: &R,
    actions: Vec<ConcreteAction<R>>,
    check: Failure,
) -> Vec<ConcreteAction<R>> {
    minimize(actions, |fewer| failing(refinement, fewer, check))
}

/// Replays `actions`, skipping disabled ones. Returns those taken if the first failure is `check`.
fn failing<R: Refinement>(
    refinement: &R,
    actions: Vec<ConcreteAction<R>>,
    check: Failure,
) -> Option<Vec<ConcreteAction<R>>> {
    let mut walk = Walk::begin(refinement).ok()?;
    let (failure, _) = actions.into_iter().find_map(|action| walk.take(action).err())?;
    (failure == check).then(|| walk.into_actions())
}
