//! To be generated.

mod last_attempts;

use bisim_models::lock::mutex::Call;
use bisim_proofs::lock::semaphore::{Permits, SemaphoreAlgorithm};
use bisim_proofs::threads::{Scenario, model_of, possible};
use libtest_mimic::Completion;

use crate::runner::{Checked, Family, Suite};

pub(crate) const FAMILY: Family = Family {
    add_special_tests,
    further_search: last_attempts::explore,
    slow_bugs: &["lock/one-channel-for-all-answers", "lock/one-wake-up"],
    ..Family::named("lock")
};

fn add_special_tests(suite: &mut Suite) {
    let parts = &["✗ the scenario is too large", "Lock Lock Lock |", " states", "Compared::Steps"];
    suite.expect_failure("a_large_scenario_is_named", (FAMILY.name, "semaphore"), large, parts);
}

/// Lists the steps of the semaphore's model for five threads of three calls.
fn large() -> Checked {
    let scenario = Scenario { setup: Permits(2), calls: vec![vec![Call::Lock; 3]; 5] };
    let model = model_of::<SemaphoreAlgorithm>(std::slice::from_ref(&scenario));
    let model = model.expect("the bounds fit");
    std::hint::black_box(possible::<SemaphoreAlgorithm>(&model, &scenario));
    Ok(Completion::Completed)
}
