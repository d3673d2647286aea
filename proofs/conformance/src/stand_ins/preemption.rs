//! The items that the attribute `preemptible` inserts into the code. They are no public interface.

use crate::scheduler;

/// In a check, lets other threads run first.
#[track_caller]
pub fn point() {
    scheduler::preempt();
}

/// A preemption point and a call, in the order of their evaluation.
///
/// A block would drop the call's temporaries early. A generic function would take its type from the
/// context, and so prevent a deref coercion. A tuple, of which only one field is moved, would count
/// as alive across an `.await`, and could cost a future its `Send`.
#[derive(Debug)]
pub struct Pair<A, B>(pub A, pub B);

impl<A, B> Pair<A, B> {
    /// Returns the first value.
    pub fn first(self) -> A {
        self.0
    }

    /// Returns the second value.
    pub fn second(self) -> B {
        self.1
    }
}
