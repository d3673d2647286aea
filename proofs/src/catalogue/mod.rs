//! The only list of targets. Targets, theorems, scopes and the named tests are views of it.

mod default_checks;
mod explanation;
pub mod targets;
pub mod theorems;

use crate::shared::entry::Entry;

/// Returns the entries of all targets, in reading order.
fn entries() -> impl Iterator<Item = &'static Entry> {
    crate::FAMILIES.iter().copied().flatten()
}
