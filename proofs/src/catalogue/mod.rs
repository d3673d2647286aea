//! The only list of targets. Targets, theorems, scopes and the named tests are views of it.

pub mod targets;
pub mod theorems;

use crate::shared::entry::Entry;

/// The `ENTRY` of every module that a family's `mod.rs` declares, in the order of the declarations.
/// `build.rs` collects them.
const ENTRIES: &[Entry] = include!(concat!(env!("OUT_DIR"), "/entries.rs"));
