//! Bugs of the replicated log.

use bisim::consensus::quorum;
use bisim::protocol::Event;
use bisim::raft::{AppendEntries, AppendResult, Entries, LogIndex, Message, Role, Server, Timer};
use bisim_models::common::Spec as _;
use bisim_models::raft::{
    Action, Constants, Entry, Message as ModelMessage, Raft, State, last_index,
};

use super::control::controlled;
use super::{
    Code, ENTRIES, FIGURE_8_C, FIGURE_8_C_LOGS, HARDENED, HEARTBEATS, Mutation, NodeEvent,
    RE_ELECTED, Step, edges, model, schedules, with_log,
};
use crate::checker::step_with;
use crate::evidence::{Bug, known};
use crate::raft::raft::{Add, RaftNode, SMALL};
use crate::refinement::Failure::{Disabled, WrongEnd};

/// The model's mutant advances its commit index as if all its entries were of the current term.
pub(super) fn commits_old_term() -> Bug {
    let bug = Mutation::new(|raft: &Raft, state: &State, action| {
        let Action::AdvanceCommitIndex { i } = *action else { return None };
        let log = &state.server(i).durable.log;
        let term = state.server(i).durable.current_term;
        let mut own = state.clone();
        own.server_mut(i).durable.log = log.iter().map(|entry| Entry { term, ..*entry }).collect();
        step_with(raft, &own, action, |next| next.server_mut(i).durable.log = log.clone())
    });
    let code = Code::on_sending(announces_by_counting);
    known("raft/commits-old-term", "T9")
        .title("a leader commits entries from earlier terms by counting replicas (Figure 8)")
        .source("logcabin/logcabin 44; canonical/raft 220; microsoft/CCF PR 4485")
        .killed_by([
            model(&bug, "LeaderCompleteness", FIGURE_8_C),
            model(&bug, "StateMachineSafety", FIGURE_8_C),
            controlled(schedules(code, WrongEnd)),
        ])
        .note("The explored runs start in Figure 8 (c). The sampled runs of the code do not.")
}

/// Raises `leader_commit` in `message` to the last index that a majority stores. That exceeds the
/// real commit index only if `advance_commit_index` has refused an entry of an earlier term.
fn announces_by_counting(node: &RaftNode, message: &mut Message<Add>) {
    if let Message::AppendEntries(request) | Message::CommitIndex(request) = message
        && let Some(server) = node.core().server().filter(|server| server.role() == Role::Leader)
    {
        let members = node.core().config().members.ids().iter().zip(server.peers());
        let is_own = |id: &_| *id == node.core().id();
        let stored =
            members.map(|(id, peer)| if is_own(id) { server.synced() } else { peer.match_index() });
        let counted = quorum::stored_by_majority(stored).unwrap_or_default();
        request.leader_commit = request.leader_commit.max(counted);
    }
}

/// Returns the message that the step from `state` to `next` has sent, if any.
fn sent(state: &State, next: &State) -> Option<ModelMessage> {
    let count = |of: &State, m: &ModelMessage| {
        of.messages.iter().find(|(known, _)| *known == m).map_or(0, |(_, count)| count)
    };
    let more = next.messages.iter().find(|&(m, now)| now > count(state, m));
    more.map(|(m, _)| m.clone())
}

/// Takes the model's `Receive` step. If the receiver responds with success, calls `wrong` with the
/// next state, the request and the response.
fn when_done(
    raft: &Raft,
    state: &State,
    action: &Action,
    wrong: impl Fn(&mut State, &ModelMessage, ModelMessage),
) -> Step {
    let Action::Receive { m } = action else { return None };
    step_with(raft, state, action, |next| {
        let response = sent(state, next);
        let done = |m: &_| matches!(m, ModelMessage::AppendEntriesResponse { msuccess: true, .. });
        if let Some(response) = response.filter(done) {
            wrong(next, m, response);
        }
    })
}

/// Returns the `AppendEntries` in `event` and the index of its last entry, if `server` is a
/// follower in the same term and accepts it.
fn accepted<'e>(
    server: &Server<Add>,
    event: &'e NodeEvent,
) -> Option<(&'e AppendEntries<Add>, LogIndex)> {
    let Event::Message { message: Message::AppendEntries(request), .. } = event else {
        return None;
    };
    let log_ok = server.log().term_at(request.prev_log_index) == Some(request.prev_log_term);
    let last_new = request.prev_log_index.forward(request.entries.len())?;
    let follows = server.role() == Role::Follower && request.term == server.current_term();
    (log_ok && follows).then_some((request, last_new))
}

