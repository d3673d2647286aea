//! Bugs of Raft in the order of disk writes and messages, and in client sessions.

use bisim::consensus::Request;
use bisim::protocol::Event;
use bisim::raft::{LogIndex, Message, Record};
use bisim::state_machine::Logged;
use bisim_models::raft::{Action, Raft, State, last_index};

use super::{Code, FIGURE_2_PAPER, Mutation, RETRIES, UNSYNCED, edges, schedules};
use crate::checker::step_with;
use crate::evidence::{Bug, known};
use crate::raft::raft::SMALL;
use crate::refinement::Failure::{Property, SilentChange, WrongEnd};

const ONE_STEP: &str = "The model's servers write and send in one step.";

pub(super) fn answers_before_write() -> Bug {
    let code =
        Code::sends_too_early(|message| matches!(message, Message::AppendEntriesResponse(_)));
    known("raft/answers-before-write", "T28")
        .title("a follower acknowledges entries before they are on its disk")
        .source("Vanlightly/raft-tlaplus, RaftFsync: FollowerFsyncBeforeReply = FALSE")
        .killed_by([edges(code, SMALL, SilentChange), schedules(code, SilentChange)])
        .note(ONE_STEP)
}

/// The code's mutant tells the node after each event that its whole log is durable.
pub(super) fn counts_before_write() -> Bug {
    let model = Mutation::new(|raft: &Raft, state: &State, action| {
        let Action::AdvanceCommitIndex { i } = *action else { return None };
        let mut written = state.clone();
        let durable = &mut written.server_mut(i).durable;
        durable.synced = last_index(&durable.log);
        let synced = state.server(i).durable.synced;
        step_with(raft, &written, action, |next| next.server_mut(i).durable.synced = synced)
    });
    let code = Code::on_event(|_, event| {
        let all = Record { last_index: LogIndex(u64::MAX), ..Record::default() };
        vec![event, Event::Durable(all)]
    });
    known("raft/counts-before-write", "T29")
        .title("a leader counts itself toward a majority for entries that are not on its disk")
        .source("Vanlightly/raft-tlaplus, RaftFsync: LeaderFsyncBeforeIncludeInQuorum = FALSE")
        .killed_by([
            super::model(&model, "LeaderCompleteness", UNSYNCED),
            edges(code, SMALL, WrongEnd),
            schedules(code, WrongEnd),
        ])
}

pub(super) fn never_writes() -> Bug {
    let code = Code::never_writes();
    known("raft/never-writes", "own")
        .title("a server never writes its term, vote or log to disk")
        .source(FIGURE_2_PAPER)
        .killed_by([edges(code, SMALL, WrongEnd), schedules(code, WrongEnd)])
        .note("The model's servers are durable by definition.")
}

/// The offset for a retry's sequence number. It is divisible by each number of commands from 1 to
/// 16, so the retry maps to the same value of the model.
const RETRY: u64 = 720_720;

/// The mutant gives a retried command a new sequence number, so the session does not recognize it.
pub(super) fn no_session() -> Bug {
    let code = Code::on_event(|node, event| {
        let Event::Request(Request::Propose(mut command)) = event else { return vec![event] };
        let entries = node.core().server().map_or(&[][..], |server| server.log().entries());
        if entries.iter().any(|entry| entry.command == Logged::Command(command)) {
            command.sequence.0 += RETRY;
        }
        vec![Event::Request(Request::Propose(command))]
    });
    known("raft/no-session", "T35")
        .title("a server applies a command twice when the client retries it")
        .source("Ongaro 2014, 6.3")
        // Only the search is used: random schedules seldom retry a command that is in the log.
        .killed_by([edges(code, RETRIES, Property("a command has its effect once"))])
        .note("The model has neither clients nor a state machine.")
}
