//! The steps of raft-rs in the words of `raft.tla`.
//!
//! Terms begin with 0 in raft-rs and with 1 in the specification. A heartbeat is an `AppendEntries`
//! request without entries, sent from where the follower is known to agree. Where raft-rs does
//! other things than the specification, they are told as what they amount to:
//!
//! - A node that knows the leader of a term gives nobody its vote in it. In the specification it
//!   does, if it has not voted. So the request was lost.
//! - A follower answers a request that begins before its commit index with this index, and does not
//!   look at the entries. So this request was lost too.
//! - A node ignores requests of earlier terms. In the specification it refuses them.
//!
//! The answers to lost requests are no messages of the model: it does without them.

use std::fmt;

use raft::StateRole;
use raft::eraftpb::{Message, MessageType};
use serde_json::{Map, Value, json};

/// The state of a node as the model has it.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct View {
    pub(super) term: u64,
    pub(super) vote: u64,
    pub(super) role: StateRole,
    pub(super) leader: u64,
    pub(super) committed: u64,
    /// The term and the value of each entry.
    pub(super) log: Vec<(u64, u8)>,
}

/// A line of the log.
pub(super) struct Line(Value);

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The first line.
pub(super) fn head(servers: u64) -> Line {
    Line(json!({ "set": {
        "servers": servers, "values": 100, "max_entries": 100, "hardened": true, "free_next": true,
    } }))
}

pub(super) fn step(action: Value) -> Line {
    Line(json!({ "action": action }))
}

pub(super) fn network(name: &str, message: &Value) -> Line {
    step(json!({ name: { "m": message } }))
}

/// Adds the state of a node after a step.
pub(super) fn compare(line: &mut Line, place: usize, view: &View) {
    let log = view.log.iter().map(|(term, value)| json!({ "term": term + 1, "value": value }));
    let mut volatile = Map::from_iter([("commit_index".to_owned(), json!(view.committed))]);
    // A candidate that has lost gives up at once, and in the specification with the next term.
    if view.role == StateRole::Leader {
        volatile.insert("state".to_owned(), json!("Leader"));
    }
    let vote = view.vote.checked_sub(1);
    line.0["state"] = json!({ "servers": { place.to_string(): {
        "durable": {
            "current_term": view.term + 1, "voted_for": vote, "log": log.collect::<Vec<_>>(),
        },
        "volatile": volatile,
    } } });
}

/// The steps that a node has taken in an event, but for those that send requests. Returns whether
/// its answer is one of the model.
pub(super) fn taken(
    i: usize,
    before: &View,
    after: &View,
    received: Option<(&Message, Option<&Value>)>,
    sent: &[Message],
) -> (Vec<Line>, bool) {
    let (mut lines, mut answered) = (Vec::new(), false);
    if let Some((real, Some(m))) = received {
        let is_old = real.get_msg_type() == MessageType::MsgAppend && real.index < before.committed;
        let answer = sent.iter().find(|answer| answer.to == real.from);
        let knows_leader = real.get_msg_type() == MessageType::MsgRequestVote
            && (real.term, before.vote) == (before.term, 0)
            && before.leader != 0;
        let refused = answer.is_some_and(|answer| answer.reject);
        let is_request = matches!(
            real.get_msg_type(),
            MessageType::MsgRequestVote | MessageType::MsgAppend | MessageType::MsgHeartbeat
        );
        answered = is_request && answer.is_some() && !is_old && !(knows_leader && refused);
        if answered || !is_request {
            lines.push(network("Receive", m));
        } else {
            // The node still learns the term, and that there is a leader.
            let campaigned = (before.role, before.term) == (StateRole::Candidate, real.term);
            if real.term > before.term || (is_old && campaigned) {
                let Line(mut adopts) = network("Receive", m);
                adopts["times"] = json!(1);
                lines.push(Line(adopts));
            }
            lines.push(network("DropMessage", m));
        }
    } else if received.is_none() && after.term > before.term {
        lines.extend(campaign(i, after));
    }
    if (before.role, after.role) != (StateRole::Leader, StateRole::Leader)
        && after.role == StateRole::Leader
    {
        lines.push(step(json!({ "BecomeLeader": { "i": i } })));
        lines.push(step(json!({ "ClientRequest": { "i": i, "v": 0 } })));
    }
    if after.role == StateRole::Leader && after.committed > before.committed {
        lines.push(step(json!({ "AdvanceCommitIndex": { "i": i } })));
    }
    (lines, answered)
}

