//! A hint that speeds up a search. It is no part of the specification, and changes no count.

use super::{Action, TwoPhaseCommit};
use crate::common::Spec as _;

impl TwoPhaseCommit {
    /// The steps come in the order of the lanes, unless the transaction manager receives the
    /// message that the last step has sent.
    #[inline]
    pub(super) fn is_in_sleep_set(&self, last: &Action, action: &Action) -> bool {
        let needs = match (action, last) {
            (Action::TMRcvPrepared(r), Action::RMPrepare(sender)) => r == sender,
            _ => false,
        };
        !needs && self.lane_of(action) < self.lane_of(last)
    }
}
