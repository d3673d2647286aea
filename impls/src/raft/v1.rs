//! The first serde forms of Raft (commit a50b77e), and their migration to the current ones.
//!
//! These types declare the fields and variants of that version in the same order, so they read
//! formats without field names, such as postcard and bincode, as well as JSON. Such a format does
//! not say which version wrote it, and old bytes may decode as a wrong value of a current type. So
//! choose the type by the version that wrote the file, never by trying to decode it. Store the
//! migrated data under a new name.
//!
//! Stop all servers before you migrate, because old servers cannot read the current messages. A
//! serialized `Node` has no migration, so recover it from its durable state. The first serde forms
//! of Paxos and of the hash rings need no migration.
//!
//! `C` is the command type of the state machine. Recover the migrated state in a
//! [`Replica`](crate::replica::Replica) of that machine, whose `Default` must be the old initial
//! state. If the log has over 2²⁰ clients, raise the limit with
//! [`with_sessions`](crate::replica::Replica::with_sessions) before the recovery.
//!
//! ```
//! use bisim::raft::{Durable, v1};
//! use bisim::state_machine::{Counter, LoggedOf};
//!
//! let state = r#"{"hard": {"current_term": 1, "voted_for": 0}, "log": []}"#;
//! let record = r#"{"hard": null, "truncate_to": null,
//!                  "append": [{"term": 1, "payload": "NoOp"}]}"#;
//!
//! let state: v1::Durable<u64> = serde_json::from_str(state)?;
//! let mut durable: Durable<LoggedOf<Counter>> = state.into();
//! let record: v1::Record<u64> = serde_json::from_str(record)?;
//! record.migrate(durable.log.last_index()).apply(&mut durable);
//! assert_eq!(durable.log.entries().len(), 1);
//! # Ok::<(), serde_json::Error>(())
//! ```

use alloc::vec::Vec;

use serde::Deserialize;

use super::{
    AppendEntriesResponse, HardState, LogIndex, Members, RequestVote, RequestVoteResponse, Term,
};
use crate::state_machine::{Command, Internal, Logged};

/// The durable state of a server, in the first serde form. Convert it to the current form with
/// [`From`].
#[derive(Clone, Debug, Deserialize)]
pub struct Durable<C> {
    hard: HardState,
    log: Vec<Entry<C>>,
}

impl<C, O> From<Durable<C>> for super::Durable<Logged<C, O>> {
    fn from(Durable { hard, log }: Durable<C>) -> Self {
        Self { hard, log: log.into_iter().map(Entry::migrate).collect() }
    }
}

/// One atomic change of the durable state, in the first serde form. Convert it to the current form
/// with [`migrate`](Self::migrate).
#[derive(Clone, Debug, Deserialize)]
// Without this, a current record could decode as an old one that truncates nothing.
#[serde(deny_unknown_fields)]
pub struct Record<C> {
    hard: Option<HardState>,
    truncate_to: Option<LogIndex>,
    append: Entries<C>,
}

impl<C> Record<C> {
    /// Returns the current record that has the same effect on a log which ends at `last_index`. An
    /// old record does not say where it appends, so migrate and apply the records in their order.
    pub fn migrate<O>(self, last_index: LogIndex) -> super::Record<Logged<C, O>> {
        let kept = self.truncate_to.map_or(last_index, |index| index.min(last_index));
        let append = self.append.migrate();
        let last_index = LogIndex(kept.0.saturating_add(append.len() as u64));
        super::Record { hard: self.hard, append, last_index, compaction: None }
    }
}

/// A message between servers, in the first serde form. Convert it to the current form with
/// [`From`].
#[derive(Clone, Debug, Deserialize)]
#[serde(transparent)]
pub struct Message<C>(Variant<C>);

impl<C, O> From<Message<C>> for super::Message<Logged<C, O>> {
    fn from(Message(variant): Message<C>) -> Self {
        match variant {
            Variant::RequestVote(request) => Self::RequestVote(request),
            Variant::RequestVoteResponse(response) => Self::RequestVoteResponse(response),
            Variant::AppendEntries(request) => Self::AppendEntries(super::AppendEntries {
                term: request.term,
                prev_log_index: request.prev_log_index,
                prev_log_term: request.prev_log_term,
                entries: request.entries.migrate(),
                leader_commit: request.leader_commit,
            }),
            Variant::AppendEntriesResponse(response) => Self::AppendEntriesResponse(response),
            Variant::PreVote(request) => Self::PreVote(request),
            Variant::PreVoteResponse { term } => Self::PreVoteResponse { term },
        }
    }
}

/// The configuration of a server, in the first serde form. [`From`] converts it to the current
/// form, with the recommended `max_bytes`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    members: Members,
    no_op: bool,
    max_entries: usize,
    window: usize,
    fast_backtracking: bool,
    eager_commit: bool,
    pre_vote: bool,
    check_quorum: bool,
}

impl From<Config> for super::Config {
    fn from(old: Config) -> Self {
        Self {
            no_op: old.no_op,
            max_entries: old.max_entries,
            window: old.window,
            fast_backtracking: old.fast_backtracking,
            eager_commit: old.eager_commit,
            pre_vote: old.pre_vote,
            check_quorum: old.check_quorum,
            ..Self::recommended(old.members)
        }
    }
}

#[derive(Clone, Debug, Deserialize)]
struct Entries<C>(Option<Vec<Entry<C>>>);

impl<C> Entries<C> {
    fn migrate<O>(self) -> super::Entries<Logged<C, O>> {
        self.0.into_iter().flatten().map(Entry::migrate).collect()
    }
}

#[derive(Clone, Debug, Deserialize)]
struct Entry<C> {
    term: Term,
    payload: Payload<C>,
}

impl<C> Entry<C> {
    fn migrate<O>(self) -> super::Entry<Logged<C, O>> {
        let command = match self.payload {
            Payload::NoOp => Internal::NoOp.into(),
            Payload::Command(command) => Logged::Command(command),
        };
        super::Entry { term: self.term, command }
    }
}

#[derive(Clone, Debug, Deserialize)]
enum Payload<C> {
    NoOp,
    Command(Command<C>),
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename = "Message")]
enum Variant<C> {
    RequestVote(RequestVote),
    RequestVoteResponse(RequestVoteResponse),
    AppendEntries(AppendEntries<C>),
    AppendEntriesResponse(AppendEntriesResponse),
    PreVote(RequestVote),
    PreVoteResponse { term: Term },
}

#[derive(Clone, Debug, Deserialize)]
struct AppendEntries<C> {
    term: Term,
    prev_log_index: LogIndex,
    prev_log_term: Term,
    entries: Entries<C>,
    leader_commit: LogIndex,
}
