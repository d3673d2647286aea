//! Receiving, duplicating and losing messages.

use super::{Message, Next, Raft, Role, State, Taken};
use crate::common::Disabled;

impl Raft {
    /// `Receive(m)`: the receiver takes one step in handling `m`. If `m` has a later term, that
    /// step only adopts the term. A response from an earlier term is dropped. Any other message
    /// goes to the handler for its kind.
    pub(super) fn receive(&self, state: &State, next: Next<'_>, m: &Message) -> Taken {
        if !state.messages.contains(m) {
            return Err(Disabled::NOT_IN_FLIGHT);
        }
        let current_term = state.server(m.mdest()).durable.current_term;
        if m.mterm() > current_term {
            self.update_term(state, next, m);
            return Ok(());
        }
        let stale = m.mterm() < current_term;
        match m {
            Message::RequestVoteRequest { .. } => self.handle_request_vote_request(state, next, m),
            Message::AppendEntriesRequest { .. } | Message::InstallSnapshotRequest { .. } => {
                self.handle_append_entries_request(state, next, m)
            }
            // `DropStaleResponse`: drop a response from an earlier term.
            _ if stale => self.drop_message(state, next, m),
            Message::RequestVoteResponse { .. } => {
                self.handle_request_vote_response(state, next, m)
            }
            Message::AppendEntriesResponse { .. } => {
                self.handle_append_entries_response(state, next, m)
            }
        }
    }

    /// `UpdateTerm`: the receiver adopts the later term and becomes a follower. The message stays
    /// in flight, and a later step handles it.
    fn update_term(&self, state: &State, next: Next<'_>, m: &Message) {
        let next = next.of(state);
        let server = next.server_mut(m.mdest());
        server.durable.current_term = m.mterm();
        server.durable.voted_for = None;
        server.volatile.state = Role::Follower;
        self.write_all(next, m.mdest());
    }

    /// `DuplicateMessage(m)`: the network adds a copy of a message that is in flight.
    pub(super) fn duplicate_message(&self, state: &State, next: Next<'_>, m: &Message) -> Taken {
        if !state.messages.contains(m) {
            return Err(Disabled::NOT_IN_FLIGHT);
        }
        next.of(state).send(m.clone());
        Ok(())
    }

    /// `DropMessage(m)`: the network loses one copy of a message that is in flight.
    pub(super) fn drop_message(&self, state: &State, next: Next<'_>, m: &Message) -> Taken {
        if !state.messages.contains(m) {
            return Err(Disabled::NOT_IN_FLIGHT);
        }
        let next = next.of(state);
        next.discard(m);
        Ok(())
    }
}
