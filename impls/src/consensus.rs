//! Consensus: all nodes of a cluster decide the same commands in the same order.
//!
//! This module holds the parts that Raft, Zab and Multi-Paxos share: the [`Consensus`] trait, the
//! [`Log`] with its snapshots, and the quorum functions.

mod durable;
mod entries;
mod ids;
mod log;
mod managed;
mod members;
pub mod quorum;
mod snapshot;
#[cfg(test)]
mod tests;

pub use durable::{Durable, Record};
pub use entries::Entries;
pub use ids::{LogIndex, Term};
pub use log::{Comparison, Entry, Log};
pub use managed::{Managed, Timeout};
pub use members::Members;
pub use snapshot::{Compaction, Snapshot, Suffix};

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use crate::protocol::{Data, NodeId, Out, Protocol};

/// A node of a consensus algorithm. It takes opaque commands and puts them in order; a
/// [`Replica`](crate::replica::Replica) applies them.
///
/// A `place` is an index in that order, counted from 1. After a restart, a node knows only that its
/// last snapshot is decided, and learns the later decisions again.
pub trait Consensus: Protocol<Request = Request<Self::Command>, Reply = ()> {
    /// The type of the commands. A node stores commands in its log and clones them into messages,
    /// so cloning should be cheap. Put a large command behind an `Arc`.
    type Command: Opaque;

    /// True if every node of an idle cluster still gets events, such as heartbeats. A replica may
    /// then defer a part of its work to the next event.
    const HEARTBEATS: bool = false;

    /// Returns whether this node is a leader that accepts proposals now.
    fn leads(&self) -> bool;

    /// Returns the current leader, if this node knows it.
    fn leader(&self) -> Option<NodeId>;

    /// Returns the highest index that this node knows to be decided, or 0 if there is none. All
    /// earlier indices are decided too. A decided command never changes, and is the same on every
    /// node.
    fn decided(&self) -> u64;

    /// Returns the command at the index `place`, or `None` if this node's log has no entry there.
    /// The command may not be decided yet.
    fn command(&self, place: u64) -> Option<&Self::Command>;

    /// Returns whether this node proposed the command at the index `place` as leader, and has been
    /// the leader ever since.
    fn is_own(&self, place: u64) -> bool;

    /// Returns the latest snapshot: its last index, and commands that have the same effect as all
    /// commands up to that index. Returns `(0, &[])` if there is no snapshot.
    ///
    /// A node that was far behind receives a snapshot from another node, and may then have no
    /// individual commands at those indices.
    fn snapshot(&self) -> (u64, &[Self::Command]);

    /// Takes a snapshot up to the index `place`, which must be decided. `state` must have the same
    /// effect as all commands up to that index.
    ///
    /// The node then discards those commands, except for the last `kept`, which it can still send
    /// to nodes that are slightly behind.
    fn compact<O: Out<Self>>(
        &mut self,
        place: u64,
        state: Vec<Self::Command>,
        kept: u64,
        out: &mut O,
    );
}

/// A command that a consensus algorithm can order without interpreting it.
///
/// For strings and bytes, the no-op is the empty value, and for `u64` it is 0. A log does not show
/// whether a client or a new leader has added such a command, so give it no effect of your own.
/// This does not concern the commands of a [`Replica`](crate::replica::Replica), which has a
/// separate no-op.
///
/// # Examples
/// ```
/// use std::sync::Arc;
/// use bisim::consensus::Opaque;
///
/// assert!(Vec::<u8>::no_op().is_empty());
/// assert!(Arc::<String>::no_op().is_empty());
/// ```
pub trait Opaque: Size {
    /// Returns the command that does nothing. A new leader may append it to its log.
    fn no_op() -> Self;
}

/// Implements `Opaque` for types whose default value is the no-op.
macro_rules! default_is_no_op {
    ($($command:ty),*) => {
        $(impl Opaque for $command {
            fn no_op() -> Self {
                Self::default()
            }
        })*
    };
}

default_is_no_op!(u64, &str, String, Arc<str>, Vec<u8>, Arc<[u8]>);

impl<T: Opaque> Opaque for Arc<T> {
    fn no_op() -> Self {
        Self::new(T::no_op())
    }
}

/// A value that reports its size, so that a node can limit the size of its messages.
///
/// It is implemented for integers, `bool`, `char`, strings and bytes, and for options, `Arc`s and
/// tuples (of up to twelve fields) of such types. For your own type, add up its fields.
pub trait Size: Data {
    /// Returns the approximate size in bytes, including the data that the value points to.
    ///
    /// # Examples
    /// ```
    /// use bisim::consensus::Size;
    ///
    /// assert_eq!((7_u64, true, Some(80_u16)).size(), 8 + 1 + 2);
    /// assert_eq!((7_u64, vec![0; 1000]).size(), 8 + size_of::<Vec<u8>>() + 1000);
    /// assert_eq!(Size::size(&std::sync::Arc::new(80_u16)), 2);
    /// ```
    fn size(&self) -> usize;
}

macro_rules! size {
    ($($of:ty: $size:expr),* $(,)?) => {
        $(impl Size for $of {
            #[inline]
            fn size(&self) -> usize {
                let size: fn(&Self) -> usize = $size;
                size_of::<Self>() + size(self)
            }
        })*
    };
}

size! {
    (): |()| 0,
    bool: |_| 0,
    char: |_| 0,
    u8: |_| 0,
    u16: |_| 0,
    u32: |_| 0,
    u64: |_| 0,
    u128: |_| 0,
    usize: |_| 0,
    i8: |_| 0,
    i16: |_| 0,
    i32: |_| 0,
    i64: |_| 0,
    i128: |_| 0,
    isize: |_| 0,
    &str: |text| text.len(),
    String: String::len,
    Arc<str>: |text| text.len(),
    Vec<u8>: Vec::len,
    Arc<[u8]>: |bytes| bytes.len(),
}

/// A shared value has the size of the value itself, without the pointer.
impl<T: Size> Size for Arc<T> {
    fn size(&self) -> usize {
        T::size(self)
    }
}

impl<T: Size> Size for Option<T> {
    fn size(&self) -> usize {
        self.as_ref().map_or(size_of::<Self>(), Size::size)
    }
}

/// Implements `Size` for the tuple of these fields, and for each shorter one.
macro_rules! tuple_size {
    () => {};
    ($first:ident: $First:ident $(, $field:ident: $Field:ident)*) => {
        impl<$First: Size $(, $Field: Size)*> Size for ($First, $($Field,)*) {
            fn size(&self) -> usize {
                let ($first, $($field,)*) = self;
                $first.size()$(.saturating_add($field.size()))*
            }
        }
        tuple_size!($($field: $Field),*);
    };
}

tuple_size!(a: A, b: B, c: C, d: D, e: E, f: F, g: G, h: H, i: I, j: J, k: K, l: L);

/// A client's request to decide commands. A command that is proposed twice may be decided twice.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Request<C> {
    /// Proposes one command.
    Propose(C),
    /// Proposes several commands as a batch, which shares one write and, if it fits, one message to
    /// each follower.
    ProposeAll(Vec<C>),
}

impl<C> Request<C> {
    /// Converts the commands to log entries of `term`, in the order of the request.
    pub fn entries(self, term: Term) -> Entries<C> {
        let entry = |command| Entry { term, command };
        match self {
            Self::Propose(command) => entry(command).into(),
            Self::ProposeAll(commands) => commands.into_iter().map(entry).collect(),
        }
    }
}
