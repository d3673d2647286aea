//! The refinement mapping from a cluster of Zab nodes to the model `zab` with `links`.
//!
//! Each `Step` that a node records is the model's action of the same name. A crash is `Restart`,
//! and a link that breaks is `Timeout`. The check compares all servers and all channels:
//!
//! - Writes are durable at once. A server is its node's memory, or its disk while the node is down.
//! - A message about several transactions maps to one message for each. `Invite` maps to none.
//! - The model keeps the acknowledgments of each transaction. The mapping derives them from the
//!   last transaction that each follower has acknowledged to the leader.

mod output;
pub(super) mod servers;
mod snapshots;

use servers::{channel, running, server, value};

use std::sync::Arc;

use bisim::consensus::Request;
use bisim::protocol::NodeId;
use bisim::zab::{Log, LogIndex, Members, Message, Node, Phase, Role, Server, Step};
use bisim_models::zab::{self as model, Action, Constants, State, Zab};
use proptest::prop_oneof;
use proptest::strategy::Strategy;

use super::scenarios::{EXPLORED, situations};
use crate::cluster::{
    Bounds, Cluster, ClusterAction, Links, Move, NodeMapping, Nodes, NodesOf, OnLink, Output, Site,
    Situation, StateOf, small,
};
use crate::refinement::{Exception, Mismatch};
use crate::shared::consensus;
use crate::shared::consensus::snapshots::{SnapshotMapping, included};

/// The refinement mapping from a cluster of Zab nodes to the model `zab`.
pub struct ZabNodes;

impl NodeMapping for ZabNodes {
    type Node = Node<u64>;
    type Model = Zab;
    type Network = Links<Message<u64>>;
    type Scope = Bounds;

    const CLAIM: &'static str = "the implementation refines zab";
    const EXPLORED: &'static [Bounds] = EXPLORED;
    const SAMPLED: &'static str = "2 to 5 nodes";
    const DONE: &'static str = "a follower has delivered a transaction";
    const LONGEST: usize = 3_000;

    fn cluster(scope: &Bounds) -> NodesOf<Self> {
        let members = Arc::new(Members::first(scope.nodes));
        let nodes = (0..scope.nodes).map(|id| Node::new(NodeId(id), Arc::clone(&members)));
        let commands = 1..=u64::from(scope.max);
        let requests = (0..scope.nodes).flat_map(|id| {
            commands.clone().map(move |command| (NodeId(id), Request::Propose(command)))
        });
        let cluster = Cluster::new(nodes.collect(), Links::default())
            .with_requests(requests.collect())
            .bounded_by(|node| node.server().is_none_or(fits_model))
            .writing_at_once();
        let counted = |action: &ClusterAction<_>| {
            matches!(action, ClusterAction::Fire { .. } | ClusterAction::Network(Move::Break(..)))
        };
        let longest = LogIndex(scope.max.into());
        scope.bound(
            cluster,
            counted,
            move |site| site.disk.log.last_index() <= longest,
            |_, _| false,
        )
    }

    fn model(scope: &Bounds) -> Zab {
        let constants = Constants {
            servers: small(scope.nodes),
            max_timeouts: 0,
            max_transactions: small(scope.max).into(),
            max_epoch: model::Epoch::MAX,
            max_restarts: 0,
            links: true,
        };
        Zab { constants }
    }

    fn map(_: &Nodes<Self>, state: &StateOf<Self>) -> State {
        let ids = || (0..).take(state.sites.len()).map(NodeId);
        let mut image = State::initial(state.sites.len());
        image.servers = ids().map(|id| server(state, id)).collect();
        let channels = ids().map(|from| ids().map(|to| channel(state, from, to)).collect());
        image.msgs = channels.collect();
        image
    }

    fn actions(_: &Nodes<Self>, _: &StateOf<Self>, node: NodeId, step: &Step<u64>) -> Vec<Action> {
        vec![action(node, step)]
    }

    fn crash(_: &Site<Self::Node>, node: NodeId) -> Option<Action> {
        Some(Action::Restart { i: small(node.0) })
    }

    fn link_breaks(one: NodeId, other: NodeId) -> Vec<Action> {
        vec![Action::Timeout { i: small(one.0), j: small(other.0) }]
    }

    /// Checks that no node rejects a message as impossible. `map` already covers the deliveries.
    fn observe(
        _: &Nodes<Self>,
        _: &StateOf<Self>,
        output: &Output<Self::Node>,
        _: &StateOf<Self>,
    ) -> Result<(), Mismatch> {
        output.ignored.iter().try_for_each(consensus::trusts_peer::<Self::Node>)
    }

