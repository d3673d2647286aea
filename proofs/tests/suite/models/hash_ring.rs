//! The models of the hash rings at their bounds.

use bisim_models::common::{Params, Preset, Spec};
use bisim_models::hash_ring::bounded_load::BoundedLoad;
use bisim_models::hash_ring::ring::HashRing;
use stateright::{Checker as _, Model as _};

use super::counts;

/// A state is an assignment of slots and the weights of the members: since the ring is a function
/// of these, every order of changes ends in the same states, and there are exactly so many.
#[test]
fn the_ring_has_one_state_for_each_membership() {
    let states = |slots: u32, nodes: u32, virtual_nodes: u32, heavy: u32| {
        let constants = [
            ("slots", slots),
            ("nodes", nodes),
            ("virtual_nodes", virtual_nodes),
            ("heavy", heavy),
        ];
        let expected = u64::from(slots).pow((nodes + heavy) * virtual_nodes)
            * 2_u64.pow(nodes - heavy)
            * 3_u64.pow(heavy);
        assert_eq!(counts(HashRing::NAME, &constants), (expected, nodes + 1), "{constants:?}");
    };
    states(8, 2, 1, 1);
    states(8, 2, 2, 0);
    states(3, 3, 1, 1);
    states(4, 4, 1, 0);
    states(2, 3, 2, 1);
    // Too little for points to collide or for a key to go round: that is not asked for then.
    states(8, 1, 2, 0);
    states(1, 3, 1, 1);
    states(1, 1, 1, 1);
}

#[test]
fn bounded_loads_have_one_state_for_each_pair_of_sets() {
    for (slots, bins, balls, percent) in [
        (3, 2, 3, 125),
        (2, 3, 3, 100),
        (3, 2, 4, 110),
        // Too little for a ball to be forwarded: that is not asked for then.
        (3, 1, 3, 125),
        (2, 3, 1, 125),
        (2, 2, 3, 1000),
    ] {
        let constants = [("slots", slots), ("bins", bins), ("balls", balls), ("percent", percent)];
        let expected = u64::from(2 * slots).pow(bins + balls);
        let depth = bins + balls + 1;
        assert_eq!(counts(BoundedLoad::NAME, &constants), (expected, depth), "{constants:?}");
    }
}

/// Weights are no parameter of the command line, so no preset explores them.
#[test]
fn bounded_loads_keep_their_invariants_with_weights() {
    for (weight, percent) in [(2, 100), (3, 125)] {
        let model = BoundedLoad::of(2, 2, 1, 3, percent, false).weighted(1, weight);
        let checker = model.checker().spawn_bfs().join();
        checker.assert_properties();
        let slots = 2 * u32::from(weight) + 3;
        assert_eq!(checker.unique_state_count(), 2_usize.pow(slots + 2 + 3), "weight {weight}");
    }
}

/// Requests stay where they are, so that with the right order of changes each can be in any bin.
#[test]
fn requests_have_one_state_for_each_placement() {
    for (slots, bins, balls, percent) in [(3, 2, 3, 125), (2, 3, 3, 100), (2, 2, 3, 1000)] {
        let constants = [
            ("slots", slots),
            ("bins", bins),
            ("balls", balls),
            ("percent", percent),
            ("requests", 1),
        ];
        let expected = u64::from(2 * slots).pow(bins) * u64::from(slots * (bins + 1)).pow(balls);
        assert_eq!(counts(BoundedLoad::NAME, &constants).0, expected, "{constants:?}");
    }
}

#[test]
fn what_is_too_large_is_refused_with_advice() {
    let standard = Params::preset(HashRing::PARAMETERS, Preset::Standard);
    let large = standard.clone().with("slots", 64).with("virtual_nodes", 8);
    assert!(HashRing::new(&large).is_err_and(|why| why.0.contains("take fewer of slots")));
    let heavy = HashRing::new(&standard.with("heavy", 4));
    assert_eq!(heavy.expect_err("there are three nodes").0, "heavy=4: there are 3 nodes");
    let large = Params::preset(BoundedLoad::PARAMETERS, Preset::Deep).with("balls", 8);
    assert!(BoundedLoad::new(&large).is_err_and(|why| why.0.contains("take fewer of slots")));
}
