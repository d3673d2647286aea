//! Changes of leader among three Multi-Paxos nodes, explored from prepared states.

use bisim::consensus::{Consensus as _, Request};
use bisim::paxos::multi_paxos::Timer;

use crate::cluster::{Bounds, ClusterAction, Nodes, StateOf};
use crate::consensus::THREE_NODES;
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

/// Returns whether a leader has decided a slot in a later ballot than the first, which is 3.
fn new_leader_has_decided(state: &StateOf<FaultyMultiPaxos>) -> bool {
    state.sites.iter().any(|site| {
        let node = site.node.as_ref().filter(|node| node.leads() && site.disk.hard.0 > 3);
        node.is_some_and(|node| node.command(node.decided() + 1).is_none())
    })
}
