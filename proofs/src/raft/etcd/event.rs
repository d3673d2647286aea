//! The events that etcd-io/raft hands to its `TraceLogger`.

use serde::de::{Error as _, IgnoredAny};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};

use crate::report::{json_line, numbered_lines};

/// A node's id, which a trace writes as text; 0 stands for none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) struct Id(pub(super) u64);

impl<'de> Deserialize<'de> for Id {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = Value::deserialize(deserializer)?;
        let id = value.as_u64().or_else(|| value.as_str()?.parse().ok());
        id.map(Self)
            .ok_or_else(|| D::Error::custom(format!("{value} is not a node id: expected a number")))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub(super) enum Name {
    InitState,
    ApplyConfChange,
    Ready,
    BecomeFollower,
    BecomeCandidate,
    BecomeLeader,
    Replicate,
    ChangeConf,
    Commit,
    #[serde(rename = "SendAppendEntriesRequest", alias = "SendAppendEntriesResponse")]
    #[serde(alias = "SendRequestVoteRequest", alias = "SendRequestVoteResponse")]
    #[serde(alias = "SendSnapshot")]
    Send,
    #[serde(rename = "ReceiveAppendEntriesRequest", alias = "ReceiveAppendEntriesResponse")]
    #[serde(alias = "ReceiveRequestVoteRequest", alias = "ReceiveRequestVoteResponse")]
    #[serde(alias = "ReceiveSnapshot")]
    Receive,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Kind {
    #[serde(rename = "MsgVote")]
    Vote,
    #[serde(rename = "MsgVoteResp")]
    VoteResp,
    #[serde(rename = "MsgApp")]
    App,
    #[serde(rename = "MsgAppResp")]
    AppResp,
    #[serde(rename = "MsgHeartbeat")]
    Heartbeat,
    #[serde(rename = "MsgHeartbeatResp")]
    HeartbeatResp,
    #[serde(rename = "MsgSnap")]
    Snap,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Status {
    #[serde(alias = "StateFollower")]
    Follower,
    #[serde(alias = "StatePreCandidate")]
    PreCandidate,
    #[serde(alias = "StateCandidate")]
    Candidate,
    #[serde(alias = "StateLeader")]
    Leader,
}

/// A logged message. `entries` is the number of entries, or the last index of a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Msg {
    #[serde(rename = "type")]
    pub(super) kind: Kind,
    pub(super) from: Id,
    pub(super) to: Id,
    pub(super) term: u64,
    pub(super) index: u64,
    pub(super) log_term: u64,
    pub(super) entries: u64,
    pub(super) commit: u64,
    pub(super) reject: bool,
}

#[derive(Clone, Copy, Debug, Deserialize)]
pub(super) struct HardState {
    pub(super) term: u64,
    pub(super) vote: Id,
    pub(super) commit: u64,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Properties {
    pub(super) cc: ConfChange,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct ConfChange {
    pub(super) newconf: Vec<Id>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Event {
    #[serde(skip)]
    pub(super) line: usize,
    #[serde(skip)]
    pub(super) time: Option<f64>,
    pub(super) name: Name,
    pub(super) nid: Id,
    pub(super) state: HardState,
    pub(super) role: Status,
    /// The last index of the node's log.
    pub(super) log: u64,
    /// The voters, and the outgoing ones of a joint configuration.
    pub(super) conf: [Vec<Id>; 2],
    pub(super) msg: Option<Msg>,
    pub(super) prop: Option<Properties>,
}

/// One JSON line of the logger's output, which may hold an event.
#[derive(Deserialize)]
struct Record {
    event: Option<Event>,
    nid: Option<IgnoredAny>,
    #[serde(default)]
    ts: Value,
    #[serde(default)]
    tag: Value,
    #[serde(default)]
    msg: Value,
}

/// Parses the events: bare, or in the field `event` of a logger's record.
pub(super) fn events(text: &str) -> impl Iterator<Item = Result<Event, String>> {
    numbered_lines(text).filter_map(|(number, line)| event(number, line).transpose())
}

fn event(line: usize, text: &str) -> Result<Option<Event>, String> {
    let record: Record = json_line(line, text)?;
    let mut event = match record.event {
        Some(event) => event,
        None if record.nid.is_some() => json_line(line, text)?,
        // Skip an ordinary log message that is not a trace event.
        None if record.msg.is_string() && record.tag != "trace" => return Ok(None),
        None => return Err(format!("line {line}: missing field `event`")),
    };
    event.conf[0].sort();
    Ok(Some(Event { line, time: record.ts.as_f64(), ..event }))
}

impl Event {
    /// Returns whether a node can log the event before it takes part in the protocol.
    pub(super) fn is_setup(&self) -> bool {
        matches!(
            self.name,
            Name::InitState | Name::ApplyConfChange | Name::Ready | Name::BecomeFollower
        )
    }

    /// The event as an action of a printed trace.
    pub(super) fn action(&self) -> Value {
        let name = format!("{:?}", self.name);
        match self.msg {
            Some(msg) => json!({ name: msg }),
            None => name.into(),
        }
    }

    /// The state that the node reports.
    pub(super) fn reported(&self) -> Value {
        let HardState { term, vote, commit } = self.state;
        json!({ "role": self.role, "term": term, "vote": vote, "log": self.log, "commit": commit })
    }
}
