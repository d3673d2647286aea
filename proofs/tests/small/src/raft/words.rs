//! The steps, messages and state of Raft, in plain words.

use bisim_models::raft::{self as model, Server};
use bisim_small::raft::Body;

use super::{Entry, Message, Node, Raft, leads, state};
use crate::cluster::{Input, Step, Value, announce, letter};

pub(super) fn step(step: &Step<Raft>) -> String {
    let Step { id, before, after, .. } = step;
    let mut sentence = event(step).unwrap_or_else(|| announce::<Raft>(*id, &step.input));
    if leads(after) && !leads(before) {
        sentence += &format!(", and becomes the leader of term {}", after.durable.term);
    }
    if leads(before) && !leads(after) && step.input != Input::Restart {
        sentence += ", and steps down";
    }
    if after.commit_index > before.commit_index {
        sentence += &format!(", and commits up to index {}", after.commit_index);
    }
    sentence
}

/// Describes an event with its result, if there is more to say than that it happens.
fn event(step: &Step<Raft>) -> Option<String> {
    let (id, term) = (step.id, step.after.durable.term);
    Some(match (&step.input, step.sent.first().map(|reply| &reply.body)) {
        (Input::Timeout, Some(_)) => {
            format!("server {id} times out, and asks for votes in term {term}")
        }
        (Input::Heartbeat, Some(_)) => format!("server {id} sends heartbeats"),
        (Input::Propose(command), _) if step.results.accepted => {
            let index = step.after.durable.log.len();
            format!("server {id} appends the command {} at index {index}", letter(*command))
        }
        (Input::Deliver(request), Some(Body::Vote { granted })) => {
            let verb = if *granted { "grants" } else { "refuses" };
            format!("server {id} {verb} its vote to {} in term {}", request.from, request.term)
        }
        (Input::Deliver(request), Some(Body::Appended { match_index })) => {
            let verb = if match_index.is_some() { "accepts" } else { "rejects" };
            format!("server {id} {verb} {} from {}", message(request), request.from)
        }
        _ => return None,
    })
}

pub(super) fn message(message: &Message) -> String {
    let content = match message.body {
        Body::RequestVote { .. } => "a request for a vote".to_owned(),
        Body::Vote { granted: true } => "a vote".to_owned(),
        Body::Vote { granted: false } => "a refusal to vote".to_owned(),
        Body::AppendEntries { prev_index, ref entries, .. } => {
            let (first, last) = (prev_index + 1, prev_index + entries.len());
            match &entries[..] {
                [] => "a heartbeat".to_owned(),
                // A leader also sends the entries of earlier leaders.
                [oldest, ..] if oldest.term != message.term => {
                    let entry =
                        |(index, it): (_, &Entry)| format!("entry {index} (term {})", it.term);
                    let entries: Vec<_> = (first..).zip(entries).map(entry).collect();
                    return format!(
                        "{} in a request of term {}",
                        entries.join(" and "),
                        message.term
                    );
                }
                [_] => format!("entry {first}"),
                _ => format!("entries {first} to {last}"),
            }
        }
        Body::Appended { match_index: Some(index) } => {
            format!("an acknowledgement of index {index}")
        }
        Body::Appended { match_index: None } => "a rejection".to_owned(),
    };
    format!("{content} (term {})", message.term)
}

/// Describes every field of a message, so that two different messages never read the same.
pub(super) fn model_message(m: &model::Message) -> String {
    use model::Message as M;
    let content = match m {
        M::RequestVoteRequest { mlast_log_term: term, mlast_log_index: index, .. } => {
            format!("a request for a vote with last index {index} and last term {term}")
        }
        M::RequestVoteResponse { mvote_granted: true, .. } => "a vote".to_owned(),
        M::RequestVoteResponse { .. } => "a refusal to vote".to_owned(),
        M::AppendEntriesRequest {
            mprev_log_index,
            mprev_log_term,
            mentries,
            mcommit_index,
            ..
        } => {
            format!(
                "the entries {} with previous index {mprev_log_index}, previous term \
                 {mprev_log_term} and commit index {mcommit_index}",
                entries(mentries)
            )
        }
        M::AppendEntriesResponse { msuccess: true, mmatch_index, .. } => {
            format!("an acknowledgement of index {mmatch_index}")
        }
        M::AppendEntriesResponse { .. } => "a rejection".to_owned(),
        M::InstallSnapshotRequest { .. } => "a snapshot".to_owned(),
    };
    format!("{content} (term {}, from {} to {})", m.mterm(), m.msource(), m.mdest())
}

pub(super) fn node(node: &Node) -> String {
    let server = state::server(node, &Server::initial(node.servers));
    [role, term, vote, log, commit_index].map(|describe| describe(&server)).join(", ")
}

/// Writes each entry as its command and its term, such as `A2`.
fn entries(log: &[model::Entry]) -> String {
    let entries = log.iter().map(|it| format!("{}{}", letter(it.value as Value), it.term));
    format!("[{}]", entries.collect::<Vec<_>>().join(" "))
}

pub(super) fn term(server: &Server) -> String {
    format!("is in term {}", server.durable.current_term)
}

pub(super) fn role(server: &Server) -> String {
    format!("is a {:?}", server.volatile.state).to_lowercase()
}

pub(super) fn vote(server: &Server) -> String {
    server.durable.voted_for.map_or("has not voted".to_owned(), |id| format!("has voted for {id}"))
}

pub(super) fn log(server: &Server) -> String {
    format!("has the log {}", entries(&server.durable.log))
}

pub(super) fn votes(server: &Server) -> String {
    format!("counts the votes of {:?}", server.volatile.votes_granted.iter().collect::<Vec<_>>())
}

pub(super) fn indices(server: &Server) -> String {
    let (next, matched) = (&*server.volatile.next_index, &*server.volatile.match_index);
    format!("has the next indices {next:?} and the match indices {matched:?}")
}

pub(super) fn commit_index(server: &Server) -> String {
    format!("has commit index {}", server.volatile.commit_index)
}
