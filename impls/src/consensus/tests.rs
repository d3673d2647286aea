//! Promises that Raft, Zab and Multi-Paxos share.

use alloc::sync::Arc;

use super::{Consensus, Members};
use crate::paxos::multi_paxos;
use crate::protocol::{Effects, Event, NodeId};
use crate::{raft, zab};

#[test]
fn the_order_and_the_duplicates_of_members_do_not_matter() {
    let listed = [7, 2, 7, 4, 2].map(NodeId);
    let expected = [2, 4, 7].map(NodeId);
    assert_eq!(Members::new(listed).ids(), expected);
    assert_eq!(Members::from(listed.to_vec()).ids(), expected);
    #[cfg(feature = "serde")]
    assert_eq!(serde_json::from_str::<Members>("[7, 2, 7, 4, 2]").unwrap().ids(), expected);
    #[cfg(feature = "service")]
    assert!(crate::service::Membership::of(listed).voters().eq(expected));
}

/// Checks a node that is not a member, before and after it has been asked to recover.
fn assert_claims_nothing<N: Consensus<Command = u64, Durable: Default>>(mut node: N) {
    let check = |node: &N| {
        assert!(!node.leads() && !node.is_own(1));
        assert_eq!((node.leader(), node.decided(), node.command(1)), (None, 0, None));
        assert_eq!(node.snapshot(), (0, &[][..]));
    };
    check(&node);
    node.handle(Event::Recover(N::Durable::default()), &mut Effects::<N>::new());
    check(&node);
}

#[test]
fn a_node_that_has_not_recovered_neither_leads_nor_decides() {
    let (outsider, members) = (NodeId(3), Members::first(3));
    let config = raft::Config::recommended(members.clone());
    assert_claims_nothing(raft::Node::new(outsider, Arc::new(config)));
    assert_claims_nothing(zab::Node::new(outsider, Arc::new(members.clone())));
    assert_claims_nothing(multi_paxos::Node::new(outsider, Arc::new(members)));
}
