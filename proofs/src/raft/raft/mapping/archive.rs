//! Reconstructs compacted entries from sent messages, because the model's logs keep all entries.

use bisim::raft::{Entry, LogIndex, Message, Term};
use bisim_models::common::SortedSet;
use serde::{Deserialize, Serialize};

use super::Add;
use crate::cluster::{Envelope, Note};

/// A log entry that a leader has sent, with its index and the term of the preceding entry. By the
/// Log Matching property (Raft paper, section 5.3), these identify all preceding entries.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SentEntry {
    index: LogIndex,
    term: Term,
    before: Term,
    command: Add,
}

impl Note<Message<Add>> for SentEntry {
    fn of(envelope: &Envelope<Message<Add>>) -> impl IntoIterator<Item = Self> {
        let request = match &envelope.message {
            Message::AppendEntries(request) => Some(request),
            _ => None,
        };
        request.into_iter().flat_map(|request| {
            let (mut index, mut before) = (request.prev_log_index, request.prev_log_term);
            request.entries.iter().map(move |Entry { term, command }| {
                index = index.next();
                let before = std::mem::replace(&mut before, *term);
                Self { index, term: *term, before, command: command.clone() }
            })
        })
    }
}

/// Reconstructs the log up to the committed entry at index `last` in `term` from the `sent` ones.
pub(super) fn entries_up_to(
    sent: &SortedSet<SentEntry>,
    mut last: LogIndex,
    mut term: Term,
) -> Vec<Entry<Add>> {
    let mut entries = Vec::new();
    while let Some(entry) = sent.iter().find(|entry| (entry.index, entry.term) == (last, term)) {
        entries.push(Entry { term, command: entry.command.clone() });
        (last, term) = (last.previous(), entry.before);
    }
    entries.reverse();
    entries
}
