//! State machines to be replicated, and two of them: a counter and a key-value store.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::vec;
use alloc::vec::Vec;
use core::fmt::Debug;
use core::hash::Hash;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use crate::consensus::{Opaque, Size};
use crate::protocol::Data;
use crate::session::{ClientId, Limits, SequenceNumber, Sessions};

/// A deterministic state machine: its state and the command decide the next state and the output
/// (Schneider, *Implementing Fault-Tolerant Services Using the State Machine Approach*, 1990).
///
/// The state, the commands and the outputs must implement `Eq` and `Hash`, so that a checker can
/// compare replicas. Commands and outputs need `Ord` too, and so does the state of an RPC server.
/// You cannot derive those for a type that holds a `HashMap` or an `f64`: use a `BTreeMap`, and an
/// integer or [`f64::to_bits`]. The `StateMachine` of the crate `bisim-node` accepts both types.
pub trait StateMachine: Clone + Debug + Eq + Hash {
    /// A change of the state. Commands are stored in a log and copied into messages, so that
    /// cloning one should be cheap. Put a large command behind an `Arc`.
    type Command: Data;
    /// The answer to a client. The last output for each client is kept.
    type Output: Data;

    /// Carries a command out.
    fn apply(&mut self, command: &Self::Command) -> Self::Output;
}

/// A state machine whose state can be put into commands, so that the commands that led to it may be
/// forgotten. It begins in its default state.
pub trait Snapshot: StateMachine<Command: Size> + Default {
    /// Commands that lead from the default state to this one, in order. Equal states may give
    /// different lists. The fewer commands, the better: their number, not that of all commands so
    /// far, is the size of a snapshot.
    fn snapshot(&self) -> Vec<Self::Command>;
}

/// A command, named by its client so that it can be sent again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Command<C> {
    /// The client that sent it.
    pub client: ClientId,
    /// Which of its commands.
    pub sequence: SequenceNumber,
    /// The command.
    pub command: C,
}

/// An entry of the log or the snapshot of a replicated state machine.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Logged<C, O> {
    /// The command of a client.
    Command(Command<C>),
    /// An entry of the replicas themselves. There are few, and the others are smaller without them.
    Internal(Box<Internal<C, O>>),
}

/// An entry that no client has sent.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Internal<C, O> {
    /// Nothing: a new leader fills places with it.
    NoOp,
    /// In a snapshot: a command that leads to the state of the machine.
    State(C),
    /// In a snapshot: an answer that a client may lack.
    Session(Applied<O>),
    /// In a snapshot: the greatest client whose session has expired.
    Expired(ClientId),
}

impl<C, O> From<Internal<C, O>> for Logged<C, O> {
    fn from(internal: Internal<C, O>) -> Self {
        Self::Internal(Box::new(internal))
    }
}

impl<C: Size, O: Data> Opaque for Logged<C, O> {
    fn no_op() -> Self {
        Internal::NoOp.into()
    }
}

impl<C: Size> Size for Command<C> {
    fn size(&self) -> usize {
        size_of::<(ClientId, SequenceNumber)>() + self.command.size()
    }
}

impl<C: Size, O: Data> Size for Logged<C, O> {
    fn size(&self) -> usize {
        match self {
            Self::Command(command) => command.size(),
            Self::Internal(internal) => match &**internal {
                Internal::State(command) => command.size(),
                _ => size_of_val(&**internal),
            },
        }
    }
}

/// The commands in the log of a state machine `M`.
pub type LoggedOf<M> = Logged<<M as StateMachine>::Command, <M as StateMachine>::Output>;

/// The answer to a client: its command was carried out, with this output. The answer may be
/// repeated, and it is always the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Applied<O> {
    /// The client that sent the command.
    pub client: ClientId,
    /// Which of its commands.
    pub sequence: SequenceNumber,
    /// The output of the command.
    pub output: O,
}

/// A state machine in which every command has its effect once: see [`session`](crate::session).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(
    feature = "serde",
    derive(Serialize, Deserialize),
    serde(bound(
        serialize = "M: Serialize, M::Output: Serialize",
        deserialize = "M: Deserialize<'de>, M::Output: Deserialize<'de>"
    ))
)]
pub struct Replicated<M: StateMachine> {
    machine: M,
    sessions: Sessions<M::Output>,
}

impl<M: Snapshot> Replicated<M> {
    /// A machine that no client has used yet.
    pub fn new(limits: Limits) -> Self {
        Self { machine: M::default(), sessions: Sessions::new(limits) }
    }

    /// The machine and its sessions, in parts.
    pub fn snapshot(&self) -> Vec<LoggedOf<M>> {
        let sessions = self.sessions.iter().map(|(client, sequence, output)| {
            Internal::Session(Applied { client, sequence, output: output.clone() })
        });
        let expired = self.sessions.expired().map(Internal::Expired);
        let state = self.machine.snapshot().into_iter().map(Internal::State);
        state.chain(sessions).chain(expired).map(Logged::from).collect()
    }

    /// The machine and its sessions as they were when the snapshot was taken.
    pub fn restore(limits: Limits, snapshot: &[LoggedOf<M>]) -> Self {
        let mut replicated = Self::new(limits);
        let Self { machine, sessions } = &mut replicated;
        for part in snapshot {
            // A snapshot holds no commands of clients.
            let Logged::Internal(part) = part else { continue };
            match &**part {
                Internal::NoOp => {}
                Internal::State(command) => _ = machine.apply(command),
                Internal::Session(Applied { client, sequence, output }) => {
                    sessions.once(*client, *sequence, || output.clone());
                }
                Internal::Expired(client) => sessions.expire(*client),
            }
        }
        replicated
    }
}

