//! The search for a field that a type does not know.
//!
//! The reader cannot tell, because serde copies a tagged, untagged or flattened value whole before
//! it drops a field. A loss is shown if all of the following hold:
//!
//! 1. The type does not write the field: it is missing when the value is encoded again.
//! 2. The type does not read the field. A derived struct rejects a second entry for any field that
//!    it declares, even an alias or one with `skip_serializing`, and here it ignores one.
//! 3. Removing the field changes nothing, apart from order.
//! 4. The type reads the enclosing struct, which is thus not within a `skip_deserializing` field.
//!
//! A loss is only suspected if the first or the second condition cannot be observed.

use std::collections::{HashMap, HashSet};
use std::hash::Hash;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::outline::{Field, Map, Outline, Summary};
use super::trials::{MIN_TRIALS, RoundTrip, Trials};
use super::write::Writer;
use super::{Token, decode, encode};

/// The most places at which a field is tried, among structs that have the same field names.
const PLACES: usize = 4;

/// The unknown fields that count as a loss.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loss {
    AnyField,
    /// All but those whose value is `None`, which a newer type gets back as its default.
    FieldWithValue,
}

/// The name of a lost field, and the certainty of the loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unknown<'a> {
    Shown(&'a str),
    Suspected(&'a str),
}

/// Returns a field in `bytes` that the type of `value` does not know. `value` was decoded from
/// these bytes.
pub(crate) fn unknown_field<'a, T: Serialize + DeserializeOwned>(
    bytes: &'a [u8],
    value: &T,
    loss: Loss,
) -> Option<Unknown<'a>> {
    let again = Writer { bytes: Vec::new(), lists_skipped_fields: true }.finish(value).ok()?;
    let round_trip = |bytes: &[u8]| encode(&[], &decode::<T>(bytes, usize::MAX).ok()?).ok();
    if again == bytes { None } else { find(bytes, &again, loss, round_trip) }
}

fn find<'a>(bytes: &'a [u8], again: &[u8], loss: Loss, trip: RoundTrip) -> Option<Unknown<'a>> {
    if Summary::of(bytes) == Summary::of(again) {
        return None;
    }
    let (before, after) = (&Outline::of(bytes)?, &Outline::of(again)?);
    let (empty, valued) = missing_fields(before, after).into_iter().partition(|it| it.is_none);
    let search = |fields: Vec<_>| {
        if fields.is_empty() {
            return None;
        }
        Search { before, after, trials: Trials::new(bytes, trip)? }.run(fields)
    };
    // Both kinds of loss begin with the same search, so no leader admits a command that stops it.
    let is_shown = |found: &Unknown<'_>| matches!(found, Unknown::Shown(_));
    let found = search(valued);
    if loss == Loss::FieldWithValue || found.as_ref().is_some_and(is_shown) {
        return found;
    }
    search(empty).filter(is_shown).or(found)
}

/// Returns a function that tells how often a key occurs in `keys`.
fn counts<K: Eq + Hash>(keys: impl Iterator<Item = K>) -> impl Fn(K) -> isize {
    let mut counts = HashMap::new();
    keys.for_each(|key| *counts.entry(key).or_default() += 1);
    move |key| counts.get(&key).copied().unwrap_or(0)
}

/// Returns the fields of `before` that may be missing from `after`.
///
/// The variants of an enum share a path, so one may lose a field that another writes. Then more
/// maps lack the field than before, and none has it in the same context. That fewer maps have it
/// shows nothing, because a set drops the elements that have become equal.
fn missing_fields<'o, 'a>(before: &'o Outline<'a>, after: &Outline<'_>) -> Vec<&'o Field<'a>> {
    let identity = |map: &Map| (map.path, map.content_hash);
    let [copies_before, copies_after] =
        [before, after].map(|it| counts(it.maps.iter().map(identity)));
    let lost_copies = |map: &Map| copies_before(identity(map)) - copies_after(identity(map));
    let [lacking_before, lacking_after] =
        [before, after].map(|Outline { maps, fields, .. }| {
            let changed = counts(maps.iter().filter(|it| lost_copies(it) != 0).map(|it| it.path));
            let fields = fields.iter().filter(|it| lost_copies(&maps[it.map]) != 0);
            let having = counts(fields.map(|it| it.path));
            move |map: &Map, field: &Field<'_>| changed(map.path) - having(field.path)
        });
    let fields_at = counts(after.fields.iter().map(|field| field.path));
    let fields_in = counts(after.fields.iter().map(|field| after.context(field)));
    let scope = |field: &Field<'_>| after.maps[field.map].scope_hash;
    let fields_in_scope = counts(after.fields.iter().map(|it| (scope(it), after.context(it))));
    let maps_in_scope = counts(after.maps.iter().map(|map| map.scope_hash));
    let maps_at = counts(after.maps.iter().map(|map| map.path));
    let maps_with = counts(after.maps.iter().map(|map| map.content_hash));
    Vec::from_iter(before.fields.iter().filter(|field| {
        let map = &before.maps[field.map];
        // An alias gives everything within it another path.
        let has_moved = maps_at(map.path) == 0 && maps_with(map.content_hash) > 0;
        let is_missing =
            fields_at(field.path) == 0 || lacking_after(map, field) > lacking_before(map, field);
        // A variant's tag may be in an enclosing map, unless decoding has changed its strings.
        let written = match maps_in_scope(map.scope_hash) {
            0 => fields_in(before.context(field)),
            _ => fields_in_scope((map.scope_hash, before.context(field))),
        };
        lost_copies(map) > 0 && !has_moved && is_missing && written == 0
    }))
}

