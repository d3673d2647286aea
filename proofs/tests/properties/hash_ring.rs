//! To be generated.

use crate::runner::Family;

pub(crate) const FAMILY: Family = Family::named("hash_ring");
