//! To be generated.

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family { fully_sampled: &["zab"], ..Family::of_consensus("zab") };
