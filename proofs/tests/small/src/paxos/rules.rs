//! The titles of the rules in the chapter on Paxos, and the rule that applies to a step.

#![expect(missing_docs, reason = "each constant is its own description")]

use bisim_small::paxos::Body;

use super::Paxos;
use crate::cluster::{Input, Step};

pub const PREPARE: &str = "Phase 1a: prepare a new ballot";
pub const PROMISE: &str = "Phase 1b: promise, and report the last vote";
pub const PROPOSE: &str = "Phase 2a: propose the highest reported vote";
pub const VOTE: &str = "Phase 2b: vote unless a promise forbids it";
pub const LEARN: &str = "Learn from a majority in one ballot";
pub const STORE: &str = "Store promises and votes first";
pub const RETRY: &str = "Retry above every refusal";

/// Returns the rule that applies to a step. A proposer recovers from a lost message by a retry.
pub(super) fn of(step: &Step<Paxos>) -> &'static str {
    match &step.input {
        Input::Propose(_) => PREPARE,
        Input::Restart => STORE,
        Input::Deliver(message) => match message.body {
            Body::Prepare => PROMISE,
            Body::Promise { .. } => PROPOSE,
            Body::Accept { .. } => VOTE,
            Body::Accepted { .. } => LEARN,
            Body::Refused => RETRY,
        },
        Input::Timeout | Input::Heartbeat | Input::Drop(_) | Input::Duplicate(_) => RETRY,
    }
}
