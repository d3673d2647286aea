//! The inputs of a search: a sequential specification, and the operations of a history.

use std::hash::Hash;

/// An object that does one thing at a time.
pub trait Specification {
    /// An operation with its answer, as far as it is known.
    type Operation: Clone + PartialEq;
    /// The state of the object.
    type State: Clone + Eq + Hash;

    /// The state before the first operation.
    fn initial(&self) -> Self::State;

    /// The state after an operation; `None` if the object would not have answered so. An operation
    /// without an answer may have had any.
    fn step(&self, state: &Self::State, operation: &Self::Operation) -> Option<Self::State>;

    /// The same operation without its answer; `None` if it changes nothing, so that it then says
    /// nothing.
    fn unanswered(&self, operation: &Self::Operation) -> Option<Self::Operation>;

    /// Returns whether all that can follow this state can follow any other state as well. The
    /// search then needs no unfinished operation to get here.
    fn is_hidden(&self, _state: &Self::State) -> bool {
        false
    }
}

/// An operation in a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation<C> {
    /// The operation with its answer.
    pub call: C,
    /// Its place among all beginnings and ends, in the order of time.
    pub begin: usize,
    /// The place of its end. An operation without an end may take effect at any time after its
    /// beginning, or never.
    pub end: Option<usize>,
}
