//! Two nodes propose different colours, and all three learn the same one. Each line is a message.
//! `cargo run --example paxos`

use std::collections::VecDeque;
use std::sync::Arc;

use bisim::paxos::{Chosen, Durable, Members, Node, Propose};
use bisim::protocol::{Effect, Effects, Event, NodeId, Protocol};

fn main() {
    let members = Arc::new(Members::all_roles(3));
    let node = |id| (Node::new(NodeId(id), Arc::clone(&members)), Effects::<Node<&str>>::new());
    let mut nodes = [0, 1, 2].map(node);
    let start = |id| (NodeId(id), Event::Recover(Durable::default()));
    let mut events = VecDeque::from([0, 1, 2].map(start));
    events.push_back((NodeId(0), Event::Request(Propose("blue"))));
    events.push_back((NodeId(1), Event::Request(Propose("red"))));

    let mut answers = Vec::new();
    while let Some((id, event)) = events.pop_front() {
        let (node, effects) = &mut nodes[id.0 as usize];
        node.handle(event, effects);
        for effect in effects.drain() {
            match effect {
                Effect::Send { to, message, .. } => {
                    println!("{id} to {to}: {message:?}");
                    events.push_back((to, Event::Message { from: id, message }));
                }
                Effect::Reply { reply: Chosen(colour), .. } => {
                    println!("{id} has learned: {colour}");
                    answers.push(colour);
                }
                // No node crashes and no message is lost: none needs its disk or its timer.
                _ => {}
            }
        }
    }
    assert_eq!(answers, ["red"; 3]);
}

#[test]
fn it_runs() {
    main();
}
