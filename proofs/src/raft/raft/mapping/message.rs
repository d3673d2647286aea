//! Maps the implementation's messages to those of the model.

use bisim::raft::{AppendResult, Message};
use bisim_models::raft as model;

use super::archive::entries_up_to;
use super::memory::{index, number, server, term, term_before};
use super::{Add, Implementation};
use crate::cluster::Envelope;
use crate::raft::raft::scenarios::RaftState;

impl Implementation {
    /// Returns the model's message for the implementation's message in `envelope`, or `None` if the
    /// model has no counterpart, as for a pre-vote.
    pub fn message(
        &self,
        state: &RaftState,
        envelope: &Envelope<Message<Add>>,
    ) -> Option<model::Message> {
        let (msource, mdest) = (server(envelope.from), server(envelope.to));
        Some(match &envelope.message {
            Message::RequestVote(request) => model::Message::RequestVoteRequest {
                mterm: term(request.term),
                mlast_log_term: term_before(request.last_log_index, request.last_log_term),
                mlast_log_index: index(request.last_log_index),
                msource,
                mdest,
            },
            Message::RequestVoteResponse(response) => model::Message::RequestVoteResponse {
                mterm: term(response.term),
                mvote_granted: response.vote_granted,
                mlog: None,
                msource,
                mdest,
            },
            Message::AppendEntries(request) | Message::CommitIndex(request) => {
                let prev = index(request.prev_log_index);
                let entries = self.log(&request.entries[..]);
                model::Message::AppendEntriesRequest {
                    mterm: term(request.term),
                    mprev_log_index: prev,
                    mprev_log_term: term_before(request.prev_log_index, request.prev_log_term),
                    mlog: None,
                    mcommit_index: index(request.leader_commit)
                        .min(prev.saturating_add(number(entries.len() as u64))),
                    mentries: entries,
                    msource,
                    mdest,
                }
            }
            Message::AppendEntriesResponse(response) => {
                let (msuccess, mmatch_index) = match response.result {
                    AppendResult::Success { match_index } => (true, index(match_index)),
                    AppendResult::Failure { .. } => (false, 0),
                    AppendResult::Partial { .. } => (true, 0),
                };
                let mterm = term(response.term);
                model::Message::AppendEntriesResponse {
                    mterm,
                    msuccess,
                    mmatch_index,
                    msource,
                    mdest,
                }
            }
            Message::InstallSnapshot(request) => {
                let included = (request.last_included_index, request.last_included_term);
                let (last, of) = if request.done { included } else { Default::default() };
                model::Message::InstallSnapshotRequest {
                    mterm: term(request.term),
                    msnapshot: self.log(&entries_up_to(state.network.sent(), last, of)),
                    msource,
                    mdest,
                }
            }
            Message::PreVote(_) | Message::PreVoteResponse { .. } => return None,
        })
    }
}
