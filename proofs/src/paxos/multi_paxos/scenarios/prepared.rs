//! Changes of leader among three Multi-Paxos nodes, explored from prepared states.

use bisim::consensus::{Consensus as _, Request};
use bisim::paxos::multi_paxos::{Accept, Ballot, Entries, LogIndex, Message, Role, Timer};

use super::situations::opens_with_stale_snapshot;
use crate::cluster::{Bounds, ClusterAction, Envelope, Move, Nodes, StateOf};
use crate::paxos::multi_paxos::FaultyMultiPaxos;
use crate::sampling::Prepared;
use crate::shared::consensus::THREE_NODES;
use crate::shared::consensus::snapshots::{Compact, Compacting};

const SCOPE: Bounds = Bounds { nodes: 3, max: 4, calls: 0, timeouts: 4, crashes: 1, faulty: true };

/// Returns two searches of a three-node cluster, each of which starts from a scripted state and
/// explores a leader change.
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

/// Returns two searches in which a node receives a snapshot that ends before its last decision.
pub(crate) fn stale_snapshots() -> [Prepared<Compacting<FaultyMultiPaxos>>; 2] {
    let [a, b, c] = THREE_NODES;
    let timeout = |node| ClusterAction::Fire { node, timer: Timer::Election };
    let propose = |command| ClusterAction::Request { node: a, request: Request::Propose(command) };
    let deliver =
        |from, to, message| ClusterAction::Network(Move::Deliver(Envelope { from, to, message }));
    let campaigning = |title| {
        Prepared::new(title, SCOPE, has_stale_snapshot)
            .traced_as("prepared nodes with snapshots")
            .take(timeout(a))
    };
    let (ballot, opened, decided, entries) =
        (Ballot(3), LogIndex(1), LogIndex(2), Entries::default());
    let heartbeat = Accept { ballot, opened, decided, after: decided, entries, snapshot: None };
    [
        campaigning("3 nodes, an old leader's decisions overtake a new leader's snapshot")
            .settle(&THREE_NODES)
            .take(propose(1))
            .take(propose(2))
            .settle(&[a, b])
            .take_own(Compact { node: b, last: 2, kept: 0 })
            .take(timeout(b))
            .settle(&[a, b])
            .take(ClusterAction::Crash { node: a }),
        campaigning("3 nodes, an old leader's snapshot overtakes the snapshot in a promise")
            .settle(&[a, b])
            .take(propose(1))
            .settle(&[a, b])
            .take_own(Compact { node: a, last: 2, kept: 0 })
            .take_own(Compact { node: b, last: 1, kept: 0 })
            .lose_all()
            .take(ClusterAction::Fire { node: a, timer: Timer::Heartbeat })
            .settle(&[a, b])
            .take(deliver(a, c, Message::Accept(heartbeat)))
            .take(deliver(c, a, Message::Behind(ballot, LogIndex(0))))
            .take(ClusterAction::Crash { node: a })
            .exploring([timeout(c)]),
    ]
}

fn has_stale_snapshot(state: &StateOf<FaultyMultiPaxos>) -> bool {
    state.network.under_way().iter().any(|envelope| {
        let receiver = state.sites[envelope.to.0 as usize].node.as_ref();
        receiver.and_then(|node| node.server()).is_some_and(|server| match &envelope.message {
            Message::Accept(accept) => opens_with_stale_snapshot(server, accept),
            Message::Promise(_, votes) => {
                server.role() == Role::Candidate
                    && votes.snapshot.is_some()
                    && votes.after < server.decided()
            }
            _ => false,
        })
    })
}

/// Returns whether a leader of a later ballot than the first, 3, has decided its whole log.
fn new_leader_has_decided(state: &StateOf<FaultyMultiPaxos>) -> bool {
    state.sites.iter().any(|site| {
        let node = site.node.as_ref().filter(|node| node.leads() && site.disk.hard.0 > 3);
        node.is_some_and(|node| node.command(node.decided() + 1).is_none())
    })
}
