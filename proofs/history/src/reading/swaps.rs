//! Finds a flag that may say whether a `cas` has swapped, in events that never report a mismatch.
//!
//! The reader does not know every name of such a flag, and Go's `omitempty` drops a false one. Each
//! `cas` of the type `ok` then counts as a swap, which accuses a right system.

use std::collections::BTreeMap;

use crate::datum::Datum;
use crate::error::ReadError;
use crate::object::Function;
use crate::reading::entry::{Entry, Kind, Verb};

/// The flags that are true in some `cas` of the type `ok`, by name. Each has the number of those
/// events, and the line of the first.
#[derive(Default)]
pub(crate) struct SwapFlags(BTreeMap<Datum, (usize, usize)>);

impl SwapFlags {
    /// Notes the alternating names and values of an event.
    pub(crate) fn add(&mut self, entry: &Entry, fields: &[Datum]) {
        if !is_cas(entry, Kind::Ok) {
            return;
        }
        for [name, value] in fields.as_chunks().0 {
            if *value == Datum::Bool(true) && name.text() != Some("value") {
                self.0.entry(name.clone()).or_insert((0, entry.line)).0 += 1;
            }
        }
    }

    /// Returns an error if every `cas` of `entries` counts as a swap, but only some have a flag.
    pub(crate) fn doubt(&self, entries: &[Entry]) -> Option<ReadError> {
        let successes = || entries.iter().filter(|entry| is_cas(entry, Kind::Ok));
        let all = successes().count();
        let (name, &(_, line)) = self.0.iter().find(|(_, (count, _))| *count < all)?;
        let states_results = successes().any(|entry| entry.value == Datum::Bool(false))
            || successes().all(|entry| entry.value == Datum::Bool(true))
            || entries.iter().any(|entry| is_cas(entry, Kind::Fail) && !entry.has_error);
        let why = format!(
            "the field `{}` is true for only some cas of the type ok, and the verdict may depend \
             on it: set `swapped` to true or false in each, or remove the field",
            name.name()
        );
        (!states_results).then_some(ReadError { line, why })
    }
}

fn is_cas(entry: &Entry, kind: Kind) -> bool {
    (entry.verb, entry.kind) == (Verb::Call(Function::Cas), kind)
}