    fn exceptions(_: &Bounds) -> Vec<Exception<Nodes<Self>>> {
        vec![
            Exception {
                name: "no crash is left",
                reason: "the search bounds the number of crashes",
                applies: |_, state, action| {
                    matches!(action, Action::Restart { .. }) && state.crashes_left == 0
                },
            },
            Exception {
                name: "invited",
                reason: "a server follows only a server that invites it and whose history is not \
                         older; in the model it may follow any server",
                applies: |_, state, action| {
                    matches!(*action, Action::ConnectAndFollowerSendCEPOCH { i, j }
                        if !is_invited(state, NodeId(j.into()), NodeId(i.into())))
                },
            },
            Exception {
                name: "no reason to give up",
                reason: "a leader steps down only if it finds no quorum in time, or finds a better \
                         leader; in the model it may step down at any time",
                applies: |_, state, action| {
                    matches!(*action, Action::GiveUp { i }
                        if running(state, NodeId(i.into()))
                            .is_some_and(|server| server.phase() != Phase::Discovery))
                },
            },
            Exception {
                name: "an invitation comes first",
                reason: "a server handles messages in order, and an earlier invitation makes it a \
                         follower",
                applies: |_, state, action| match *action {
                    Action::Refuse { i, j } | Action::LeaderProcessCEPOCH { i, j } => matches!(
                        state.network.queue(NodeId(j.into()), NodeId(i.into())),
                        [OnLink::Message(Message::Invite(..)), ..]
                    ),
                    _ => false,
                },
            },
        ]
    }

    fn situations() -> Vec<Situation<Self::Node>> {
        situations::sampled()
    }

    fn scopes() -> impl Strategy<Value = Bounds> {
        // Sample three servers more often: two servers can never have two leaders at once.
        prop_oneof![Bounds::sampled(2..=5, 60..=60), Bounds::sampled(3..=3, 8..=8)]
    }

    fn done(state: &StateOf<Self>) -> bool {
        let mut servers = state.sites.iter().filter_map(|site| site.node.as_ref()?.server());
        servers.any(|server| {
            matches!(server.role(), Role::Following(_)) && server.committed() > LogIndex(0)
        })
    }
}

impl SnapshotMapping for ZabNodes {
    const INSTALLS_FIRST: bool = false;

    fn snapshot(log: &Log<u64>) -> LogIndex {
        included(log)
    }

    fn reports(_: &StateOf<Self>) {}

    fn snapshot_situations() -> Vec<Situation<Self::Node>> {
        situations::compacting()
    }
}

/// Returns the model's action for a step that `node` recorded.
pub(super) fn action(node: NodeId, step: &Step<u64>) -> Action {
    let i = small(node.0);
    let j = |peer: &NodeId| small(peer.0);
    match step {
        Step::UpdateLeader => Action::UpdateLeader { i },
        Step::ConnectAndFollowerSendCEPOCH(leader) => {
            Action::ConnectAndFollowerSendCEPOCH { i: j(leader), j: i }
        }
        Step::LeaderProcessCEPOCH(from) => Action::LeaderProcessCEPOCH { i, j: j(from) },
        Step::FollowerProcessNEWEPOCH(from) => Action::FollowerProcessNEWEPOCH { i, j: j(from) },
        Step::LeaderProcessACKEPOCH(from) => Action::LeaderProcessACKEPOCH { i, j: j(from) },
        Step::FollowerProcessNEWLEADER(from) => Action::FollowerProcessNEWLEADER { i, j: j(from) },
        Step::LeaderProcessACKLD(from) => Action::LeaderProcessACKLD { i, j: j(from) },
        Step::FollowerProcessCOMMITLD(from) => Action::FollowerProcessCOMMITLD { i, j: j(from) },
        Step::LeaderProcessRequest(command) => {
            Action::LeaderProcessRequest { i, v: value(*command) }
        }
        Step::LeaderBroadcastPROPOSE => Action::LeaderBroadcastPROPOSE { i },
        Step::FollowerProcessPROPOSE(from) => Action::FollowerProcessPROPOSE { i, j: j(from) },
        Step::LeaderProcessACK(from) => Action::LeaderProcessACK { i, j: j(from) },
        Step::FollowerProcessCOMMIT(from) => Action::FollowerProcessCOMMIT { i, j: j(from) },
        Step::Disconnected(peer) => Action::Disconnected { i, j: j(peer) },
        Step::GiveUp => Action::GiveUp { i },
        Step::Refuse(from) => Action::Refuse { i, j: j(from) },
    }
}

/// Returns whether the server's epoch and history length each fit in a byte, as the mapping needs.
fn fits_model(server: &Server<u64>) -> bool {
    server.epochs().accepted.0.max(server.history().last_index().0) <= u8::MAX.into()
}

/// Returns whether a server's next message from a leader is an invitation that it must follow.
fn is_invited(state: &StateOf<ZabNodes>, id: NodeId, leader: NodeId) -> bool {
    let [OnLink::Message(Message::Invite(epoch, last)), ..] = state.network.queue(leader, id)
    else {
        return false;
    };
    running(state, id).is_some_and(|of| (*epoch, *last) >= (of.epochs().current, of.last_zxid()))
}
