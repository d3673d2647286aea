//! Tests by the phases and steps of the paper, in a cluster whose network obeys the test.

mod broadcast;
mod discovery;
mod synchronization;
mod transcript;

use alloc::sync::Arc;

use super::*;
use crate::consensus::{Consensus as _, Request};
use crate::protocol::{Event, NodeId, testing};

type Core = Node<&'static str>;
type Cores = testing::Cluster<Core>;

fn cluster(nodes: u32) -> Cores {
    let members = Arc::new(Members::first(nodes));
    let core = |id| (Node::new(NodeId(id), Arc::clone(&members)), Durable::default());
    Cores::start((0..nodes).map(core), |_, _| {})
}

/// A cluster in which server 0 is established in epoch 1.
fn led(nodes: u32) -> Cores {
    let mut cluster = cluster(nodes);
    cluster.fire(0, Timer::Election);
    cluster.deliver();
    cluster
}

fn zxid(epoch: u64, counter: u64) -> Zxid {
    Zxid { epoch: Epoch(epoch), counter: LogIndex(counter) }
}

impl Cores {
    fn server(&self, id: u32) -> &Server<&'static str> {
        self.sites[id as usize].node.server().expect("the server has recovered")
    }

    /// Restarts every server, which breaks all links.
    fn restart_all(&mut self) {
        self.take();
        (0..self.sites.len() as u32).for_each(|id| self.restart(id));
    }
}
