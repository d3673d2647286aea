//! The messages and the state of the small Raft, in the types of the model.

use bisim_models::common::Bag;
use bisim_models::raft as model;
use bisim_small::raft::{Body, Role};

use super::{Entry, Message, Node, Raft};
use crate::cluster::Cluster;

/// Converts a term or an index. It saturates, so a large value never equals a small one.
fn narrow(number: impl TryInto<u16>) -> u16 {
    number.try_into().unwrap_or(u16::MAX)
}

pub(super) fn log(entries: &[Entry]) -> model::Log {
    let entry = |it: &Entry| model::Entry { term: narrow(it.term), value: it.command.into() };
    entries.iter().map(entry).collect()
}

pub(super) fn message(message: &Message) -> model::Message {
    let (mterm, msource, mdest) = (narrow(message.term), message.from as u8, message.to as u8);
    match message.body {
        Body::RequestVote { last_term, last_index } => model::Message::RequestVoteRequest {
            mterm,
            mlast_log_term: narrow(last_term),
            mlast_log_index: narrow(last_index),
            msource,
            mdest,
        },
        Body::Vote { granted } => model::Message::RequestVoteResponse {
            mterm,
            mvote_granted: granted,
            mlog: None,
            msource,
            mdest,
        },
        Body::AppendEntries { prev_index, prev_term, ref entries, commit } => {
            model::Message::AppendEntriesRequest {
                mterm,
                mprev_log_index: narrow(prev_index),
                mprev_log_term: narrow(prev_term),
                mentries: log(entries),
                mlog: None,
                // In Figure 2 the receiver clamps this index. In raft.tla the sender does.
                mcommit_index: narrow(commit.min(prev_index + entries.len())),
                msource,
                mdest,
            }
        }
        Body::Appended { match_index } => model::Message::AppendEntriesResponse {
            mterm,
            msuccess: match_index.is_some(),
            mmatch_index: narrow(match_index.unwrap_or(0)),
            msource,
            mdest,
        },
    }
}

pub(super) fn network(messages: &[Message]) -> Bag<model::Message> {
    messages.iter().map(|it| (message(it), 1)).collect()
}

/// Converts a server. The model also keeps votes and indices in roles that never read them, and
/// those are taken from `rest`.
pub(super) fn server(node: &Node, rest: &model::Server) -> model::Server {
    let durable = model::Durable {
        current_term: narrow(node.durable.term),
        voted_for: node.durable.voted_for.map(|id| id as u8),
        log: log(&node.durable.log),
        ..rest.durable
    };
    let mut volatile = rest.volatile.clone();
    volatile.commit_index = narrow(node.commit_index);
    volatile.state = match &node.role {
        Role::Follower => model::Role::Follower,
        Role::Candidate { votes } => {
            volatile.votes_granted = votes.iter().copied().collect();
            model::Role::Candidate
        }
        Role::Leader { followers } => {
            for id in (0..node.servers).filter(|&id| id != node.id) {
                // No next index is 0, so a missing follower is a difference.
                let known = followers.get(&id);
                volatile.next_index.set(id, known.map_or(0, |it| narrow(it.next_index)));
                volatile.match_index.set(id, known.map_or(0, |it| narrow(it.match_index)));
            }
            model::Role::Leader
        }
    };
    model::Server { durable, volatile }
}

/// Converts a whole cluster, without the help of a model that has followed it.
pub(super) fn of(cluster: &Cluster<Raft>) -> model::State {
    let rest = model::Server::initial(cluster.nodes().len());
    let servers: Vec<_> = cluster.nodes().iter().map(|node| server(node, &rest)).collect();
    model::State { servers: servers.into(), messages: network(cluster.network()), ghost: None }
}
