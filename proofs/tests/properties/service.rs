//! To be generated.

mod progress;
mod retires_ids;

use bisim::service::{Member, MultiPaxos, Raft, Zab};
use bisim_proofs::simulation::service::{Pipelined, Table};
use bisim_proofs::simulation::{services, shipped};
use libtest_mimic::Completion;

use crate::runner::{Failure, Family, Suite, simulated, variables};

pub(crate) const FAMILY: Family = Family {
    add_special_tests,
    fully_sampled: &["reconfiguration", "journal"],
    has_slow_mutants: true,
    quick_targets: &["journal"],
    slow_bugs: &["service/votes-before-storing"],
    ..Family::named("service")
};

fn add_special_tests(suite: &mut Suite) {
    let sampling = suite.sampling;
    suite.add(FAMILY.name, "reconfiguration", "retires_ids", retires_ids::check);
    for (name, simulate) in services::all() {
        suite.add(FAMILY.name, name, "simulated", move || simulated(simulate, sampling));
    }
    // Each session has two commands in flight. Sessions do not depend on the core.
    suite.add(FAMILY.name, "raft-service", "pipelined", move || {
        simulated(shipped::<Pipelined<Member<Raft, Table>>>, sampling)
    });
    add_progress::<Raft>(suite);
    add_progress::<Zab>(suite);
    add_progress::<MultiPaxos>(suite);
}

fn add_progress<C: progress::Tested>(suite: &mut Suite) {
    let (first, seeds) = suite.sampling.or(0, progress::SEEDS);
    suite.add(FAMILY.name, &format!("{}-service", C::NAME), "progresses", move || {
        for seed in (first..=u64::MAX).take(seeds as usize) {
            let failure = |why| Failure::from(why).with_variables(variables(seed, 1));
            progress::check::<C>(seed).map_err(failure)?;
        }
        Ok(Completion::Completed)
    });
}
