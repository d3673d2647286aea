//! Tests by the sections of "Paxos Made Simple", in a cluster whose network obeys the test.

mod flow;
mod section_2;
mod section_3;
mod transcript;

use alloc::sync::Arc;

use super::*;
use crate::consensus::{Consensus as _, Opaque};
use crate::protocol::{Effect, NodeId, Out as _, testing};

type Cores<C = &'static str> = testing::Cluster<Node<C>>;

fn cluster<C: Opaque>(nodes: u32) -> Cores<C> {
    let members = Arc::new(Members::first(nodes));
    let core = |id| (Node::new(NodeId(id), Arc::clone(&members)), Durable::default());
    Cores::start((0..nodes).map(core), writes_first)
}

/// A cluster in which node 0 leads, and has decided its no-op in slot 1.
fn led<C: Opaque>(nodes: u32) -> Cores<C> {
    let mut cluster = cluster(nodes);
    cluster.fire(0, Timer::Election);
    cluster.deliver();
    cluster
}

/// Section 2.5: an acceptor records its response in stable storage before it sends it.
fn writes_first<C: Opaque>(site: &testing::Site<Node<C>>, effects: &[Effect<Node<C>>]) {
    for effect in effects {
        match effect {
            Effect::Send { after, .. } => assert_eq!(*after, site.buffer.latest_write()),
            Effect::Write { behind, record, .. } => {
                assert!(!behind || site.node.leads() || record.compaction.is_some());
            }
            _ => {}
        }
    }
    assert_eq!(site.node.server().map(|server| &server.durable), Some(&site.disk));
}

impl<C: Opaque> Cores<C> {
    fn server(&self, id: u32) -> &Server<C> {
        self.sites[id as usize].node.server().expect("the node has recovered")
    }

    /// Gives a node a message, and returns those that it sends.
    fn answers(&mut self, id: u32, from: u32, message: Message<C>) -> Vec<Message<C>> {
        self.take();
        self.hear(id, from, message);
        self.take().into_iter().map(|letter| letter.message).collect()
    }

    fn compact(&mut self, id: u32, last: u64, state: Vec<C>) {
        let site = &mut self.sites[id as usize];
        site.node.compact(last, state, 0, &mut site.buffer);
    }
}

fn votes(ballot: u64, commands: &[&'static str]) -> Entries<&'static str> {
    commands.iter().map(|&command| Entry { term: Ballot(ballot), command }).collect()
}

/// The first proposals of a ballot, from slot 1 on.
fn opening(ballot: u64, commands: &[&'static str]) -> Accept<&'static str> {
    let (decided, after, snapshot) = Default::default();
    let (opened, entries) = (LogIndex(commands.len() as u64), votes(ballot, commands));
    Accept { ballot: Ballot(ballot), opened, decided, after, entries, snapshot }
}

fn promise(ballot: u64, entries: Entries<&'static str>) -> Message<&'static str> {
    let votes = Suffix { after: LogIndex(0), snapshot: None, entries };
    Message::Promise(Ballot(ballot), Box::new(votes))
}