/// A candidate votes for itself at once, and by messages in the specification.
fn campaign(i: usize, after: &View) -> [Line; 4] {
    let (term, last) = (after.term + 1, after.log.last().map_or(0, |(term, _)| term + 1));
    let request = json!({ "RequestVoteRequest": {
        "mterm": term, "mlast_log_term": last, "mlast_log_index": after.log.len(),
        "msource": i, "mdest": i,
    } });
    let response = json!({ "RequestVoteResponse": {
        "mterm": term, "mvote_granted": true, "msource": i, "mdest": i,
    } });
    [
        step(json!({ "Timeout": { "i": i } })),
        step(json!({ "RequestVote": { "i": i, "j": i } })),
        network("Receive", &request),
        network("Receive", &response),
    ]
}

/// The steps that send a request, and the request. `matched` is how far the receiver's log is known
/// to agree.
pub(super) fn sends(real: &Message, matched: u64, log: &[(u64, u8)]) -> (Vec<Line>, Option<Value>) {
    let (i, j) = (real.from - 1, real.to - 1);
    let term_of = |term: u64| if term == 0 { 0 } else { term + 1 };
    let (previous, previous_term) = match real.get_msg_type() {
        MessageType::MsgRequestVote => {
            let request = json!({ "RequestVoteRequest": {
                "mterm": real.term + 1, "mlast_log_term": term_of(real.log_term),
                "mlast_log_index": real.index, "msource": i, "mdest": j,
            } });
            return (vec![step(json!({ "RequestVote": { "i": i, "j": j } }))], Some(request));
        }
        MessageType::MsgAppend => (real.index, real.log_term),
        MessageType::MsgHeartbeat => {
            (matched, matched.checked_sub(1).map_or(0, |place| log[place as usize].0))
        }
        _ => return (Vec::new(), None),
    };
    let entries = real.entries.iter().map(|entry| {
        json!({ "term": entry.term + 1, "value": entry.data.first().copied().unwrap_or(0) })
    });
    let entries: Vec<_> = entries.collect();
    let last = previous + entries.len() as u64;
    let steps = vec![
        step(json!({ "SetNextIndex": { "i": i, "j": j, "next": previous + 1 } })),
        step(json!({ "AppendEntries": { "i": i, "j": j, "entries": entries.len() } })),
    ];
    let request = json!({ "AppendEntriesRequest": {
        "mterm": real.term + 1, "mprev_log_index": previous,
        "mprev_log_term": term_of(previous_term), "mentries": entries,
        "mcommit_index": real.commit.min(last), "msource": i, "mdest": j,
    } });
    (steps, Some(request))
}

/// The response to a request of the model.
pub(super) fn answer(real: &Message, asked: &Value) -> Option<Value> {
    let (term, source, dest) = (real.term + 1, real.from - 1, real.to - 1);
    let matches = match real.get_msg_type() {
        MessageType::MsgRequestVoteResponse => {
            return Some(json!({ "RequestVoteResponse": {
                "mterm": term, "mvote_granted": !real.reject, "msource": source, "mdest": dest,
            } }));
        }
        MessageType::MsgAppendResponse if real.reject => json!(0),
        MessageType::MsgAppendResponse => json!(real.index),
        MessageType::MsgHeartbeatResponse => {
            asked["AppendEntriesRequest"]["mprev_log_index"].clone()
        }
        _ => return None,
    };
    Some(json!({ "AppendEntriesResponse": {
        "mterm": term, "msuccess": !real.reject, "mmatch_index": matches,
        "msource": source, "mdest": dest,
    } }))
}
