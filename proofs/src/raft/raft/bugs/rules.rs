//! Mutants of the code that break rules of Figure 2 for which no bug is published, or that omit
//! messages. The model allows those messages at any time, but never requires them.

use bisim::protocol::{Effect, Event};
use bisim::raft::{
    AppendEntriesResponse, AppendResult, Message, Role, Server, Step as ShippedStep, Timer,
};

use super::{
    Code, Effects, OF_THREE, REJECTIONS, Steps, TWO_ELECTIONS, edges, last_other, schedules,
};
use crate::evidence::{Bug, known};
use crate::raft::raft::{Add, RaftNode, SMALL};
use crate::refinement::Failure::{Disabled, Missing, WrongEnd};

pub(super) fn silent_leader() -> Bug {
    let code = Code::on_event(|_, event| match event {
        Event::Fired(Timer::Heartbeat) => Vec::new(),
        other => vec![other],
    });
    known("raft/silent-leader", "own")
        .title("a leader sends no heartbeats")
        .source("Ongaro & Ousterhout 2014, 5.2")
        .killed_by([edges(code, SMALL, Missing)])
        .note("The model has no timers: it allows a heartbeat at any time, but requires none.")
}

/// Drops the messages to the last other member that match `is_message`, and their recorded steps.
fn silent_to_last(
    node: &RaftNode,
    effects: &mut Effects,
    steps: &mut Steps,
    is_message: fn(&Message<Add>) -> bool,
    is_step: fn(&ShippedStep<Add>) -> bool,
) {
    let last = last_other(node);
    effects.retain(|effect| match effect {
        Effect::Send { to, message, .. } => Some(*to) != last || !is_message(message),
        _ => true,
    });
    steps.retain(|taken| match &taken.step {
        step
        @ (ShippedStep::AppendEntries { peer, .. } | ShippedStep::RequestVote { peer, .. }) => {
            Some(*peer) != last || !is_step(step)
        }
        _ => true,
    });
}

pub(super) fn silent_to_one() -> Bug {
    let code = Code::on_effects(|node, _, effects, steps| {
        let message = |message: &_| matches!(message, Message::AppendEntries(_));
        let step = |step: &_| matches!(step, ShippedStep::AppendEntries { .. });
        silent_to_last(node, effects, steps, message, step);
    });
    known("raft/silent-to-one", "own")
        .title("a leader never sends AppendEntries to one of its followers")
        .source("Ongaro & Ousterhout 2014, 5.2")
        .killed_by([edges(code, OF_THREE, Missing)])
        .note("The model allows a heartbeat to any server at any time, but requires none.")
}

pub(super) fn asks_all_but_one() -> Bug {
    let code = Code::on_effects(|node, _, effects, steps| {
        let message = |message: &_| matches!(message, Message::RequestVote(_));
        let step = |step: &_| matches!(step, ShippedStep::RequestVote { .. });
        silent_to_last(node, effects, steps, message, step);
    });
    known("raft/asks-all-but-one", "own")
        .title("a candidate never sends RequestVote to one of the other servers")
        .source("Ongaro & Ousterhout 2014, 5.2")
        .killed_by([edges(code, OF_THREE, Missing)])
        .note("The model's candidate may ask any server, and need not ask all.")
}

pub(super) fn accepts_the_past() -> Bug {
    let code = Code::on_effects(|node, event, effects, _| {
        let Event::Message { message: Message::AppendEntries(request), .. } = event else {
            return;
        };
        let term = node.core().server().map(Server::current_term);
        let last_new = request.prev_log_index.forward(request.entries.len());
        let past = last_new.filter(|_| term.is_some_and(|term| request.term < term));
        let Some(match_index) = past else { return };
        for effect in effects {
            if let Effect::Send { message: Message::AppendEntriesResponse(response), .. } = effect {
                let result = AppendResult::Success { match_index };
                *response = AppendEntriesResponse { term: request.term, result };
            }
        }
    });
    known("raft/accepts-the-past", "own")
        .title("a follower acknowledges AppendEntries from a leader of an earlier term")
        .source("Ongaro & Ousterhout 2014, Figure 2, AppendEntries 1")
        .killed_by([edges(code, TWO_ELECTIONS, WrongEnd), schedules(code, WrongEnd)])
}

pub(super) fn ignores_the_gap() -> Bug {
    let code = Code::on_arrival(|node, _, message| {
        if let Message::AppendEntries(request) = message
            && let Some(server) = node.core().server()
            && server.role() == Role::Follower
            && request.term == server.current_term()
            && !server.log().contains(request.prev_log_index, request.prev_log_term)
        {
            let log = server.log();
            (request.prev_log_index, request.prev_log_term) = (log.last_index(), log.last_term());
        }
    });
    known("raft/ignores-the-gap", "own")
        .title("a follower appends entries although its log does not match at prevLogIndex")
        .source("Ongaro & Ousterhout 2014, Figure 2, AppendEntries 2")
        .killed_by([edges(code, REJECTIONS, Disabled), schedules(code, Disabled)])
}

/// Drops each rejection of AppendEntries. With `CURRENT`, only those of the server's own term.
fn without_rejections<const CURRENT: bool>() -> Code {
    Code::on_event(|node, event| match &event {
        Event::Message { message: Message::AppendEntriesResponse(response), .. }
            if matches!(response.result, AppendResult::Failure { .. }) =>
        {
            let term = node.core().server().map(|server| server.current_term());
            if CURRENT && term != Some(response.term) { vec![event] } else { Vec::new() }
        }
        _ => vec![event],
    })
}

pub(super) fn never_goes_back() -> Bug {
    let mutants = [without_rejections::<true>(), without_rejections::<false>()];
    known("raft/never-goes-back", "own")
        .title("a leader does not decrement nextIndex when a follower rejects AppendEntries")
        .source("Ongaro & Ousterhout 2014, Figure 2, Leaders: decrement nextIndex and retry")
        .killed_by(mutants.map(|code| edges(code, REJECTIONS, Missing)))
}