/// The mutant truncates the log after the request's entries, even if none of them conflicts.
pub(super) fn truncates_match() -> Bug {
    let bug = Mutation::new(|raft, state, action| {
        when_done(raft, state, action, |next, m, response| {
            if let ModelMessage::AppendEntriesResponse { mmatch_index, .. } = response {
                let log = &mut next.server_mut(m.mdest()).durable.log;
                *log = log.first(mmatch_index.into());
            }
        })
    });
    let code = Code::on_event(cut_before_new_entries);
    known("raft/truncates-match", "T11")
        .title("a follower truncates entries that do not conflict with a delayed AppendEntries")
        .source("hashicorp/raft PR 113")
        .killed_by([
            model(&bug, "MatchIndexIsTrue", ENTRIES),
            edges(code, SMALL, Disabled),
            schedules(code, WrongEnd),
        ])
}

/// Truncates a follower's log after `prev_log_index` before it handles a request for a prefix.
fn cut_before_new_entries(node: &RaftNode, event: NodeEvent) -> Vec<NodeEvent> {
    let Some(server) = node.core().server() else { return vec![event] };
    let cut = accepted(server, &event).filter(|(request, last_new)| {
        *last_new < server.log().last_index() && !request.entries.is_empty()
    });
    let Some((request, _)) = cut else { return vec![event] };
    let mut log = server.log().clone();
    log.cut_after(request.prev_log_index);
    with_log(server, log, event)
}

pub(super) fn stale_tail() -> Bug {
    let bug = Mutation::new(|raft: &Raft, state: &State, action| {
        let Action::Receive { m } = action else { return None };
        let ModelMessage::AppendEntriesRequest { mprev_log_index, mentries, .. } = m else {
            return None;
        };
        let old = &state.server(m.mdest()).durable.log;
        step_with(raft, state, action, |next| {
            let log = &mut next.server_mut(m.mdest()).durable.log;
            if log.len() < old.len() {
                *log = old.clone();
                for (place, &entry) in (usize::from(*mprev_log_index)..).zip(mentries.iter()) {
                    log.set(place, entry);
                }
            }
        })
    });
    let code = Code::on_write(|durable, record| {
        let tail: Entries<Add> = durable.log.entries_from(record.last_index.next()).into();
        record.apply(durable);
        durable.log.append(&tail);
    });
    known("raft/stale-tail", "T12")
        .title("a follower overwrites a conflicting entry, but keeps the entries after it")
        .source("mofa-org/mofa 1150")
        // The code needs three servers and three terms to get a stale tail, so it is sampled.
        .killed_by([model(&bug, "LogMatching", FIGURE_8_C_LOGS), schedules(code, WrongEnd)])
        .note("The check needs `history`, because no server still has the entries' source log.")
}

/// The `leader_commit` that marks a request as forged by the mutant.
const MARK: LogIndex = LogIndex(u64::MAX);

/// The model's mutant sends its `commitIndex` without limiting it to the entries in the request.
/// The code's follower commits up to `leader_commit`, even entries that the request did not match.
pub(super) fn unclamped_commit() -> Bug {
    let bug = Mutation::new(|raft: &Raft, state: &State, action| {
        let Action::AppendEntries { i, .. } = *action else { return None };
        step_with(raft, state, action, |next| {
            if let Some(mut m) = sent(state, next) {
                next.discard(&m);
                if let ModelMessage::AppendEntriesRequest { mcommit_index, .. } = &mut m {
                    *mcommit_index = state.server(i).volatile.commit_index;
                }
                next.send(m);
            }
        })
    });
    let code = Code {
        events: commits_as_the_leader,
        effects: |_, event, effects, steps| {
            if let Event::Message { message: Message::AppendEntries(request), .. } = event
                && request.leader_commit == MARK
            {
                effects.clear();
                steps.clear();
            }
        },
        ..Code::NONE
    };
    known("raft/unclamped-commit", "T13")
        .title("a follower advances commitIndex to leaderCommit, beyond the last new entry")
        .source("atomix/copycat 265; scylladb/scylladb 9965; rabbitmq/ra PR 508")
        .killed_by([model(&bug, "StateMachineSafety", HEARTBEATS), schedules(code, WrongEnd)])
        .note("The bug needs heartbeats: a request with the committed entries hides it.")
}

