//! The messages between members.

use alloc::boxed::Box;
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};

use super::entry::total_size;
use super::{Chunk, Configuration, Core, Entry, Manifest};
use crate::consensus::{Size, Term};

/// A message between members whose cores exchange messages `T`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Message<T> {
    /// The sender's incarnation, which grows with each restart.
    pub incarnation: u64,
    /// The last index that the sender has applied.
    pub index: u64,
    /// The content.
    pub body: Body<T>,
}

/// The id of a request to another member, or of a multi-part message. A member never reuses one,
/// even after a restart.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[non_exhaustive]
pub struct Ticket {
    /// The member's incarnation.
    pub incarnation: u64,
    /// A counter within it.
    pub number: u64,
}

impl Ticket {
    /// Marks a `Confirmed` as a receipt, which acknowledges a piece of a large message. No request
    /// has this ticket, because incarnations start at 1.
    pub(super) const RECEIPT: Self = Self { incarnation: 0, number: 0 };
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Body<T> {
    /// A message of this configuration's core.
    Core(u64, T),
    /// A part of a large message of this configuration's core.
    Part(u64, Box<Part<T>>),
    /// The sender's progress, at each tick.
    Status(Status),
    /// The leader of this configuration asks a member of the next to catch up, and for its status.
    Invite(Arc<Configuration>),
    /// Asks for the entries after the index in the envelope. A member that has begun to receive a
    /// snapshot names its digest and the next chunk.
    Fetch(Ticket, Option<(u64, u64)>),
    /// Answers `Fetch` with decided entries after this index, or a repeated one with none.
    Entries(Ticket, u64, Arc<[Entry]>),
    /// Answers `Fetch` with a chunk of a snapshot.
    Chunk(Ticket, Arc<Manifest>, Chunk),
    /// Asks whether a voter of this configuration has lost its leader too.
    PreVote(u64),
    /// Grants a `PreVote`: the sender has no leader either.
    PreVoteGranted(u64),
    /// The leader of this configuration and term has resigned in favour of the receiver.
    TimeoutNow(u64, Term),
    /// Asks the leader for a read index.
    AskIndex(Ticket),
    /// The read index.
    ReadIndex(Ticket, u64),
    /// Asks a voter of this configuration to confirm that it has promised no later term.
    Confirm(u64, Term, Ticket),
    /// Responds to `Confirm`: the sender has promised no later term. With the default ticket, which
    /// names no round, this is a receipt instead: a large message from the receiver is arriving at
    /// the sender. A member that does not know receipts ignores it.
    Confirmed(Ticket),
}

/// A core's message with some of its entries. The core receives the message whole, or not at all.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Part<T> {
    /// The id of the whole message.
    pub ticket: Ticket,
    /// The number of this part, from 0.
    pub number: u64,
    /// The number of parts.
    pub count: u64,
    /// The message.
    pub message: T,
}

/// The progress of a member.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[non_exhaustive]
pub struct Status {
    /// Its configuration.
    pub configuration: u64,
    /// Its core supplies no entry up to this index. A member that lacks any fetches them.
    pub floor: u64,
    /// The index up to which the sender would recover after a crash.
    pub stored: u64,
    /// The index up to which the receiver has stored the log, as far as the sender knows.
    pub receiver_stored: u64,
    /// True if it leads.
    pub leads: bool,
    /// True if it has heard from the receiver lately, and withholds no snapshot that it needs.
    pub hears: bool,
    /// True if this status answers another, and needs no answer.
    pub is_answer: bool,
}

impl<T: Clone> Message<T> {
    /// Returns the size in bytes, roughly, for a message of the core `C`.
    pub fn size<C: Core<Message = T>>(&self) -> usize {
        let of_core = |mut message| C::entries_in(&mut message).map_or(0, |all| total_size(all));
        let payload = match &self.body {
            Body::Core(_, message) => of_core(message.clone()),
            Body::Part(_, part) => of_core(part.message.clone()),
            Body::Invite(configuration) => configuration.size(),
            Body::Entries(_, _, entries) => entries.iter().map(Size::size).sum(),
            Body::Chunk(_, manifest, chunk) => manifest.configuration.size() + chunk.size(),
            _ => 0,
        };
        Entry::OVERHEAD + payload
    }
}
