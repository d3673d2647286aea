//! The inputs of a search: a sequential specification, and the operations of a history.

use std::hash::Hash;

/// A sequential specification: the behaviour of an object that runs one operation at a time.
///
/// Implement this trait to check histories of your own data type with [`search`](crate::search()).
pub trait Specification {
    /// An operation with its argument, and with its result if the history records one.
    type Operation: Clone + PartialEq;
    /// The state of the object.
    type State: Clone + Eq + Hash;

    /// Returns the state of the object before the first operation.
    fn initial(&self) -> Self::State;

    /// Applies `operation` to `state` and returns the next state. Returns `None` if the object
    /// could not return the recorded result in this state. An unknown result matches any result.
    fn step(&self, state: &Self::State, operation: &Self::Operation) -> Option<Self::State>;

    /// Returns `operation` with its result marked as unknown. Returns `None` if the operation is
    /// read-only, because a read without a result does not constrain the history.
    fn unanswered(&self, operation: &Self::Operation) -> Option<Self::Operation>;

    /// Returns whether every sequence of operations that is valid from the given state is also
    /// valid from every other state, as after a write that no read observes.
    ///
    /// The search never applies an unfinished operation that leads to such a state. This is only an
    /// optimization, and the default of `false` is always correct.
    fn is_hidden(&self, _state: &Self::State) -> bool {
        false
    }
}

/// An operation in a concurrent history, with the times of its invocation and its response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation<C> {
    /// The call that the client made, with its result.
    pub call: C,
    /// The time of the invocation: its position among all invocations and responses of the history.
    pub begin: usize,
    /// The time of the response, on the same scale as `begin`. `None` means that the outcome is
    /// unknown: the operation may take effect at any time after `begin`, or never.
    pub end: Option<usize>,
}
