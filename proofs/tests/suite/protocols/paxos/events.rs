//! A node of Paxos takes any event.

use std::sync::Arc;

use bisim::paxos::{Ballot, Durable, Members, Message, Node, Propose, Record, Timer, Vote};
use bisim::protocol::{Event, NodeId};
use bisim_proofs::paxos::paxos::Proposal;
use proptest::prelude::*;

use super::super::any;

/// Any message from anybody, any timer, any request, any disk, in any order.
fn any_event() -> impl Strategy<Value = Event<Node<Proposal>>> {
    let small = prop_oneof![0..4_u64, Just(u64::MAX - 1), Just(u64::MAX)].prop_map(Ballot);
    let vote = (small.clone(), 0..3_u8).prop_map(|(ballot, value)| Vote { ballot, value });
    let vote = proptest::option::of(vote);
    let message = prop_oneof![
        small.clone().prop_map(|ballot| Message::Prepare { ballot }),
        (small.clone(), vote.clone())
            .prop_map(|(ballot, accepted)| Message::Promise { ballot, accepted }),
        (small.clone(), 0..3_u8).prop_map(|(ballot, value)| Message::Accept { ballot, value }),
        (small.clone(), 0..3_u8).prop_map(|(ballot, value)| Message::Accepted { ballot, value }),
        small.clone().prop_map(|promised| Message::Refused { promised }),
        Just(Message::Learn),
        (0..3_u8).prop_map(|value| Message::Propose { value }),
    ];
    let disk = (proptest::option::of(small.clone()), proptest::option::of(small), vote);
    prop_oneof![
        8 => (0..6_u32, message)
            .prop_map(|(from, message)| Event::Message { from: NodeId(from), message }),
        1 => Just(Event::Fired(Timer::Retry)),
        1 => (0..3_u8).prop_map(|value| Event::Request(Propose(value))),
        1 => any::<u64>().prop_map(|last| Event::Durable(Record::Tried(Ballot(last)))),
        1 => disk.prop_map(|(tried, promised, accepted)| {
            Event::Recover(Durable { tried, promised, accepted })
        }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_node_takes_any_event(
        me in 0..6_u32,
        nodes in 0..5_u32,
        events in proptest::collection::vec(any_event(), 1..60),
    ) {
        let node = Node::new(NodeId(me), Arc::new(Members::all_roles(nodes)));
        any::takes(node, events, |_, _| Ok(()))?;
    }
}
