//! Multi-Paxos: one decision after the other, by a leader that stays.
//!
//! "Paxos Made Simple", section 3: there is one instance of Paxos for each slot of a log. A leader
//! goes through phase 1 once, for all slots that it does not know to be decided, and then needs
//! phase 2 alone. Each [`Node`] has all roles: it leads, accepts and learns. A replica around it
//! ([`crate::replica`]) carries the commands out and answers the clients.
//!
//! # The log of an acceptor
//!
//! An acceptor keeps its last vote in each slot, as the log that all our algorithms have
//! ([`crate::consensus::Log`]). Its first [`Accept`] of a ballot takes the place of all votes
//! behind the decided ones, and reaches at least as far as phase 1 has found votes. Those that it
//! had further on are of no use any more: a quorum has promised the ballot, and reported none
//! there. So an acceptor that has voted in a ballot holds the leader's values up to its last vote,
//! and one number acknowledges all of them.

mod accept;
mod managed;
mod message;
mod node;
mod prepare;
mod server;
#[cfg(test)]
mod tests;

pub use crate::consensus::{Entries, Entry, Log, LogIndex, Members, Suffix, Term as Ballot};
pub use message::{Accept, Ignored, Message, Step, Timer};
pub use node::Node;
pub use server::{Durable, Peer, Record, Role, Server};
