//! The fields that put the success of an event of the type `ok` in doubt, as `"status": 404` does.
//!
//! The type decides the outcome, as in Jepsen, so such a field usually gets only a note. But a
//! `cas` or an `acquire` can get a response that refuses it, and a read can have `"ok": false` in
//! place of a value. To count that as a success would accuse a correct system.

use std::collections::BTreeMap;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::datum::Datum;
use crate::error::ReadError;
use crate::object::Function;
use crate::reading::entry::{Entry, Kind};
use crate::reading::fields::is_set;
use crate::reading::reply::may_have_failed;
use crate::reading::status::{Claim, SUCCESS, Status};

/// The doubts about the successes in a file, by the index of their events.
#[derive(Debug, Default)]
pub(crate) struct Doubts {
    /// The assumption that the report lists for the event.
    pub(crate) notes: BTreeMap<usize, String>,
    /// The error that takes the place of a violation that may depend on the event.
    pub(crate) errors: BTreeMap<usize, ReadError>,
}

impl Doubts {
    /// Sorts out `claims`, each of which has the index of its event in `entries`.
    pub(crate) fn new(mut claims: Vec<(usize, Claim)>, entries: &[Entry]) -> Self {
        let is_success = |entry: &Entry| {
            let is_refused = may_be_refused(entry) && entry.value == Datum::Bool(false);
            entry.kind == Kind::Ok && !is_refused
        };
        claims.retain(|(index, _)| is_success(&entries[*index]));
        let mut successes = FxHashMap::<_, usize>::default();
        for entry in entries.iter().filter(|entry| is_success(entry)) {
            *successes.entry(entry.verb.function()).or_default() += 1;
        }
        let mut usages = FxHashMap::<_, Usage<'_>>::default();
        for (index, claim) in &claims {
            usages.entry(class(claim)).or_default().add(&entries[*index], &claim.field.value);
        }

        let routine: FxHashSet<_> = usages
            .iter()
            .flat_map(|(class, usage)| usage.routine(&successes).map(|it| (*class, it)))
            .collect();
        let flags = claims.iter().filter(|(_, claim)| claim.field.is(SUCCESS));
        let is_absence = flags_mean_absence(&flags.map(|(index, _)| *index).collect(), entries);

        let mut doubts = Self::default();
        for (index, claim) in &claims {
            let (entry, field) = (&entries[*index], &claim.field);
            let note = format!(
                "an event of type ok counts as a success, although line {} also has the field \
                 {field}",
                entry.line
            );
            doubts.notes.entry(*index).or_insert(note);
            let may_have_no_effect = match may_be_refused(entry) {
                true => !routine.contains(&(class(claim), entry.verb.function())),
                false => is_empty_read(entry) && field.is(SUCCESS) && !is_absence,
            };
            if may_have_no_effect {
                let error = ReadError { line: entry.line, why: may_have_failed(entry.verb, field) };
                doubts.errors.entry(*index).or_insert(error);
            }
        }
        doubts
    }
}

fn may_be_refused(entry: &Entry) -> bool {
    matches!(entry.verb.function(), Function::Cas | Function::Acquire)
}

fn is_empty_read(entry: &Entry) -> bool {
    entry.kind == Kind::Ok && entry.verb.function().answers() && !is_set(&entry.value)
}

/// Returns whether the `"ok": false` of the `flagged` events means that a read found no value, as
/// in Go. It does if every empty read has it, even one that begins before any update of its key
/// has succeeded.
fn flags_mean_absence(flagged: &FxHashSet<usize>, entries: &[Entry]) -> bool {
    let (mut updated, mut has_early_read) = (FxHashSet::default(), false);
    let mut began_early = FxHashMap::default();
    for (index, entry) in entries.iter().enumerate() {
        if entry.kind == Kind::Invoke {
            began_early.insert(&entry.process, !updated.contains(&entry.key));
        } else if is_empty_read(entry) {
            if !flagged.contains(&index) {
                return false;
            }
            has_early_read |= began_early.get(&entry.process) == Some(&true);
        } else if entry.kind == Kind::Ok && !entry.verb.function().reads() {
            updated.insert(&entry.key);
        }
    }
    has_early_read
}

/// Returns the key under which like claims are counted. The errors in one field count together,
/// because a test may log the node's name there. Different statuses, such as `200 OK` and
/// `409 Conflict`, do not.
fn class(claim: &Claim) -> (&str, Option<&Datum>) {
    (&claim.field.name, (claim.status != Status::Unknown).then_some(&claim.field.value))
}

/// The successes that have a claim of one [`class`].
#[derive(Default)]
struct Usage<'a> {
    counts: FxHashMap<Function, usize>,
    /// The first value of each process.
    values: FxHashMap<&'a Datum, &'a Datum>,
    /// Whether some process has two different values.
    varies: bool,
}

impl<'a> Usage<'a> {
    fn add(&mut self, entry: &'a Entry, value: &'a Datum) {
        *self.counts.entry(entry.verb.function()).or_default() += 1;
        self.varies |= *self.values.entry(&entry.process).or_insert(value) != value;
    }

    /// Returns the functions for which the claim cannot tell a refusal from a success: every
    /// success has it, and each process always has the same value. That shows nothing unless a
    /// value recurs, or all successes of the file have the claim.
    fn routine(&self, successes: &FxHashMap<Function, usize>) -> impl Iterator<Item = Function> {
        let total: usize = self.counts.values().sum();
        let distinct: FxHashSet<_> = self.values.values().collect();
        let recurs = total > distinct.len() || (total > 1 && self.counts == *successes);
        let everywhere = self.counts.iter().filter(|(it, count)| successes[it] == **count);
        everywhere.filter(move |_| recurs && !self.varies).map(|(function, _)| *function)
    }
}
