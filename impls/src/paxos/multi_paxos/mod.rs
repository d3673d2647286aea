#![doc = include_str!("README.md")]

mod accept;
mod flow;
mod managed;
mod message;
mod node;
mod prepare;
mod propose;
mod server;
#[cfg(test)]
mod tests;

pub use crate::consensus::{Entries, Entry, Log, LogIndex, Members, Suffix, Term as Ballot};
pub use message::{Accept, Ignored, Message, Step, Timer};
pub use node::Node;
pub use server::{Durable, Peer, Record, Role, Server};
