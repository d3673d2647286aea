//! The constants of raft.tla, the bounds, and the extensions of the model.

use super::Start;
use crate::common::{Kind, Parameter, ParameterError, Params};

/// The id of a server, counted from 0.
pub type ServerId = u8;
/// A term; every server starts in term 1.
pub type Term = u16;
/// The index of a log entry, counted from 1. Index 0 is the position before the first entry.
pub type Index = u16;
/// A value that a client asks to append, counted from 0.
pub type ValueId = u16;

/// The parameters of the model: the sizes of raft.tla's sets `Server` and `Value`, the bounds of
/// the search, and the extensions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Constants {
    /// The number of servers, at most [`SERVERS`](Constants::SERVERS).
    pub servers: u8,
    /// The number of distinct values that clients may request.
    pub values: u16,
    /// Bound: the largest `currentTerm`.
    pub max_term: Term,
    /// Bound: the maximum number of entries in a log.
    pub max_log: usize,
    /// Bound: the maximum number of distinct messages in flight.
    pub max_msgs: usize,
    /// Bound: the maximum number of copies of one message in flight.
    pub max_dup: u32,
    /// Extension: the maximum number of entries in an `AppendEntries` request. With 1, a request
    /// carries the next entry if there is one, as in raft.tla. With more, it carries any number
    /// from 0 up to this limit.
    pub max_entries: usize,
    /// Whether the state includes the history variables `elections`, `allLogs`, `voterLog` and
    /// `mlog`.
    pub history: bool,
    /// Extension: a stale message never lowers `matchIndex` or `commitIndex`.
    pub hardened: bool,
    /// Extension: a leader may become a follower without a change of term.
    pub step_down: bool,
    /// Extension: a leader may set `nextIndex` to any index above `matchIndex`, up to the one after
    /// its last entry.
    pub free_next: bool,
    /// Extension: a leader may send its entries to followers before they are on its own disk.
    pub sync: bool,
    /// Extension: servers take snapshots of committed entries, and leaders send them.
    pub snapshots: bool,
    /// The state in which the search begins.
    pub start: Start,
}

const fn flag(name: &'static str, doc: &'static str, presets: [u32; 3]) -> Parameter {
    Parameter { name, doc, kind: Kind::Flag, presets }
}

impl Constants {
    /// The largest number of servers.
    pub const SERVERS: usize = 8;

    /// The parameters of the model.
    pub const PARAMETERS: &'static [Parameter] = &[
        Parameter::count("servers", "servers", (1, Self::SERVERS as u32), [2, 2, 2]),
        Parameter::count("values", "values that clients request", (1, 65_535), [1, 1, 1]),
        Parameter::count("max_term", "largest term; the first is 1", (1, 100), [3, 3, 3]),
        Parameter::count("max_log", "longest log", (0, 100), [2, 1, 2]),
        Parameter::count("max_msgs", "different messages in flight", (0, 100), [1, 2, 2]),
        Parameter::count("max_dup", "copies of each message in flight", (0, 100), [1, 1, 1]),
        Parameter::count("max_entries", "most entries of a request", (1, 65_535), [1, 1, 1]),
        flag("history", "keep the specification's history variables", [0; 3]),
        flag("hardened", "matchIndex and commitIndex never go backwards", [0; 3]),
        flag("step_down", "a leader may become a follower in its term", [0; 3]),
        flag("free_next", "nextIndex may be set to any value above matchIndex", [0; 3]),
        flag("sync", "a leader writes its entries while it sends them", [0; 3]),
        flag("snapshots", "servers take snapshots, and leaders send them", [0; 3]),
        Parameter::count("start", "0: Init, 1: Figure 8 (c), 2: Figure 8 (e)", (0, 2), [0, 0, 0]),
    ];

    /// Creates the constants from `params`, which must each be within their range.
    ///
    /// # Errors
    /// Returns an error if the scenario that `start` selects does not fit the number of servers or
    /// the bounds.
    pub fn from_params(params: &Params) -> Result<Self, ParameterError> {
        let small = |name| params.at_most(name, u16::MAX);
        let start = Start::numbered(params.get("start"));
        start.fits(params.set_size("servers")?, small("max_term")?, small("max_log")?.into())?;
        Ok(Self {
            servers: params.set_size("servers")?,
            values: small("values")?,
            max_term: small("max_term")?,
            max_log: small("max_log")?.into(),
            max_msgs: small("max_msgs")?.into(),
            max_dup: small("max_dup")?.into(),
            max_entries: small("max_entries")?.into(),
            history: params.flag("history"),
            hardened: params.flag("hardened"),
            step_down: params.flag("step_down"),
            free_next: params.flag("free_next"),
            sync: params.flag("sync"),
            snapshots: params.flag("snapshots"),
            start,
        })
    }

    /// Returns the ids of all servers.
    pub fn servers(&self) -> std::ops::Range<ServerId> {
        0..self.servers
    }
}
