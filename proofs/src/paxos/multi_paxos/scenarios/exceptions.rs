//! The steps that the model allows but the nodes omit, with the states in which they may do so.

use bisim::paxos::Ballot as Number;
use bisim::paxos::multi_paxos::{Ballot, LogIndex, Message, Node, Role, Server};
use bisim_models::paxos::multi_paxos::Action;

use crate::cluster::{ClusterState, Envelope, Move, Network, Nodes};
use crate::paxos::multi_paxos::MultiPaxosNodes;
use crate::refinement::Exception;

type State<N> = ClusterState<Node<u64>, N>;

pub(in crate::paxos::multi_paxos) fn exceptions<N: Network<Message<u64>> + Sync>()
-> Vec<Exception<Nodes<MultiPaxosNodes<N>>>> {
    vec![
        Exception {
            name: "a node begins its own ballots, in order",
            reason: "a node starts only its own next ballot, and only as a running follower or \
                     candidate",
            applies: |_, state, action| match *action {
                Action::Phase1a { bal } => !is_next_ballot(state, bal.into()),
                _ => false,
            },
        },
        Exception {
            name: "a leader proposes what it is asked, slot by slot",
            reason: "the ballot has no leader, the slot is not its next, or the value is a no-op",
            applies: |_, state, action| {
                let Action::Phase2a { bal, slot, val } = *action else { return false };
                let next = (Role::Leader, Ballot(bal.into()), LogIndex(slot.into()));
                let mut servers = (0..state.sites.len()).filter_map(|node| server(state, node));
                val == 0
                    || !servers.any(|of| (of.role(), of.promised(), of.log().last_index()) == next)
            },
        },
        Exception {
            name: "an acceptor votes slot by slot",
            reason: "the acceptor is down, the slot is not its next, or no message proposes it",
            applies: |_, state, action| {
                matches!(*action, Action::Phase2b { acc, bal, slot, .. }
                    if !is_next_vote(state, acc, Ballot(bal.into()), LogIndex(slot.into())))
            },
        },
    ]
}

fn server<N>(state: &State<N>, node: usize) -> Option<&Server<u64>> {
    state.sites[node].node.as_ref()?.server()
}

fn is_next_ballot<N>(state: &State<N>, ballot: u64) -> bool {
    let nodes = state.sites.len();
    (0..nodes).any(|node| {
        server(state, node).is_some_and(|server| {
            let next = Number::next_of(node as u64, nodes as u64, Some(Number(server.highest().0)));
            server.role() != Role::Leader && next == Some(Number(ballot))
        })
    })
}

/// Returns whether an acceptor's next vote in a ballot follows the slot `after`, and a message asks
/// for it. The first vote in a ballot follows the decided slots, and covers all that phase 1 found.
fn is_next_vote<N: Network<Message<u64>>>(
    state: &State<N>,
    acceptor: u8,
    ballot: Ballot,
    after: LogIndex,
) -> bool {
    let Some(server) = server(state, acceptor.into()) else { return false };
    let has_voted = server.log().last_term() == ballot;
    let mut moves = Vec::new();
    state.network.offer(&mut moves);
    let proposes = |of: &Move<Message<u64>>| {
        matches!(of, Move::Deliver(Envelope { to, message: Message::Accept(accept), .. })
            if (to.0, accept.ballot) == (acceptor.into(), ballot)
                && accept.after <= after
                && accept.after.forward(accept.entries.len())
                    >= Some(accept.opened.max(after.next())))
    };
    after == if has_voted { server.log().last_index() } else { server.decided() }
        && moves.iter().any(proposes)
}
