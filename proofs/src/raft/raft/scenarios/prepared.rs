//! Changes of leader among three Raft servers, explored from prepared states.

use bisim::consensus::Request;
use bisim::raft::{Role, Term, Timer};
use bisim::session::{ClientId, SequenceNumber};
use bisim::state_machine::Command;

use super::{LONG, RaftScope, RaftState, servers};
use crate::cluster::ClusterAction;
use crate::raft::raft::Implementation;
use crate::sampling::Prepared;
use crate::shared::consensus::THREE_NODES;

const SCOPE: RaftScope = RaftScope { clients: 2, commands: 1, ..LONG };

/// Returns three searches of a three-node cluster, each of which starts from a scripted state and
/// explores a leader change.
pub fn leader_changes() -> [Prepared<Implementation>; 3] {
    let [a, b, c] = THREE_NODES;
    let timeout = |node| ClusterAction::Fire { node, timer: Timer::Election };
    let request = |node, client| {
        let command = Command { client: ClientId(client), sequence: SequenceNumber(1), command: 1 };
        ClusterAction::Request { node, request: Request::Propose(command) }
    };
    let title = "3 nodes, a follower campaigns while an entry is in flight";
    let in_flight = Prepared::new(title, RaftScope { no_op: true, ..SCOPE }, new_leader_commits)
        .take(timeout(a))
        .settle(&THREE_NODES)
        .take(request(a, 0))
        .exploring([timeout(b)]);
    let title = "3 nodes, Figure 8: two leaders replicate conflicting entries of earlier terms";
    let figure_8 = Prepared::new(title, SCOPE, first_entry_is_overwritten)
        // Figure 8 (a), (b): the leaders of terms 1 and 2 each fail to replicate an entry.
        .take(timeout(a))
        .settle(&THREE_NODES)
        .take(request(a, 0))
        .lose_all()
        .take(timeout(c))
        .settle(&THREE_NODES)
        .take(request(c, 1))
        .lose_all()
        // Figure 8 (c): the first leader campaigns again.
        .take(timeout(a))
        .settle(&[a, c])
        .exploring([timeout(c)]);
    let title = "3 nodes, a new leader pipelines to a follower that keeps a stale entry";
    let pipelining = RaftScope { window: 2, eager_commit: true, snapshots: 1, ..SCOPE };
    let stale_entry = Prepared::new(title, pipelining, new_leader_commits)
        .take(timeout(a))
        .settle(&THREE_NODES)
        .take(request(a, 0))
        .lose_all()
        .take(timeout(b))
        .settle(&THREE_NODES)
        .exploring([request(b, 1)]);
    [in_flight, figure_8, stale_entry]
}

fn new_leader_commits(state: &RaftState) -> bool {
    servers(state).any(|(_, server)| {
        server.role() == Role::Leader && server.log().term_at(server.commit_index()) > Some(Term(1))
    })
}

/// Figure 8 (d): a majority stores the entry of term 1, and a server is replacing it.
fn first_entry_is_overwritten(state: &RaftState) -> bool {
    let stores = |node: usize| state.sites[node].disk.log.last_term() == Term(1);
    (0..state.sites.len()).filter(|node| stores(*node)).count() > 1
        && servers(state).any(|(id, of)| stores(id.0 as usize) && of.log().last_term() == Term(2))
}