impl<M: StateMachine> Replicated<M> {
    /// The state machine.
    pub fn machine(&self) -> &M {
        &self.machine
    }

    /// The answers that clients may lack.
    pub fn sessions(&self) -> &Sessions<M::Output> {
        &self.sessions
    }

    /// Carries a command out, unless that has been done before. Returns the answer, or `None` if
    /// the client has had it, or its session has expired.
    pub fn apply(&mut self, command: &Command<M::Command>) -> Option<&M::Output> {
        let Command { client, sequence, command } = command;
        self.sessions.once(*client, *sequence, || self.machine.apply(command))
    }
}

/// A counter. It is told how much to add, and tells the sum, which wraps round at 2^64: a command
/// that has its effect twice shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize), serde(transparent))]
pub struct Counter(pub u64);

impl StateMachine for Counter {
    type Command = u64;
    type Output = u64;

    fn apply(&mut self, command: &u64) -> u64 {
        self.0 = self.0.wrapping_add(*command);
        self.0
    }
}

impl Snapshot for Counter {
    fn snapshot(&self) -> Vec<u64> {
        vec![self.0]
    }
}

/// A key-value store.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(
    feature = "serde",
    derive(Serialize, Deserialize),
    serde(bound(
        serialize = "K: Serialize, V: Serialize",
        deserialize = "K: Ord + Deserialize<'de>, V: Deserialize<'de>"
    ))
)]
pub struct KeyValue<K, V>(BTreeMap<K, V>);

impl<K, V> Default for KeyValue<K, V> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K: Ord, V> KeyValue<K, V> {
    /// The value of a key, if it has one.
    pub fn get(&self, key: &K) -> Option<&V> {
        self.0.get(key)
    }

    /// All keys with their values, in order.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.0.iter()
    }
}

/// A command to a key-value store. The output is always the value that the key had before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum KeyValueCommand<K, V> {
    /// Changes nothing.
    Get(K),
    /// Gives a key a value.
    Put(K, V),
    /// Takes a key's value away.
    Delete(K),
    /// Gives a key the last value, if it has the one before: `None` is no value.
    CompareAndSwap(K, Option<V>, V),
}

impl<K: Size, V: Size> Size for KeyValueCommand<K, V> {
    fn size(&self) -> usize {
        match self {
            Self::Get(key) | Self::Delete(key) => key.size(),
            Self::Put(key, value) => key.size() + value.size(),
            Self::CompareAndSwap(key, expected, value) => {
                key.size() + expected.as_ref().map_or(0, Size::size) + value.size()
            }
        }
    }
}

impl<K: Data, V: Data> StateMachine for KeyValue<K, V> {
    type Command = KeyValueCommand<K, V>;
    type Output = Option<V>;

    fn apply(&mut self, command: &KeyValueCommand<K, V>) -> Option<V> {
        match command {
            KeyValueCommand::Get(key) => self.0.get(key).cloned(),
            KeyValueCommand::Put(key, value) => self.0.insert(key.clone(), value.clone()),
            KeyValueCommand::Delete(key) => self.0.remove(key),
            KeyValueCommand::CompareAndSwap(key, expected, value) => {
                let before = self.0.get(key).cloned();
                if before == *expected {
                    self.0.insert(key.clone(), value.clone());
                }
                before
            }
        }
    }
}

impl<K: Size, V: Size> Snapshot for KeyValue<K, V> {
    fn snapshot(&self) -> Vec<KeyValueCommand<K, V>> {
        let put = |(key, value): (&K, &V)| KeyValueCommand::Put(key.clone(), value.clone());
        self.0.iter().map(put).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{
        Command, Counter, KeyValue, KeyValueCommand, Replicated, Snapshot as _, StateMachine,
    };
    use crate::session::{ClientId, Limits, SequenceNumber};

    #[test]
    fn a_command_that_comes_twice_counts_once() {
        let limits = Limits { clients: 2, in_flight: 3 };
        let mut counter = Replicated::<Counter>::new(limits);
        let add = |sequence| Command {
            client: ClientId(1),
            sequence: SequenceNumber(sequence),
            command: 1,
        };
        assert_eq!(counter.apply(&add(1)), Some(&1));
        assert_eq!(counter.apply(&add(1)), Some(&1));
        assert_eq!(counter.apply(&add(2)), Some(&2));
        assert_eq!(counter.apply(&add(1)), Some(&1), "the client may lack it");
        assert_eq!(counter.machine(), &Counter(2));
        for (client, sequence) in [(2, 4), (2, 2), (3, 1)] {
            counter.apply(&Command { client: ClientId(client), ..add(sequence) });
        }
        assert_eq!(Replicated::restore(limits, &counter.snapshot()), counter);
    }

    #[test]
    fn a_store_tells_what_was_before() {
        use KeyValueCommand::{CompareAndSwap, Delete, Get, Put};
        let mut store = KeyValue::default();
        let mut ask = |command| store.apply(&command);
        assert_eq!(ask(Get("x")), None);
        assert_eq!(ask(Put("x", 1)), None);
        assert_eq!(ask(Put("x", 2)), Some(1));
        assert_eq!(ask(CompareAndSwap("x", Some(1), 3)), Some(2));
        assert_eq!(ask(CompareAndSwap("x", Some(2), 3)), Some(2));
        assert_eq!(ask(CompareAndSwap("y", None, 4)), None);
        assert_eq!(ask(Delete("x")), Some(3));
        assert_eq!(store.iter().collect::<Vec<_>>(), [(&"y", &4)]);
        assert_eq!(store.get(&"x"), None);
        let mut restored = KeyValue::default();
        store.snapshot().iter().for_each(|command| _ = restored.apply(command));
        assert_eq!(restored, store);
    }
}
