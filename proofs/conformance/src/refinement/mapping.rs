//! The refinement mapping from a concrete system to its model. `label` maps each concrete
//! transition to model actions, and `map` each concrete state to a model state. The check takes
//! those actions in the model, and compares the result with the mapped next state.

use bisim_models::common::{Plain, Spec};
use serde::Serialize;
use stateright::Model;

use super::{Failure, Refined};
use crate::checker::Path;
use crate::report::{NodeEvent, Reason};

/// A state of the concrete system, which the refinement `R` checks against a model.
pub type ConcreteState<R> = <<R as Refinement>::Concrete as Model>::State;
/// An action of the concrete system, which the refinement `R` checks against a model.
pub type ConcreteAction<R> = <<R as Refinement>::Concrete as Model>::Action;
/// A state of the abstract model of the refinement `R`.
pub type AbstractState<R> = <<R as Refinement>::Abstract as Model>::State;
/// An action of the abstract model of the refinement `R`.
pub type AbstractAction<R> = <<R as Refinement>::Abstract as Model>::Action;

/// The state after a concrete transition, and the model actions that the transition maps to.
pub type LabelledEnd<R> = (ConcreteState<R>, Vec<AbstractAction<R>>);

/// A sequence of states and actions of the concrete system of the refinement `R`.
pub type RefinedPath<R> = Path<ConcreteState<R>, ConcreteAction<R>>;

/// The outcome of [`refine`](super::refine) for a refinement `R`.
pub type RefinedOf<R> = Refined<ConcreteState<R>, ConcreteAction<R>>;

/// A refinement mapping from a concrete system to an abstract model. Each concrete transition maps
/// to a sequence of model actions, or to none (a stutter).
///
/// The concrete system is a more detailed model, or an implementation wrapped as a [`Model`].
/// [`refine`](super::refine) checks that the model allows every mapped transition.
pub trait Refinement: Sized + Send + Sync + 'static {
    /// The concrete system, which is checked against the abstract model.
    type Concrete: Model<State: Plain + Eq + Serialize, Action: Plain + Serialize>;
    /// The abstract model that the concrete system must refine.
    type Abstract: Spec;

    /// Returns the name of this refinement in reports, such as `voting refines consensus`. Trace
    /// files store it, so they replay only while it stays the same.
    fn name(&self) -> &'static str;

    /// Returns the concrete system, which is checked against the abstract model.
    fn concrete(&self) -> &Self::Concrete;

    /// Returns the abstract model, with parameters that match those of the concrete system.
    fn specification(&self) -> &Self::Abstract;

    /// Maps a concrete state to the corresponding state of the abstract model (its image).
    fn map(&self, state: &ConcreteState<Self>) -> AbstractState<Self>;

    /// Returns the model actions, in order, that the concrete transition from `before` by `action`
    /// to `after` maps to. An empty list is a stutter: the model does not move.
    ///
    /// Derive the actions from the two states, the action, and the steps that an implementation has
    /// recorded. Do not search the model for actions that fit: they may fit by accident.
    fn label(
        &self,
        before: &ConcreteState<Self>,
        action: &ConcreteAction<Self>,
        after: &ConcreteState<Self>,
    ) -> Vec<AbstractAction<Self>>;

    /// Takes `action` in `before`, and returns the next state with the transition's
    /// [`label`](Self::label). Returns `None` if the action is disabled.
    ///
    /// Override this if one execution of the action yields both results.
    fn edge(
        &self,
        before: &ConcreteState<Self>,
        action: &ConcreteAction<Self>,
    ) -> Option<LabelledEnd<Self>> {
        let after = self.concrete().next_state(before, action.clone())?;
        let label = self.label(before, action, &after);
        Some((after, label))
    }

    /// Checks the outputs of a transition that the state mapping omits, such as replies to clients,
    /// against the model. The default checks nothing.
    ///
    /// # Errors
    /// If an output disagrees with the model.
    fn observe(
        &self,
        _before: &ConcreteState<Self>,
        _action: &ConcreteAction<Self>,
        _after: &ConcreteState<Self>,
    ) -> Result<(), Mismatch> {
        Ok(())
    }

    /// Returns the exemptions from the coverage check: the classes of model actions that the
    /// concrete system omits on purpose. The default has none.
    fn exceptions(&self) -> Vec<Exception<Self>> {
        Vec::new()
    }

    /// Returns the column headings (lanes) of a counterexample, one for each thread or node.
    fn lanes(&self) -> Vec<String> {
        Vec::new()
    }

    /// Returns the index in [`lanes`](Self::lanes) of the thread or node that takes the action, or
    /// `None` if the action belongs to none.
    fn lane_of(&self, _action: &ConcreteAction<Self>) -> Option<usize> {
        None
    }

    /// Returns `action` as its node sees it, if the concrete system is a cluster of nodes.
    #[doc(hidden)]
    fn node_event(
        &self,
        _before: &ConcreteState<Self>,
        _action: &ConcreteAction<Self>,
    ) -> Option<NodeEvent> {
        None
    }
}

/// An output of the concrete system that disagrees with the model. It is reported as a
/// [`Failure::Property`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Mismatch {
    /// The name of the output check that failed.
    pub check: &'static str,
    /// A description of the actual output and of the output that the model expects.
    pub why: String,
}

impl Mismatch {
    /// The prefix that marks the property in a trace file as the name of an output check.
    pub(super) const PREFIX: &str = "output: ";

    /// Returns `Ok` if `holds` is true, like an assertion that does not panic.
    ///
    /// # Errors
    /// Otherwise returns a mismatch of the check named `check`, with the explanation from `why`.
    pub fn unless(
        holds: bool,
        check: &'static str,
        why: impl FnOnce() -> String,
    ) -> Result<(), Self> {
        if holds { Ok(()) } else { Err(Self { check, why: why() }) }
    }

    pub(crate) fn into_failure(self) -> (Failure, Reason) {
        (Failure::Property(self.check), self.why.into())
    }
}

/// An exemption from the coverage check: a class of model actions that the concrete system omits on
/// purpose.
pub struct Exception<R: Refinement> {
    /// The name, in reports, of this class of model actions that the concrete system may omit.
    pub name: &'static str,
    /// The reason why the concrete system may omit this class of model actions.
    pub reason: &'static str,
    /// Returns whether the concrete system may omit the given model action, which the model enables
    /// but the system cannot take from the given state.
    pub applies: fn(&R, &ConcreteState<R>, &AbstractAction<R>) -> bool,
}

/// The maximum number of [`Exception`]s (classes of model actions that the concrete system may
/// omit) in one refinement.
pub const MOST_EXCEPTIONS: usize = 100;
