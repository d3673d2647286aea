//! The conformance checks that the three counter CRDTs share.

use std::marker::PhantomData;

use bisim::counter::gossip::{Replica, Request, Step, Update};
use bisim::protocol::NodeId;
use bisim_models::counter::gossip::{Action, Gossip, Payload, State};
use proptest::strategy::Strategy;

use super::gossip_amounts::Amounts;
use super::gossip_payloads::each;
use super::simulation::{COUNTED, Counting, Counts};
use crate::cluster::{
    Bounds, Cluster, ClusterAction, Envelope, NodeMapping, Nodes, NodesOf, Note, NotedBag, Output,
    StateOf, replies_hold, small,
};
use crate::evidence::Target;
use crate::refinement::{Exception, Mismatch};
use crate::sequences::Sequences;
use crate::simulation::shipped;

pub use super::gossip_payloads::Modelled;

/// The refinement mapping from a cluster that replicates the counter `C` by gossip to its model.
#[derive(Clone)]
pub struct GossipNodes<C>(PhantomData<fn() -> C>);

/// The mapping uses each node's durable state, because a node only sends state that is on disk.
impl<C: Modelled> NodeMapping for GossipNodes<C> {
    type Node = Replica<C>;
    type Model = Gossip<C::Payload>;
    type Network = NotedBag<C, C>;
    type Scope = Bounds;

    const CLAIM: &'static str = "the implementation refines its model";
    const EXPLORED: &'static [Bounds] = &[COUNTED];
    const SAMPLED: &'static str = "2 to 4 nodes";
    const DONE: &'static str = "a user was answered";

    fn cluster(scope: &Bounds) -> NodesOf<Self> {
        let (nodes, max) = (scope.nodes as usize, scope.max);
        let requests = each(nodes, |id| {
            let transfers = each(nodes, |to| Update::Transfer { to, amount: 1 });
            let updates = [Update::Increment(1), Update::Decrement(1)].into_iter();
            updates.chain(transfers).map(move |update| (id, Request::Update(update)))
        });
        let peers = |id| each(nodes, |id| id).into_iter().filter(move |peer| *peer != id);
        let replicas = each(nodes, |id| Replica::new(id, peers(id)));
        let cluster = Cluster::new(replicas, Default::default())
            .with_requests(requests.into_iter().flatten().collect())
            .bounded_by(move |node: &Replica<C>| {
                let copy = node.counter().payload(nodes);
                let mut numbers = (0..).take(nodes).flat_map(|node| copy.own(node));
                numbers.all(|number| u32::from(number) <= max)
            });
        let fires = |action: &ClusterAction<_>| matches!(action, ClusterAction::Fire { .. });
        scope.bound(cluster, fires, |_| true, |node, copy| !node.counter().clone().merge(copy))
    }

    fn model(scope: &Bounds) -> Gossip<C::Payload> {
        let (nodes, max) = (small(scope.nodes), small(scope.max));
        Gossip { nodes, max, delayed: true, payload: PhantomData }
    }

    fn map(_: &Nodes<Self>, state: &StateOf<Self>) -> State<C::Payload> {
        let payload = |copy: &C| copy.payload(state.sites.len());
        let mut all = C::default();
        state.sites.iter().for_each(|site| _ = all.merge(&site.disk));
        State {
            counter: state.sites.iter().map(|site| payload(&site.disk)).collect(),
            msgs: state.network.sent().iter().map(payload).collect::<Vec<_>>().into(),
            sum: i32::try_from(all.value()).expect("a scope bounds the numbers"),
        }
    }

    fn actions(
        _: &Nodes<Self>,
        before: &StateOf<Self>,
        node: NodeId,
        step: &Step<C>,
    ) -> Vec<Action<C::Payload>> {
        let node = small(node.0);
        vec![match step {
            Step::Update(Update::Increment(_)) => Action::Increment { node },
            Step::Update(Update::Decrement(_)) => Action::Decrement { node },
            Step::Update(Update::Transfer { to, .. }) => {
                Action::Transfer { from: node, to: small(to.0) }
            }
            Step::Send => Action::Send { from: node },
            Step::Receive(copy) => {
                Action::Receive { to: node, message: copy.payload(before.sites.len()) }
            }
        }]
    }

    fn observe(
        _: &Nodes<Self>,
        _: &StateOf<Self>,
        output: &Output<Self::Node>,
        after: &StateOf<Self>,
    ) -> Result<(), Mismatch> {
        let copy = &after.sites[output.node.0 as usize].disk;
        replies_hold(output, |reply| reply.iter().all(|value| *value == copy.value()))
    }

    fn exceptions(_: &Bounds) -> Vec<Exception<Nodes<Self>>> {
        vec![Exception {
            name: "lost",
            reason: "the network does not redeliver a message that was sent to a crashed node",
            applies: |_, state: &StateOf<Self>, action| {
                let Action::Receive { to, message } = action else { return false };
                !state.network.under_way().iter().any(|envelope| {
                    envelope.to == NodeId((*to).into())
                        && envelope.message.payload(state.sites.len()) == *message
                })
            },
        }]
    }

    fn scopes() -> impl Strategy<Value = Bounds> {
        Bounds::sampled(2..=4, 60..=60)
    }
}

impl<C: Modelled> Counts for GossipNodes<C> {
    /// Returns whether `after` includes all of `before`, and an escrow counter is not negative.
    fn follows(before: &C, after: &C) -> bool {
        !after.clone().merge(before) && (!C::Payload::TRANSFERS || after.value() >= 0)
    }

    fn agree(nodes: &[&Replica<C>]) -> bool {
        nodes.iter().all(|node| node.counter() == nodes[0].counter())
    }
}

impl<C: Modelled> Note<C> for C {
    fn of(envelope: &Envelope<C>) -> impl IntoIterator<Item = C> {
        Some(envelope.message.clone())
    }
}

/// The path of the counter CRDTs' documentation, from the repository's root.
pub const PAGE: &str = "impls/src/counter/gossip/README.md";
/// The path of the source file with their refinement mapping, from the repository's root.
pub const MAPPING: &str = "proofs/src/counter/gossip.rs";

/// Returns the target of the counter `C`, with its checks but without seeded bugs.
pub fn target<C: Modelled>() -> Target {
    let mut target = Target {
        papers: &[
            "Shapiro et al., A comprehensive study of convergent replicated data types, 2011",
        ],
        simulation: Some(shipped::<Counting<GossipNodes<C>>>),
        ..Nodes::<GossipNodes<C>>::target("counter")
    };
    target.systems.push(Sequences::<Amounts<C>>::boxed());
    target
}
