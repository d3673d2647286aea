//! Liveness checking under fairness: searches a stored state graph for a fair behaviour that
//! violates a temporal property.
//!
//! # Meaning
//!
//! A behaviour is an infinite path of the [`Graph`] in which any state may also repeat, as in TLA+.
//! The edges of a graph are the steps that change the state. Each edge belongs to some fairness
//! *conditions*, and a condition is *enabled* in a state from which some edge of it leads away,
//! also when that edge leads out of the boundary and is not part of the graph. A behaviour is
//!
//! - *weakly* fair to a condition unless the condition is, from some point on, enabled in every
//!   state, and none of its edges is ever taken;
//! - *strongly* fair to it unless it is enabled in infinitely many states, and, from some point
//!   on, none of its edges is taken.
//!
//! So a behaviour may stay in a state for ever if no condition is enabled there. A path that a
//! bound cuts off is not a behaviour: the actions that are enabled at its end are known, but their
//! next states are not.
//!
//! # Algorithm
//!
//! Three of the four kinds of properties ([`Claim`]) are violated by a path that reaches a state
//! after which the goal never holds. The search therefore splits the states without the goal into
//! strongly connected components. If a component is not weakly fair, no subset of it is. If it is
//! not strongly fair to a condition, the search removes the states in which that condition is
//! enabled, and splits the rest again (Streett automata; Emerson and Lei, *Modalities for model
//! checking*, 1987). The result is a lasso: a path, and a cycle that returns to the end of the
//! path.
//!
//! The fourth kind, `<>[]p`, is violated by a behaviour in which `p` is false infinitely often. So
//! the whole graph is searched, and a fair component counts only if `p` is false in one of its
//! states, which the cycle then visits.

mod cycle;
mod fair;
mod graph;
mod region;

pub use graph::{Claim, Conditions, Graph, Lasso, Start};
use region::Region;

impl Graph {
    /// Returns the states that a behaviour can reach while it waits for the claim's goal.
    pub(crate) fn waiting(&self, claim: &Claim) -> Vec<u32> {
        Region::new(self, claim).states().collect()
    }

    /// Returns a fair behaviour that violates `claim`, or `None` if the claim holds.
    ///
    /// Prefers a behaviour that cycles or ends in a state without steps to one that stutters
    /// although a step is enabled. Among those, it prefers the shortest stem.
    ///
    /// # Panics
    /// If [`explore`](Self::explore) has not been called for every state.
    pub fn lasso(&self, claim: &Claim) -> Option<Lasso> {
        assert_eq!(self.explored(), self.states(), "every state is explored");
        let region = Region::new(self, claim);
        let component = fair::first(self, claim, &region)?;
        Some(cycle::lasso(self, claim, &region, &component))
    }
}
