//! The sampled bins and operations.

use bisim_models::hash_ring::bounded_load::Action;
use proptest::prelude::{Strategy, prop_oneof};
use proptest::sample::select;

use crate::sequences::{Bounds, bounds};

/// The maximum number of balls (keys or requests).
pub(super) const BALLS: u8 = 12;

pub(super) const SAMPLED: &str = "2 to 5 bins of 1 to 3 points, 12 keys or requests, factor 1 to \
                                  2, 8 or 2^64 hash values, up to 60 operations";

pub(super) fn bin_name(bin: u8) -> String {
    format!("bin {bin}")
}

pub(super) fn ball_name(ball: u8) -> String {
    // Pad to two digits, so that the names sort in numeric order.
    format!("ball {ball:02}")
}

pub(super) fn bins() -> impl Strategy<Value = Bounds> {
    let factors = select(vec![100_u32, 110, 125, 200]);
    let bins = (select(vec![3_u32, 64]), 2..=5_u32, 1..=3_u32, factors, 0..=1_u32);
    bins.prop_map(|(bits, bins, points, percent, requests)| {
        bounds([
            ("bins", bins),
            ("bits", bits),
            ("percent", percent),
            ("requests", requests),
            ("virtual_nodes", points),
        ])
    })
}

pub(super) fn operations() -> impl Strategy<Value = Action> {
    prop_oneof![
        2 => (0_u8..5).prop_map(Action::AddBin),
        1 => (0_u8..5).prop_map(Action::RemoveBin),
        6 => (0..BALLS).prop_map(Action::Place),
        3 => (0..BALLS).prop_map(Action::Remove),
    ]
}
