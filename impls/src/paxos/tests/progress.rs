//! Progress: learners that missed the votes, and proposers that are far behind.

use alloc::sync::Arc;
use alloc::vec::Vec;

use proptest::prelude::*;

use super::*;
use crate::protocol::testing::Cluster;

type Nodes = Cluster<Node<u8>>;

fn cluster(members: Members, disk: impl Fn(u32) -> Durable<u8>) -> Nodes {
    let roles = [members.proposers(), members.acceptors(), members.learners()];
    let last = roles.into_iter().flatten().max().unwrap().0;
    let members = Arc::new(members);
    let node = |id| (Node::new(NodeId(id), Arc::clone(&members)), disk(id));
    Cluster::start((0..=last).map(node), |site, _| {
        // A busy proposer starts no ballot for a further request, so only its timer can move it on.
        let is_busy = site.node.proposer().is_some_and(|proposer| proposer.wanted().is_some());
        assert!(!is_busy || site.armed.contains(&Timer::Retry), "a busy proposer needs its timer");
    })
}

/// Nodes of all roles; or two proposers and three acceptors, and learners beside them, among them,
/// or both.
fn any_members() -> impl Strategy<Value = Members> {
    let apart = |learners: &[u32]| {
        let learners = learners.iter().copied().map(NodeId);
        Just(Members::new([0, 1].map(NodeId), [2, 3, 4].map(NodeId), learners))
    };
    let all_roles = (1..6_u32).prop_map(Members::all_roles);
    prop_oneof![all_roles, apart(&[5, 6]), apart(&[0, 1]), apart(&[0, 1, 5])]
}

/// The timer of each node fires, if it is armed, and then all messages arrive.
fn retry(nodes: &mut Nodes) {
    for id in (0..).take(nodes.sites.len()) {
        if nodes.sites[id as usize].armed.contains(&Timer::Retry) {
            nodes.fire(id, Timer::Retry);
            nodes.deliver();
        }
    }
}

/// The values that the learners know, and `None` for each that knows none.
fn learned(nodes: &Nodes) -> Vec<Option<u8>> {
    let learners = nodes.sites.iter().filter_map(|site| site.node.learner());
    learners.map(|learner| learner.learned().copied()).collect()
}

/// A node restarts, is asked or retries; or one message is lost, or arrives.
fn disturb(nodes: &mut Nodes, kind: u8, which: usize) {
    let id = u32::try_from(which % nodes.sites.len()).unwrap();
    match kind {
        0 => nodes.restart(id),
        1 => nodes.give(id, Event::Request(Propose(id as u8))),
        2 if nodes.sites[id as usize].armed.contains(&Timer::Retry) => nodes.fire(id, Timer::Retry),
        3.. if !nodes.letters.is_empty() => {
            let at = which % nodes.letters.len();
            let letter = nodes.letters.remove(at).unwrap();
            if kind > 4 {
                nodes.hear(letter.to, letter.from, letter.message);
            }
        }
        _ => {}
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: proptest::test_runner::RngSeed::Fixed(0),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    /// Whatever was lost before: if any acceptor has voted, then all learners learn.
    #[test]
    fn every_learner_learns_when_the_network_heals(
        members in any_members(),
        events in proptest::collection::vec((0..20_u8, any::<usize>()), 0..200),
    ) {
        let mut nodes = cluster(members, |_| Durable::default());
        for (kind, which) in events {
            disturb(&mut nodes, kind, which);
        }
        nodes.letters.clear();
        let voted = nodes.sites.iter().any(|site| site.disk.accepted.is_some());
        for _ in 0..4 {
            retry(&mut nodes);
        }
        let learned = learned(&nodes);
        prop_assert!(learned.iter().all(|value| *value == learned[0]), "{learned:?}");
        prop_assert!(learned[0].is_some() || !voted);
        prop_assert!(nodes.told.iter().all(|Chosen(value)| Some(*value) == learned[0]));
    }
}

#[test]
fn every_proposer_and_every_learner_serves_clients() {
    for asked in [0, 1, 5] {
        let members =
            Members::new([0, 1].map(NodeId), [2, 3, 4].map(NodeId), [0, 1, 5].map(NodeId));
        let mut nodes = cluster(members, |_| Durable::default());
        nodes.give(asked, Event::Request(Propose(9)));
        nodes.deliver();
        assert_eq!(learned(&nodes), [Some(9); 3]);
    }
}

#[test]
fn a_proposer_that_is_far_behind_needs_one_retry() {
    let apart = Members::new([NodeId(0)], [2, 3, 4].map(NodeId), [NodeId(0)]);
    for members in [Members::all_roles(5), apart] {
        let promised = |id| (id > 1).then(|| Ballot(10_000 * u64::from(id)));
        let disk = |id| Durable { promised: promised(id), ..Durable::default() };
        let mut nodes = cluster(members, disk);
        nodes.give(0, Event::Request(Propose(9)));
        nodes.deliver();
        assert_eq!(nodes.told, []);
        nodes.fire(0, Timer::Retry);
        nodes.deliver();
        assert_eq!(nodes.told.first(), Some(&Chosen(9)));
    }
}
