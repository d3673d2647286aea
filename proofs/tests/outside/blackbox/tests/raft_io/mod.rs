//! `raft-io`, with pre-vote. Its changes of members are unsafe, as the module `script` explains.

mod adapter;
mod script;

use adapter::Adapter;
use bisim_blackbox::{Property, check};

/// Those of the seeds 0 to 9 from which the tests find the fault.
const FAILING_SEEDS: [u64; 3] = [1, 8, 9];

#[test]
fn passes_with_fixed_members() {
    check::<Adapter<false, false>>();
}

#[test]
fn a_change_of_members_loses_a_committed_entry() {
    for seed in FAILING_SEEDS {
        let test = crate::with_changes(seed);
        crate::breaks::<Adapter<true, false>>(&test, Property::LeaderCompleteness);
    }
}

#[test]
fn passes_if_a_leader_commits_in_its_term_before_a_change() {
    for seed in FAILING_SEEDS {
        crate::with_changes(seed).check::<Adapter<true, true>>();
    }
}