/// The search among the missing fields of one value.
struct Search<'o, 'a> {
    before: &'o Outline<'a>,
    after: &'o Outline<'o>,
    trials: Trials<'a>,
}

impl<'o, 'a> Search<'o, 'a> {
    /// Returns the first loss that is shown, or else the first that is suspected.
    fn run(mut self, fields: Vec<&'o Field<'a>>) -> Option<Unknown<'a>> {
        let before = self.before;
        let map_of = |field: &&Field<'_>| &before.maps[field.map];
        // A value that this program wrote misses only the contents of `skip_deserializing` fields.
        if self.trials.discards(fields.iter().map(map_of)) {
            return None;
        }
        let (mut pending, mut suspected) = (self.schedule(fields), None);
        while let Some((rank, field)) = pending.pop() {
            let map = map_of(&field);
            if self.trials.are_spent() {
                return suspected.or((rank == 0).then_some(Unknown::Suspected(field.name)));
            } else if !self.trials.ignores_entry(map, Token::Str(field.name)) {
                // The contents of a field that is dropped on purpose must not use up the trials.
                let is_within =
                    |it: &Field<'_>| before.ancestors(it).any(|it| it.name == field.name);
                if pending.iter().filter(|(_, other)| is_within(other)).count() > MIN_TRIALS {
                    let named = before.fields.iter().filter(|it| it.name == field.name);
                    if self.trials.ignores_removal_of_all(&Vec::from_iter(named)) {
                        pending.retain(|(_, other)| !is_within(other));
                    }
                }
                let has_more = pending.iter().any(|(_, other)| other.map == field.map);
                if has_more && !self.trials.ignores_unknown_fields(map) {
                    pending.retain(|(_, other)| other.map != field.map);
                }
            } else if self.trials.discards([map]) {
                // One more trial can clear the same field of all other elements of a collection.
                let name = before.ancestors(field).next().map(|parent| parent.name);
                let is_alike =
                    |it: &Field<'_>| before.ancestors(it).any(|it| Some(it.name) == name);
                let alike = pending.iter().map(|(_, other)| other).filter(|it| is_alike(it));
                if self.trials.discards(alike.map(map_of)) {
                    pending.retain(|(_, other)| !is_alike(other));
                }
                pending.retain(|(_, other)| !map.bytes.contains(&other.bytes.start));
            } else if self.trials.ignores_removal(&field.bytes) {
                match self.classify(field) {
                    shown @ Some(Unknown::Shown(_)) => return shown,
                    None => pending.retain(|(_, other)| other.map != field.map),
                    found => suspected = suspected.or(found),
                }
            }
        }
        suspected
    }

    /// Returns a stack of the fields to try, each with its rank: the number of places at which it
    /// is tried before. Low ranks are on top, so a frequent alias cannot use up the trials.
    fn schedule(&self, fields: Vec<&'o Field<'a>>) -> Vec<(usize, &'o Field<'a>)> {
        let mut places = HashMap::<_, HashSet<_>>::new();
        let mut stack = Vec::from_iter(fields.into_iter().filter_map(|field| {
            let map = &self.before.maps[field.map];
            let places = places.entry((field.name, map.names_hash)).or_default();
            let rank = places.len();
            (rank < PLACES && places.insert((map.path, map.tag_hash))).then_some((rank, field))
        }));
        stack.sort_by_key(|(rank, _)| *rank);
        stack.reverse();
        stack
    }

    /// Returns the certainty of the loss of a field that the type ignores, or `None` if the field
    /// is part of a map or an entry that the type drops whole.
    fn classify(&mut self, field: &Field<'a>) -> Option<Unknown<'a>> {
        let (before, after) = (self.before, self.after);
        // If two keys have become equal, a map drops one of their values.
        for (key, value) in &before.compound_entries {
            if value.contains(&field.bytes.start)
                && self.trials.ignores_removal(&(key.start..value.end))
            {
                return None;
            }
        }

        // A derived struct also accepts the index of a field as a key, unlike a map of strings.
        let is_struct = self.trials.ignores_entry(&before.maps[field.map], Token::U64(u64::MAX));

        // If an enclosing field is missing too, the struct was not written again, or was written
        // under another name. The field may then be one with `skip_deserializing`.
        let written = |outline: &Outline<'_>, path| {
            outline.fields.iter().filter(|it| it.path == path && !it.is_skipped).count()
        };
        let is_missing = |it: &&Field<'_>| written(after, it.path) < written(before, it.path);
        let missing = Vec::from_iter(before.ancestors(field).filter(is_missing));
        if missing.iter().any(|ancestor| self.trials.ignores_removal(&ancestor.bytes)) {
            return is_struct.then_some(Unknown::Suspected(field.name));
        }
        let may_have_moved =
            !missing.is_empty() && after.fields.iter().any(|it| it.name == field.name);
        let certainty =
            if is_struct && !may_have_moved { Unknown::Shown } else { Unknown::Suspected };
        Some(certainty(field.name))
    }
}
