//! Three nodes count together, also while one of them is cut off. Each line is what they know.
//! `cargo run --example distributed_counter`

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use bisim::counter::gossip::{Counter, GCounter, Gossip, Replica, Request, Update};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};

type Node = Replica<GCounter>;

/// Creates a node with its own order of peers. With a common order, all nodes would send to the
/// same peer at once, and an update would take a round for each node to spread.
fn start(id: NodeId, ids: &[NodeId]) -> Node {
    let mut peers: Vec<_> = ids.iter().copied().filter(|peer| *peer != id).collect();
    peers.sort_by_key(|peer| BuildHasherDefault::<DefaultHasher>::new().hash_one((id, peer)));
    Node::new(id, peers)
}

/// Gives a node an event, and returns the messages that it sends.
fn give(node: &mut Node, event: Event<Node>) -> Vec<Effect<Node>> {
    let mut effects = Effects::<Node>::new();
    node.handle(event, &mut effects);
    // No node crashes, so that none needs its disk; and nobody waits for the replies.
    effects.drain().filter(|effect| matches!(effect, Effect::Send { .. })).collect()
}

fn main() {
    let ids = [0, 1, 2].map(NodeId);
    let mut nodes = ids.map(|id| start(id, &ids));
    for second in 0..8 {
        for from in ids {
            if second < 6 {
                let request = Request::Update(Update::Increment(100));
                give(&mut nodes[from.0 as usize], Event::Request(request));
            }
            for effect in give(&mut nodes[from.0 as usize], Event::Fired(Gossip)) {
                let Effect::Send { to, message, .. } = effect else { continue };
                // In the first three seconds nothing reaches node 2 or leaves it.
                if second >= 3 || (from.0 < 2 && to.0 < 2) {
                    give(&mut nodes[to.0 as usize], Event::Message { from, message });
                }
            }
        }
        println!("second {second}: {:?}", nodes.each_ref().map(|node| node.counter().value()));
    }
    assert!(nodes.iter().all(|node| node.counter().value() == 3 * 6 * 100));
}

#[test]
fn it_runs() {
    main();
}

#[test]
fn a_hundred_nodes_converge_in_few_rounds() {
    let ids: Vec<_> = (0..100).map(NodeId).collect();
    let mut nodes: Vec<_> = ids.iter().map(|id| start(*id, &ids)).collect();
    for node in &mut nodes {
        give(node, Event::Request(Request::Update(Update::Increment(1))));
    }
    let rounds = (1..100).find(|_| {
        let sent: Vec<_> = nodes.iter_mut().flat_map(|it| give(it, Event::Fired(Gossip))).collect();
        for (&from, effect) in ids.iter().zip(sent) {
            let Effect::Send { to, message, .. } = effect else { continue };
            give(&mut nodes[to.0 as usize], Event::Message { from, message });
        }
        nodes.iter().all(|node| node.counter().value() == 100)
    });
    assert!(matches!(rounds, Some(..=25)), "{rounds:?} rounds");
}
