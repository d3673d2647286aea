//! To be generated.

mod chooses;

use crate::runner::{Family, Suite};

pub(crate) const FAMILY: Family = Family {
    add_special_tests,
    fully_sampled: &["multi-paxos"],
    slow_bugs: &["paxos/new-slots-without-phase-1"],
    ..Family::of_consensus("paxos")
};

fn add_special_tests(suite: &mut Suite) {
    suite.add(FAMILY.name, "paxos", "chooses", chooses::check);
}
