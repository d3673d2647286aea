//! Bugs of servers that misread AppendEntries or its response.

use bisim::raft::{AppendResult, Message, Role};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Logged;
use bisim_models::raft::{Action, Entry, Message as ModelMessage, Role as ModelRole, State};

use super::{Code, Mutation, TWO_VALUES, model, receiving, schedules};
use crate::evidence::{Bug, known, walked};
use crate::refinement::Failure::Disabled;

pub(super) fn stale_acknowledgement() -> Bug {
    let bug = Mutation::new(|raft, state: &State, action| {
        let Action::Receive { m } = action else { return None };
        let ModelMessage::AppendEntriesResponse { msuccess: true, mmatch_index, .. } = *m else {
            return None;
        };
        let leader = state.server(m.mdest());
        if leader.volatile.state != ModelRole::Leader || m.mterm() >= leader.durable.current_term {
            return None;
        }
        let follower = usize::from(m.msource());
        let highest = leader.volatile.match_index[follower].max(mmatch_index);
        receiving(raft, state, action, |next, i| {
            next.server_mut(i).volatile.match_index.set(follower, highest);
        })
    });
    let code = Code::on_arrival(|node, _, message| {
        if let Message::AppendEntriesResponse(response) = message
            && matches!(response.result, AppendResult::Success { .. })
            && let Some(server) = node.core().server()
            && server.role() == Role::Leader
        {
            response.term = response.term.max(server.current_term());
        }
    });
    known("raft/stale-acknowledgement", "own")
        .title("a leader counts an acknowledgement from an earlier term")
        .source("ongardie/raft.tla, DropStaleResponse")
        .killed_by([walked(bug, "MatchIndexIsTrue", "late"), schedules(code, Disabled)])
        .note("The bug needs a server that leads twice, and a log that loses entries in between.")
}

/// The model's mutant always stores the value 0, and the code's the first client's first command.
pub(super) fn wrong_command() -> Bug {
    let bug = Mutation::new(|raft, state: &State, action| {
        receiving(raft, state, action, |next, i| {
            let Action::Receive { m: ModelMessage::AppendEntriesRequest { .. } } = action else {
                return;
            };
            let end = state.server(i).durable.log.len();
            if let Some(&appended) = next.server(i).durable.log.get(end) {
                next.server_mut(i).durable.log.set(end, Entry { value: 0, ..appended });
            }
        })
    });
    let code = Code::on_arrival(|_, _, message| {
        let Message::AppendEntries(request) = message else { return };
        let mut entries = request.entries.to_vec();
        for entry in &mut entries {
            if let Logged::Command(command) = &mut entry.command {
                (command.client, command.sequence) = (ClientId(0), SequenceNumber(1));
            }
        }
        request.entries = entries[..].into();
    });
    known("raft/wrong-command", "own")
        .title("a follower stores the same command in every entry that it receives")
        .source("Ongaro & Ousterhout 2014, Figure 2, AppendEntries 4")
        .killed_by([model(&bug, "LogMatching", TWO_VALUES), schedules(code, Disabled)])
        .note("The bug needs two different commands (values=2), and the presets have one.")
}
