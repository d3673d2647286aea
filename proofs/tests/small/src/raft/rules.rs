//! The titles of the rules in the chapter on Raft, and the rule that applies to a step.

#![expect(missing_docs, reason = "each constant is its own description")]

use bisim_small::raft::Body;

use super::{Message, Raft, leads};
use crate::cluster::{Input, Step};

pub const ADOPT_TERM: &str = "Adopt a later term";
pub const START_ELECTION: &str = "Start an election";
pub const VOTE_ONCE: &str = "Vote once in a term";
pub const UP_TO_DATE: &str = "Vote only for an up-to-date log";
pub const LEAD: &str = "Lead with a majority of votes";
pub const ONLY_APPEND: &str = "A leader only appends";
pub const SEND_ENTRIES: &str = "Send entries and heartbeats";
pub const CHECK_PREVIOUS: &str = "Check the previous entry";
pub const TRUNCATE: &str = "Truncate only at a conflict";
pub const TRACK: &str = "Track what each follower has";
pub const GO_BACK: &str = "Go back after a rejection";
pub const ADVANCE_COMMIT: &str = "Advance the commit index";
pub const FOLLOWER_COMMIT: &str = "A follower commits only what matches";
pub const SURVIVE: &str = "Survive crashes and a faulty network";

/// Returns the rule that applies to a step. If several do, it returns the most specific one.
pub(super) fn of(step: &Step<Raft>) -> &'static str {
    match &step.input {
        Input::Timeout => START_ELECTION,
        Input::Heartbeat => SEND_ENTRIES,
        Input::Propose(_) => ONLY_APPEND,
        Input::Restart | Input::Drop(_) | Input::Duplicate(_) => SURVIVE,
        Input::Deliver(message) if message.term < step.before.durable.term => ADOPT_TERM,
        Input::Deliver(message) => of_message(step, message),
    }
}

fn of_message(step: &Step<Raft>, message: &Message) -> &'static str {
    let before = &step.before.durable;
    let commits = step.after.commit_index != step.before.commit_index;
    match message.body {
        Body::RequestVote { last_term, last_index } => {
            let own_last = (before.log.last().map_or(0, |entry| entry.term), before.log.len());
            let has_voted = message.term == before.term && before.voted_for.is_some();
            let grants = step.sent.iter().any(|it| it.body == Body::Vote { granted: true });
            let is_rightly_granted = grants && (last_term, last_index) >= own_last;
            if has_voted || is_rightly_granted { VOTE_ONCE } else { UP_TO_DATE }
        }
        Body::AppendEntries { prev_index, prev_term, ref entries, .. } => {
            let previous = prev_index.checked_sub(1).map(|offset| before.log.get(offset));
            if previous.is_some_and(|entry| entry.is_none_or(|entry| entry.term != prev_term)) {
                CHECK_PREVIOUS
            } else if !entries.is_empty() {
                TRUNCATE
            } else if commits {
                FOLLOWER_COMMIT
            } else {
                SEND_ENTRIES
            }
        }
        Body::Vote { .. } | Body::Appended { .. } if message.term > before.term => ADOPT_TERM,
        Body::Vote { .. } => LEAD,
        Body::Appended { .. } if commits && leads(&step.after) => ADVANCE_COMMIT,
        Body::Appended { match_index: Some(_) } => TRACK,
        Body::Appended { match_index: None } => GO_BACK,
    }
}
