//! Tests of the service on each consensus core. Writes are durable at once; time passes in ticks.

/// Runs generic tests on the three cores.
macro_rules! for_each_core {
    ($($test:ident),* $(,)?) => {$(
        mod $test {
            #[test]
            fn raft() {
                super::$test::<crate::service::Raft>();
            }

            #[test]
            fn zab() {
                super::$test::<crate::service::Zab>();
            }

            #[test]
            fn multi_paxos() {
                super::$test::<crate::service::MultiPaxos>();
            }
        }
    )*};
}

mod clients;
mod members;
mod slow;
mod storage;

use alloc::collections::BTreeMap;
use alloc::vec;
use alloc::vec::Vec;

use super::{
    Bytes, Core, ELECTION_TICKS, Journal, Machine, Member, Membership, Message, Refusal, Reply,
    Request, RequestId, Role, Settings, Timer,
};
use crate::protocol::testing::{Cluster, Letter};
use crate::protocol::{Effect, Event, NodeId};
use crate::replica;
use crate::session::{ClientId, SequenceNumber};
use crate::state_machine::Command;

/// Appends each command to a text, and answers with the command.
#[derive(Clone, Debug, Default, PartialEq)]
struct Text(Vec<u8>);

impl Machine for Text {
    fn apply(&mut self, command: &Bytes) -> Bytes {
        self.0.extend(command);
        command.clone()
    }

    fn query(&self, _: &Bytes) -> Bytes {
        self.0.clone().into()
    }

    fn snapshot(&self) -> Vec<Bytes> {
        vec![self.0.clone().into()]
    }

    fn restore(parts: &[Bytes]) -> Option<Self> {
        Some(Self(parts.concat()))
    }
}

const ID: RequestId = RequestId(7);
const MESSAGE_BYTES: usize = 200;

fn voters(ids: &[u32]) -> Membership {
    Membership::of(ids.iter().copied().map(NodeId))
}

fn command(client: u64, sequence: u64, text: impl Into<Bytes>) -> Command<Bytes> {
    Command { client: ClientId(client), sequence: SequenceNumber(sequence), command: text.into() }
}

fn refused(why: Refusal) -> Vec<Reply> {
    vec![Reply::Refused(ID, why)]
}

/// The founders 0, 1 and 2, of which 0 leads, and the spare nodes 3, 4 and 5.
struct Service<C: Core> {
    cluster: Cluster<Member<C, Text>>,
    /// The paused nodes, which get no ticks and no messages.
    paused: Vec<u32>,
    /// The ticks since each timer was armed.
    ages: BTreeMap<(u32, Timer), u32>,
    sequence: u64,
}

impl<C: Core> Service<C> {
    fn new() -> Self {
        let settings = Settings {
            message_bytes: MESSAGE_BYTES,
            undecided_bytes: 800,
            snapshot_bytes: 2_000,
            answer_bytes: 1_000,
            ..Settings::default()
        };
        let member = |id| match id {
            0..3 => Member::founding(NodeId(id), voters(&[0, 1, 2]), settings),
            _ => Member::joining(NodeId(id), settings),
        };
        let sites = (0..6).map(|id| (member(id), Journal::default()));
        let cluster = Cluster::<Member<C, Text>>::start(sites, |_, effects| {
            for effect in effects {
                if let Effect::Send { message, .. } = effect {
                    assert!(message.size::<C>() <= 2 * MESSAGE_BYTES, "{message:?}");
                }
            }
        });
        let mut service = Self { cluster, paused: Vec::new(), ages: BTreeMap::new(), sequence: 0 };
        service.deliver();
        assert_eq!(service.leader(), 0, "the first leader waits for no timeout");
        service.wait(3);
        service
    }

    fn member(&self, id: u32) -> &Member<C, Text> {
        &self.cluster.sites[id as usize].node
    }

    fn running(&self) -> Vec<u32> {
        (0..6).filter(|id| !self.paused.contains(id)).collect()
    }

    fn leader(&self) -> u32 {
        let leads = |id: &u32| self.member(*id).role() == Role::Leader;
        self.running().into_iter().find(leads).expect("a leader")
    }

    fn deliver(&mut self) {
        self.deliver_if(&mut |_| true);
    }

    fn deliver_if(&mut self, arrives: &mut impl FnMut(&Letter<Message<C::Message>>) -> bool) {
        self.cluster.deliver_if(|letter| !self.paused.contains(&letter.to) && arrives(letter));
    }

    fn wait(&mut self, ticks: u32) {
        self.wait_with(ticks, |_| true);
    }

    /// Runs `ticks` ticks, and delivers only the messages that `arrives` accepts. A node with a
    /// greater id has a longer election timeout.
    fn wait_with(
        &mut self,
        ticks: u32,
        mut arrives: impl FnMut(&Letter<Message<C::Message>>) -> bool,
    ) {
        for id in self.running().repeat(ticks as usize) {
            for timer in self.cluster.sites[id as usize].armed.clone() {
                let site = &mut self.cluster.sites[id as usize];
                self.ages.extend(site.arms.drain(..).map(|timer| ((id, timer), 0)));
                let age = self.ages.entry((id, timer)).or_default();
                *age += 1;
                let (least, most) = timer.ticks().into_inner();
                if *age >= most.min(least + 2 * id) && site.armed.contains(&timer) {
                    self.cluster.fire(id, timer);
                    self.deliver_if(&mut arrives);
                }
            }
        }
    }

    /// Pauses node `id`, and waits long enough for the others to elect a leader if they need one.
    /// The node stays paused.
    fn pause(&mut self, id: u32) {
        self.paused.push(id);
        self.wait(4 * ELECTION_TICKS);
    }

    fn restart(&mut self, id: u32) {
        self.paused.retain(|paused| *paused != id);
        self.cluster.letters.retain(|letter| letter.from != id && letter.to != id);
        for other in (0..6).filter(|other| *other != id) {
            self.cluster.give(other, Event::Disconnected(NodeId(id)));
        }
        self.cluster.restart(id);
    }

    /// Sends `request` to node `id`, and runs `ticks` ticks. Removes and returns all replies so
    /// far, including those to earlier requests.
    fn ask(&mut self, id: u32, request: Request, ticks: u32) -> Vec<Reply> {
        self.cluster.give(id, Event::Request(request));
        self.deliver();
        self.wait(ticks);
        core::mem::take(&mut self.cluster.told)
    }

    /// Submits a command to the leader, and asserts that it is applied without a tick.
    fn write(&mut self, text: impl Into<Bytes>) {
        self.sequence += 1;
        let replies = self.ask(self.leader(), Request::Call(command(1, self.sequence, text)), 0);
        assert!(matches!(replies[..], [Reply::Call(replica::Reply::Applied(_))]), "{replies:?}");
    }

    /// Writes `commands` commands of 50 bytes each.
    fn fill(&mut self, commands: u8) {
        (0..commands).for_each(|number| self.write(vec![number; 50]));
    }

    fn read(&mut self, id: u32, ticks: u32) -> Vec<Reply> {
        self.ask(id, Request::Read(ID, Bytes::new()), ticks)
    }

    fn reconfigure(&mut self, from: u64, members: Membership, ticks: u32) -> Vec<Reply> {
        self.ask(self.leader(), Request::Reconfigure { id: ID, from, members }, ticks)
    }

    fn assert_equal(&self, one: u32, other: u32) {
        assert_eq!(self.member(one).machine(), self.member(other).machine());
        assert_eq!(self.member(one).sessions(), self.member(other).sessions());
    }
}
