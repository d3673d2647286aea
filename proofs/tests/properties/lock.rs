//! To be generated.

mod last_attempts;

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family {
    further_search: last_attempts::explore,
    slow_bugs: &["lock/one-channel-for-all-answers", "lock/one-wake-up"],
    ..Family::named("lock")
};
