//! Our nodes, with all features and client sessions: replicas, and members of a service. The peers
//! take no snapshots, and neither do these.

use std::marker::PhantomData;
use std::sync::Arc;

use bisim::consensus::{Managed, Members, Request, Size, Timeout};
use bisim::protocol::{Data, NodeId, Protocol};
use bisim::replica::Replica;
use bisim::service::{self, Bytes, Change, Core, Entry, Machine, Member, Membership, Settings};
use bisim::state_machine::{Command, Logged, LoggedOf, Snapshot, StateMachine};

use super::{CarriedOut, NODES};

/// A node that the driver can run.
pub(crate) trait Server: Protocol {
    type Payload;

    fn create(id: NodeId) -> Self;
    fn timer(timeout: Timeout) -> Self::Timer;
    fn leads(&self) -> bool;
    fn payload(bytes: &[u8]) -> Self::Payload;
    /// The request for one command.
    fn one(command: Command<Self::Payload>) -> Self::Request;
    /// The request for a batch.
    fn all(commands: Vec<Command<Self::Payload>>) -> Self::Request;
    /// Returns the stored payloads, in order.
    fn payloads(durable: &Self::Durable) -> Vec<Vec<u8>>;
    fn applied(&self) -> CarriedOut;
}

/// The command of a replica. It is shared, because it is copied into logs and messages.
pub(crate) trait Payload: Size + Default {
    type Answer: Data;

    fn copy(bytes: &[u8]) -> Self;
    fn bytes(&self) -> &[u8];
    fn answer(sum: u64) -> Self::Answer;
}

impl Payload for Arc<[u8]> {
    type Answer = u64;

    fn copy(bytes: &[u8]) -> Self {
        bytes.into()
    }

    fn bytes(&self) -> &[u8] {
        self
    }

    fn answer(sum: u64) -> u64 {
        sum
    }
}

/// The commands and answers that a member has.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct AsBytes(Bytes);

impl Size for AsBytes {
    fn size(&self) -> usize {
        size_of::<Self>() + self.0.len()
    }
}

impl Payload for AsBytes {
    type Answer = Bytes;

    fn copy(bytes: &[u8]) -> Self {
        Self(Bytes::copy_from_slice(bytes))
    }

    fn bytes(&self) -> &[u8] {
        &self.0
    }

    fn answer(_: u64) -> Bytes {
        Bytes::new()
    }
}

/// The state machine of a replica whose commands are `P`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Sum<P>(CarriedOut, PhantomData<P>);

impl<P: Payload> StateMachine for Sum<P> {
    type Command = P;
    type Output = P::Answer;

    fn apply(&mut self, command: &P) -> P::Answer {
        self.0.add(command.bytes());
        P::answer(self.0.sum)
    }
}

impl<P: Payload> Snapshot for Sum<P> {
    fn snapshot(&self) -> Vec<P> {
        unreachable!("the benchmark takes no snapshots")
    }
}

impl<P: Payload, C: Managed<Command = LoggedOf<Sum<P>>>> Server for Replica<C, Sum<P>> {
    type Payload = P;

    fn create(id: NodeId) -> Self {
        let core = C::create(id, Members::first(NODES as u32), Settings::default().message_bytes);
        Self::new(core).with_snapshots(u64::MAX, 0)
    }

    fn timer(timeout: Timeout) -> C::Timer {
        C::timers().find(|(_, of)| *of == timeout).expect("the core has this timer").0
    }

    fn leads(&self) -> bool {
        self.core().leads()
    }

    fn payload(bytes: &[u8]) -> P {
        P::copy(bytes)
    }

    fn one(command: Command<P>) -> Self::Request {
        Request::Propose(command)
    }

    fn all(commands: Vec<Command<P>>) -> Self::Request {
        Request::ProposeAll(commands)
    }

    fn payloads(durable: &C::Durable) -> Vec<Vec<u8>> {
        let payloads = durable.log.entries().iter().filter_map(|entry| match &entry.command {
            Logged::Command(call) => Some(call.command.bytes().to_vec()),
            Logged::Internal(_) => None,
        });
        payloads.collect()
    }

    fn applied(&self) -> CarriedOut {
        self.machine().0
    }
}

impl Machine for CarriedOut {
    fn apply(&mut self, command: &Bytes) -> Bytes {
        self.add(command);
        AsBytes::answer(self.sum)
    }

    fn query(&self, _: &Bytes) -> Bytes {
        unreachable!("the benchmark does not read")
    }

    fn snapshot(&self) -> Vec<Bytes> {
        unreachable!("the benchmark takes no snapshots")
    }

    fn restore(_: &[Bytes]) -> Option<Self> {
        None
    }
}

impl<C: Core> Server for Member<C, CarriedOut> {
    type Payload = Bytes;

    fn create(id: NodeId) -> Self {
        let mut settings = Settings::default();
        settings.snapshot_bytes = usize::MAX;
        Self::founding(id, Membership::of((0..NODES as u32).map(NodeId)), settings)
    }

    fn timer(timeout: Timeout) -> service::Timer {
        service::Timer::Core(timeout)
    }

    fn leads(&self) -> bool {
        self.core().is_some_and(C::leads)
    }

    fn payload(bytes: &[u8]) -> Bytes {
        AsBytes::copy(bytes).0
    }

    fn one(command: Command<Bytes>) -> service::Request {
        service::Request::Call(command)
    }

    fn all(commands: Vec<Command<Bytes>>) -> service::Request {
        service::Request::CallAll(commands)
    }

    fn payloads(journal: &Self::Durable) -> Vec<Vec<u8>> {
        let mut durable = C::Durable::default();
        for record in journal.records() {
            if let Change::Core(_, record) = &record.change {
                C::apply(&mut durable, record);
            }
        }
        let payloads = durable.log.entries().iter().filter_map(|entry| match &entry.command {
            Entry::Call(call) => Some(call.command.to_vec()),
            _ => None,
        });
        payloads.collect()
    }

    fn applied(&self) -> CarriedOut {
        *self.machine()
    }
}
