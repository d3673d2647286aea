//! The situations in which Raft could break.

use crate::common::StateProperty;
use crate::raft::{Entry, Message, Raft, Role, Server, State, last_term, term_at};

pub(super) const TWO_LEADERS: &str = "two leaders";
pub(super) const CONFLICT: &str = "conflicting logs";
pub(super) const OVERWRITE: &str = "a request overwrites an entry";
pub(super) const LOST: &str = "a log conflicts with a committed entry";
pub(super) const LATE_ANSWER: &str = "a leader has an answer of its earlier term in flight";
pub(super) const OUTDATED: &str = "a leader lacks a deposed leader's later entry";
pub(super) const FIGURE_8: &str = "Figure 8: an entry on a majority can still be lost";
pub(super) const UNSYNCED: &str = "a follower has an entry before its leader's disk";
pub(super) const UNSYNCED_COMMIT: &str = "an entry is committed before it is on its leader's disk";
pub(super) const SNAPSHOT: &str = "a snapshot meets a conflicting log";

pub(super) fn all() -> Vec<StateProperty<Raft>> {
    let situation = StateProperty::<Raft>::sometimes;
    vec![
        situation(TWO_LEADERS, "Raft 5.1", |_, state| leaders(state).count() > 1),
        situation(CONFLICT, "Raft, Figure 7", |_, state| {
            logs(state).any(|one| logs(state).any(|other| conflict(one, other)))
        }),
        situation(OVERWRITE, "Raft 5.3", |_, state| messages(state).any(|m| overwrites(state, m))),
        situation(LOST, "Raft 5.4.1", |_, state| {
            let mut committed = state.servers.iter().map(Server::committed);
            committed.any(|committed| logs(state).any(|log| conflict(committed, log)))
        }),
        situation(LATE_ANSWER, "raft.tla, DropStaleResponse", |_, state| {
            messages(state).any(|m| {
                let Server { durable, volatile } = state.server(m.mdest());
                matches!(m, Message::AppendEntriesResponse { msuccess: true, .. })
                    && volatile.state == Role::Leader
                    && m.mterm() < durable.current_term
            })
        }),
        situation(OUTDATED, "Raft, Figure 8 (c)", |_, state| {
            leaders(state).any(|leader| has_rival(state, leader))
        }),
        situation(FIGURE_8, "Raft, Figure 8 (c), (d)", |_, state| {
            leaders(state).any(|leader| {
                let copies = logs(state).filter(|log| **log == leader.durable.log[..]);
                has_rival(state, leader) && 2 * copies.count() > state.servers.len()
            })
        }),
        situation(UNSYNCED, "Ongaro 2014, 10.2.1", |raft, state| {
            raft.constants.sync
                && leaders(state).any(|Server { durable, .. }| {
                    let Some(ahead) = durable.log.get(..=durable.synced.into()) else {
                        return false;
                    };
                    logs(state).filter(|log| log.starts_with(ahead)).count() > 1
                })
        }),
        situation(UNSYNCED_COMMIT, "Ongaro 2014, 10.2.1", |raft, state| {
            raft.constants.sync
                && leaders(state).any(|l| l.volatile.commit_index > l.durable.synced)
        }),
        situation(SNAPSHOT, "Raft, Figure 13", |_, state| {
            messages(state).any(|m| {
                let Message::InstallSnapshotRequest { msnapshot, .. } = m else { return false };
                let receiver = &state.server(m.mdest()).durable;
                m.mterm() == receiver.current_term && conflict(msnapshot, &receiver.log)
            })
        }),
    ]
}

pub(super) fn leaders(state: &State) -> impl Iterator<Item = &Server> {
    state.servers.iter().filter(|server| server.volatile.state == Role::Leader)
}

fn logs(state: &State) -> impl Iterator<Item = &[Entry]> {
    state.servers.iter().map(|server| &server.durable.log[..])
}

fn messages(state: &State) -> impl Iterator<Item = &Message> {
    state.messages.iter().map(|(m, _)| m)
}

fn conflict(one: &[Entry], other: &[Entry]) -> bool {
    one.iter().zip(other).any(|(one, other)| one.term != other.term)
}

/// Returns whether the receiver of a message would remove an entry for it.
fn overwrites(state: &State, m: &Message) -> bool {
    let Message::AppendEntriesRequest { mprev_log_index, mprev_log_term, mentries, .. } = m else {
        return false;
    };
    let receiver = &state.server(m.mdest()).durable;
    m.mterm() == receiver.current_term
        && term_at(&receiver.log, *mprev_log_index).unwrap_or(0) == *mprev_log_term
        && receiver.log.get((*mprev_log_index).into()..).is_some_and(|old| conflict(old, mentries))
}

/// Returns whether an earlier leader has left a log that conflicts with this leader's, and is more
/// up-to-date.
fn has_rival(state: &State, Server { durable, .. }: &Server) -> bool {
    let between = last_term(&durable.log) + 1..durable.current_term;
    logs(state).any(|log| between.contains(&last_term(log)) && conflict(log, &durable.log))
}