/// Adds a request that commits everything up to the leader's commit index.
fn commits_as_the_leader(node: &RaftNode, event: NodeEvent) -> Vec<NodeEvent> {
    let Some(server) = node.core().server() else { return vec![event] };
    let (Some((request, last_new)), Event::Message { from, .. }) =
        (accepted(server, &event), &event)
    else {
        return vec![event];
    };
    let index = request.leader_commit.min(server.log().last_index());
    let Some(prev_log_term) = server.log().term_at(index).filter(|_| index > last_new) else {
        return vec![event];
    };
    let commits = AppendEntries {
        term: request.term,
        prev_log_index: index,
        prev_log_term,
        entries: Entries::default(),
        leader_commit: MARK,
    };
    let commits = Event::Message { from: *from, message: Message::AppendEntries(commits) };
    vec![event, commits]
}

pub(super) fn own_length() -> Bug {
    let bug = Mutation::new(|raft, state, action| {
        when_done(raft, state, action, |next, m, mut response| {
            next.discard(&response);
            if let ModelMessage::AppendEntriesResponse { mmatch_index, .. } = &mut response {
                *mmatch_index = last_index(&next.server(m.mdest()).durable.log);
            }
            next.send(response);
        })
    });
    let code = Code::on_sending(|node, message| {
        if let Message::AppendEntriesResponse(response) = message
            && let AppendResult::Success { match_index } = &mut response.result
            && let Some(server) = node.core().server()
        {
            *match_index = server.log().last_index().max(*match_index);
        }
    });
    known("raft/own-length", "T15")
        .title("a follower acknowledges its whole log, not only the entries that match")
        .source("Howard et al., Smart Casual Verification of CCF, 2024, arXiv 2406.17455")
        .killed_by([
            model(&bug, "MatchIndexIsTrue", HEARTBEATS),
            edges(code, SMALL, WrongEnd),
            schedules(code, WrongEnd),
        ])
}

/// The model's mutant uses the published rules in place of the `hardened` ones. The code's follower
/// forgets its commit index before it handles a request with a smaller one.
pub(super) fn goes_backwards() -> Bug {
    let bug = Mutation::new(|raft: &Raft, state, action| {
        let constants = Constants { hardened: false, ..raft.constants.clone() };
        Some(Raft { constants }.step(state, action))
    });
    let code = Code::on_event(|node, event| {
        let is_old = |server: &&Server<Add>| {
            accepted(server, &event).is_some_and(|(request, last_new)| {
                request.leader_commit.min(last_new) < server.commit_index()
            })
        };
        match node.core().server().filter(is_old) {
            Some(server) => with_log(server, server.log().clone(), event),
            None => vec![event],
        }
    });
    known("raft/goes-backwards", "T30")
        .title("a server lowers matchIndex or commitIndex when a delayed message arrives")
        .source("ongardie/raft.tla 18, 19")
        .killed_by([
            model(&bug, "commitIndex never decreases", HARDENED),
            model(&bug, "matchIndex never decreases", HARDENED),
            schedules(code, WrongEnd),
        ])
}

/// The code's mutant truncates its log already when its election timer fires.
pub(super) fn leader_truncates() -> Bug {
    let bug = Mutation::new(|raft: &Raft, state: &State, action| {
        let Action::BecomeLeader { i } = *action else { return None };
        let mut truncated = state.clone();
        let candidate = truncated.server_mut(i);
        candidate.durable.log = candidate.durable.log.first(candidate.volatile.commit_index.into());
        Some(raft.step(&truncated, action))
    });
    let code = Code::on_event(|node, event| {
        let campaigns = event == Event::Fired(Timer::Election);
        let Some(server) = node.core().server().filter(|_| campaigns) else { return vec![event] };
        let mut log = server.log().clone();
        log.cut_after(server.commit_index());
        if log == *server.log() { vec![event] } else { with_log(server, log, event) }
    });
    known("raft/leader-truncates", "T36")
        .title("a new leader truncates its log to its commitIndex")
        .source("textbook; Ongaro & Ousterhout 2014, 5.3: leaders only append")
        .killed_by([model(&bug, "LeaderAppendOnly", RE_ELECTED), schedules(code, WrongEnd)])
}
