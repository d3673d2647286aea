//! The choice between storing the states of a level and [computing them again](super::store::tree).
//!
//! Narrow levels are stored, because that is faster and takes little memory. Computing a wide level
//! again takes a step for each of its states and of their ancestors. The number of these steps
//! grows with the depth if the paths of the tree seldom share an ancestor, and the time of the
//! search would then be quadratic. So a worker that has repeated too much work raises its limit for
//! stored levels to at least twice the width of the current level.
//!
//! Either `next_state` or `actions` may be the costly part of a model, so each has its own limit.

/// The default number of states above which a level is recomputed instead of stored.
pub(crate) const WIDE: u64 = 1 << 11;

/// The number of states above which a level of a `Spec` is recomputed instead of stored. It exceeds
/// `WIDE`, because a `Spec` has compact states, and is so cheap to explore that recomputation would
/// dominate the time.
pub(crate) const WIDE_FOR_SPEC: u64 = 1 << 20;

/// The number of steps that a worker may recompute in a level, for each new step that it takes
/// there. `Policy::begin_level` adds an allowance to this limit.
const MOST_REPEATED: u64 = 2;

/// The number of calls of `actions` that a worker may repeat, for each state that it has explored.
/// `Policy::begin_level` adds an allowance to this limit.
const MOST_LISTED_AGAIN: u64 = 3;

/// One worker's choice between storing and recomputing levels. A recomputed level has the same
/// states as a stored one, so workers need not agree.
#[derive(Default)]
pub(crate) struct Policy {
    /// The number of states above which a level is recomputed, or `None` if all levels are stored.
    wide: Option<u64>,
    /// The number of states in the level that is explored.
    width: u64,
    /// The number of distinct states that all workers had found when the current level began.
    distinct: u64,
    /// The number of steps that this worker had taken when the current level began.
    taken: u64,
    /// The number of steps that the worker has recomputed in the current level.
    pub(crate) repeated: u64,
    /// The number of states that the worker has explored, over all levels.
    pub(crate) explored: u64,
    /// The number of calls of `actions` that the worker has repeated, over all levels.
    pub(crate) listed_again: u64,
}

impl Policy {
    pub(crate) fn new(wide: Option<u64>) -> Self {
        Self { wide, ..Self::default() }
    }

    /// Begins a level, given the distinct states so far and the worker's steps of each class.
    pub(crate) fn begin_level(&mut self, distinct: u64, taken: &[u64]) {
        let Some(wide) = self.wide else { return };
        let (width, taken) = (distinct - self.distinct, taken.iter().sum());
        // The limits on recomputed steps and on repeated calls of `actions` both allow `wide` more:
        // a worker with a small share of a level must still recompute whole paths.
        let has_paid = self.repeated <= MOST_REPEATED * (taken - self.taken) + wide
            && self.listed_again <= MOST_LISTED_AGAIN * self.explored + wide;
        let wide = Some(if has_paid { wide } else { wide.max(2 * width) });
        *self = Self { wide, width, distinct, taken, repeated: 0, ..*self };
    }

    /// Returns whether the next level is to be computed again, given the distinct states so far.
    /// The answer can change once within a level, from `false` to `true`.
    pub(crate) fn drops_states(&self, distinct: u64) -> bool {
        self.wide.is_some_and(|wide| self.width.max(distinct - self.distinct) > wide)
    }
}

#[cfg(test)]
mod tests;
