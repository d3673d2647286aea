//! Changes of leader among three Multi-Paxos nodes, explored from prepared states.

use bisim::consensus::{Consensus as _, Request};
use bisim::paxos::multi_paxos::{Message, Timer};

use super::situations::opens_with_stale_snapshot;
use crate::cluster::{Bounds, ClusterAction, Nodes, StateOf};
use crate::consensus::THREE_NODES;
use crate::consensus::snapshots::{Compact, Compacting};
use crate::paxos::multi_paxos::FaultyMultiPaxos;
use crate::sampling::Prepared;

const SCOPE: Bounds = Bounds { nodes: 3, max: 4, calls: 0, timeouts: 4, crashes: 1, faulty: true };

/// Returns the searches through a change of leader.
pub fn leader_changes() -> [Prepared<Nodes<FaultyMultiPaxos>>; 2] {
    let [a, b, _] = THREE_NODES;
    let timeout = |node| ClusterAction::Fire { node, timer: Timer::Election };
    let proposed = |title| {
        Prepared::new(title, SCOPE, new_leader_has_decided)
            .take(timeout(a))
            .settle(&THREE_NODES)
            .take(ClusterAction::Request { node: a, request: Request::Propose(1) })
    };
    [
        proposed("3 nodes, a follower campaigns while a proposal is in flight")
            .settle(&[a])
            .exploring([timeout(b)]),
        proposed("3 nodes, a leader loses an unsynced proposal and leads again")
            .take(ClusterAction::Crash { node: a })
            .take(ClusterAction::Restart { node: a })
            .exploring([timeout(a)]),
    ]
}

/// Returns the search in which a follower catches up from two leaders at once.
pub(in crate::paxos::multi_paxos) fn stale_snapshot() -> Prepared<Compacting<FaultyMultiPaxos>> {
    let [a, b, _] = THREE_NODES;
    let timeout = |node| ClusterAction::Fire { node, timer: Timer::Election };
    let propose = |command| ClusterAction::Request { node: a, request: Request::Propose(command) };
    let title = "3 nodes, an old leader's decisions overtake a new leader's snapshot";
    Prepared::new(title, SCOPE, has_stale_snapshot)
        .traced_as("prepared nodes with snapshots")
        .take(timeout(a))
        .settle(&THREE_NODES)
        .take(propose(1))
        .take(propose(2))
        .settle(&[a, b])
        .take_own(Compact { node: b, last: 2, kept: 0 })
        .take(timeout(b))
        .settle(&[a, b])
        .take(ClusterAction::Crash { node: a })
}

fn has_stale_snapshot(state: &StateOf<FaultyMultiPaxos>) -> bool {
    state.network.under_way().iter().any(|envelope| {
        let receiver = state.sites[envelope.to.0 as usize].node.as_ref();
        matches!((receiver.and_then(|node| node.server()), &envelope.message),
            (Some(server), Message::Accept(accept)) if opens_with_stale_snapshot(server, accept))
    })
}

/// Returns whether a leader has decided a slot in a later ballot than the first, which is 3.
fn new_leader_has_decided(state: &StateOf<FaultyMultiPaxos>) -> bool {
    state.sites.iter().any(|site| {
        let node = site.node.as_ref().filter(|node| node.leads() && site.disk.hard.0 > 3);
        node.is_some_and(|node| node.command(node.decided() + 1).is_none())
    })
}
