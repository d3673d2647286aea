//! To be generated.

mod chunks;

use crate::runner::{Family, Suite};

pub(crate) const FAMILY: Family = Family {
    add_special_tests,
    fully_sampled: &["raft"],
    quick_targets: &["raft-elections"],
    ..Family::of_consensus("raft")
};

fn add_special_tests(suite: &mut Suite) {
    suite.add(FAMILY.name, "raft", "chunks", || chunks::hold(&chunks::QUICK));
    suite.add(FAMILY.name, "raft", "long_chunks", || chunks::hold(&chunks::LONG));
}
