//! To be generated.

use crate::runner::Family;

// A stale refusal needs a long schedule.
pub(crate) const FAMILY: Family = Family { fully_sampled: &["rpc"], ..Family::named("rpc") };
