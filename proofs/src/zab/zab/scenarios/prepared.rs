//! Changes of leader among three Zab servers, explored from prepared states.

use bisim::consensus::{Consensus as _, Request};
use bisim::zab::{Epoch, Timer};

use crate::cluster::{Bounds, ClusterAction, Move, Nodes, StateOf};
use crate::sampling::Prepared;
use crate::shared::consensus::THREE_NODES;
use crate::zab::zab::ZabNodes;

const SCOPE: Bounds = Bounds { nodes: 3, max: 2, calls: 0, timeouts: 9, crashes: 1, faulty: true };

/// Returns two searches of a three-node cluster, each of which starts from a scripted state and
/// explores a leader change.
pub fn leader_changes() -> [Prepared<Nodes<ZabNodes>>; 2] {
    let [a, b, c] = THREE_NODES;
    let fire = |node, timer| ClusterAction::Fire { node, timer };
    let request =
        |node, command| ClusterAction::Request { node, request: Request::Propose(command) };
    let breaks = |peer| ClusterAction::Network(Move::Break(a, peer));
    let proposed = |title| {
        Prepared::new(title, SCOPE, new_leader_has_decided)
            .take(fire(a, Timer::Election))
            .settle(&THREE_NODES)
            .take(request(a, 1))
    };
    [
        proposed("3 nodes, the leader crashes during a proposal and both followers campaign")
            .exploring([
                ClusterAction::Crash { node: a },
                ClusterAction::Restart { node: a },
                fire(b, Timer::Election),
                fire(c, Timer::Election),
                request(b, 2),
            ]),
        proposed("3 nodes, the leader loses its links during a proposal and rejoins").exploring([
            breaks(b),
            breaks(c),
            fire(b, Timer::Election),
            fire(b, Timer::Invite),
            request(b, 2),
        ]),
    ]
}

/// Returns whether a leader has committed a transaction of the second epoch or a later one.
fn new_leader_has_decided(state: &StateOf<ZabNodes>) -> bool {
    let leaders = state.sites.iter().filter_map(|site| site.node.as_ref()).filter(|of| of.leads());
    let mut servers = leaders.filter_map(|node| node.server());
    servers.any(|server| server.history().term_at(server.committed()) > Some(Epoch(1)))
}
