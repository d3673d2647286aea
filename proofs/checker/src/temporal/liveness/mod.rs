//! Fair liveness on a stored graph: is there a behaviour, fair to all that it must be fair to, in
//! which something never happens?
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
//! So a behaviour may stop in a state, its last one for ever, if no condition is enabled there. A
//! path that a bound cuts is no behaviour: the enabled actions at its end are known, but not the
//! states behind them.
//!
//! # How
//!
//! Three of the four kinds of properties ([`Claim`]) are broken by a path that reaches a state from
//! which the goal never holds again. In the part of the graph without the goal, the states that a
//! behaviour visits infinitely often are strongly connected, or one state for ever. In a strongly
//! connected component that is not weakly fair no smaller set of states is either. One that is not
//! strongly fair to some condition can only be so without the states in which it is enabled: they
//! are taken out, and the rest falls into components again (Streett automata; Emerson and Lei,
//! *Modalities for model checking*, 1987). The result is a lasso: a path, and a cycle that comes
//! back to the end of the path.
//!
//! The fourth kind, `<>[]`, is broken by a behaviour in which the fact that should stay is false
//! infinitely often. So the whole graph is searched, and a fair component counts only if the fact
//! is false in one of its states, which the cycle then visits.

mod cycle;
mod fair;
mod graph;
mod region;

pub use graph::{Claim, Conditions, Graph, Lasso, Start};
use region::Region;

impl Graph {
    /// The states in which a behaviour may still wait for the goal of a claim.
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
