//! The search for a field that a type does not know.
//!
//! The deserializer cannot detect one, because serde buffers a whole tagged, untagged or flattened
//! value before it drops a field. A loss is proven (`Unknown::Shown`) if all of the following hold:
//!
//! 1. The type does not write the field: it is missing when the value is encoded again.
//! 2. The type does not read the field. A derived struct rejects a second entry for any field that
//!    it declares, even an alias or one with `skip_serializing`, and here it ignores one.
//! 3. Removing the field changes nothing, apart from order.
//! 4. The type reads the enclosing struct, which is thus not within a `skip_deserializing` field.
//!
//! The search tests conditions 2 to 4 by trials, which decode edited copies of the value. If the
//! trials are inconclusive or use up their budget, it may report `Unknown::Suspected` instead.
//! They can be inconclusive in two cases:
//!
//! - The user's own code picks the fields from a map. Such code accepts any field, so a trial
//!   cannot tell which ones it knows.
//! - The field lies within another field, which is missing too or has an alias. The trials may then
//!   not tell whether the type drops the contents on purpose.

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::HashMap;
use std::ops::Range;

use serde::Serialize;
use serde::de::DeserializeOwned;
use xxhash_rust::xxh3::xxh3_64;

use super::missing::{Missing, missing_fields};
use super::outline::{Field, combine, sum, visit_maps};
use super::trials::{MIN_TRIALS, RoundTrip, Trials, outermost};
use super::write::Writer;
use super::{Token, decode, encode};

/// The maximum number of occurrences of a missing field that the search tests, among the maps that
/// have the same field names.
const PLACES: usize = 4;

/// The unknown fields that count as a loss.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loss {
    AnyField,
    /// Every unknown field unless it is `None`, which a newer type would recover as its default.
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
    let again = || Writer { bytes: Vec::new(), lists_skipped_fields: true }.finish(value).ok();
    let round_trip: RoundTrip = |bytes| {
        let value = decode::<T>(&bytes, usize::MAX).ok()?;
        drop(bytes);
        encode(&[], &value).ok()
    };
    find(bytes, &again, loss, round_trip)
}

/// A function that re-encodes the decoded value, including markers for its skipped fields. The
/// search calls it again instead of keeping the bytes, to leave memory for the trials.
type Again<'v> = &'v dyn Fn() -> Option<Vec<u8>>;

fn find<'a>(
    before: &'a [u8],
    again: Again<'_>,
    loss: Loss,
    trip: RoundTrip,
) -> Option<Unknown<'a>> {
    let [valued, empty] = missing_fields(before, &again().filter(|after| after != before)?)?;
    let search = |missing| Search { before, again, trials: Trials::new(before, trip) }.run(missing);
    // Search the fields that are not `None` first, in the same way for both kinds of `Loss`. A
    // leader admits a command with `AnyField` and applies it with `FieldWithValue`, and the second
    // check must not prove a loss that the first has missed.
    let is_shown = |found: &Unknown<'_>| matches!(found, Unknown::Shown(_));
    let found = search(valued);
    if loss == Loss::FieldWithValue || found.as_ref().is_some_and(is_shown) {
        return found;
    }
    search(empty).filter(is_shown).or(found)
}

/// A field that is missing after re-encoding. The search may test whether the type ignores it.
struct Candidate {
    /// The byte range of the field. `map` is that of the enclosing map.
    field: Range<usize>,
    map: Range<usize>,
    /// A hash of the field's name, and of all names in its map.
    group: u64,
    /// A hash of the map's path, and of its first value if that is a string, such as an enum's tag.
    place: u64,
    /// The number of candidates with the same `group` hash that the search tries before this one.
    rank: usize,
}

impl Candidate {
    /// Returns whether one of `fields`, which are sorted and disjoint, encloses this one.
    fn is_within(&self, fields: &[Range<usize>]) -> bool {
        let earlier = &fields[..fields.partition_point(|it| it.start < self.field.start)];
        earlier.last().is_some_and(|it| it.contains(&self.field.start))
    }
}

/// Prunes the candidates that share a `group` hash to at most `PLACES`, keeping only the first for
/// each `place` hash. Sets the `rank` of those that remain.
fn keep_first_places(candidates: &mut Vec<Candidate>) {
    candidates.sort_unstable_by_key(|it| (it.group, it.field.start));
    let (mut group, mut places) = (None, Vec::new());
    candidates.retain_mut(|it| {
        if group.replace(it.group) != Some(it.group) {
            places.clear();
        }
        it.rank = places.len();
        let is_kept = it.rank < PLACES && !places.contains(&it.place);
        places.extend(is_kept.then_some(it.place));
        is_kept
    });
}

/// The search for an unknown field among those that are missing after re-encoding a value.
struct Search<'v, 'a> {
    /// The original encoding, from which the value was decoded.
    before: &'a [u8],
    again: Again<'v>,
    trials: Trials<'a>,
}

impl<'a> Search<'_, 'a> {
    /// Tests the `missing` fields, and returns a proven loss, or otherwise a suspected one, if any.
    fn run(mut self, missing: Missing) -> Option<Unknown<'a>> {
        // Fast path: the missing fields may all lie within `skip_deserializing` fields. Decoding
        // one edited copy then shows that the type discards all the maps that contain them.
        if missing.starts.is_empty() || self.trials.discards(missing.maps) {
            return None;
        }
        let (mut pending, mut suspected) = (self.schedule(missing.starts), None);
        while let Some(Candidate { field, map, rank, .. }) = pending.pop() {
            let name = Field::read(self.before, field.clone(), 0)?.name;
            if self.trials.are_spent() && !self.trials.can_repeat() {
                return None;
            } else if self.trials.are_spent() {
                return suspected.or((rank == 0).then_some(Unknown::Suspected(name)));
            } else if !self.trials.ignores_entry(&map, Token::Str(name)) {
                // The type notices a second entry called `name`, so it reads this field. It may
                // still drop the contents on purpose. If it does, and many candidates lie within
                // fields of this name, skip them so that they do not use up the search's budget.
                let named = if pending.len() > MIN_TRIALS { self.named(name) } else { Vec::new() };
                if pending.iter().filter(|other| other.is_within(&named)).count() > MIN_TRIALS
                    && self.trials.ignores_removal(named.clone())
                {
                    pending.retain(|other| !other.is_within(&named));
                }
                let has_more = pending.iter().any(|other| other.map == map);
                if has_more && !self.trials.ignores_unknown_fields(&map) {
                    pending.retain(|other| other.map != map);
                }
            } else if self.trials.discards([map.clone()]) {
                // The type discards the whole map that contains this field. Test at once whether it
                // also discards the maps of all candidates within fields that are named like this
                // field's parent, as in the other elements of a collection.
                let parents = self.ancestors(&field).first().map(|parent| self.named(parent.name));
                let parents = parents.unwrap_or_default();
                let alike = pending.iter().filter(|other| other.is_within(&parents));
                if self.trials.discards(alike.map(|other| other.map.clone())) {
                    pending.retain(|other| !other.is_within(&parents));
                }
                pending.retain(|other| !map.contains(&other.field.start));
            } else if self.trials.ignores_removal([field.clone()]) {
                match self.classify(name, &field, &map) {
                    shown @ Some(Unknown::Shown(_)) => return shown,
                    None => pending.retain(|other| other.map != map),
                    found => suspected = suspected.or(found),
                }
            }
        }
        suspected
    }

    /// Returns a stack of the fields to test, given their byte offsets in `starts`. The first
    /// candidate of each `group` hash is above all later ones, so that a frequent field, such as an
    /// alias, does not use up the search's budget before the other fields are tested.
    fn schedule(&self, starts: Vec<usize>) -> Vec<Candidate> {
        let (mut starts, mut stack) = (starts.into_iter().peekable(), Vec::new());
        visit_maps(self.before, |map| {
            let hashes = LazyCell::new(|| {
                let tag = map.fields().next().and_then(|first| first.string);
                let place = combine(map.path, tag.map_or(0, |tag| xxh3_64(tag.as_bytes())));
                (sum(map.fields().map(|field| field.name_hash)), place)
            });
            for field in map.fields().filter(|it| starts.next_if_eq(&it.bytes.start).is_some()) {
                // A large collection yields many equivalent candidates. Prune them whenever the
                // stack is full, to limit its memory.
                if stack.len() == stack.capacity() {
                    keep_first_places(&mut stack);
                    stack.reserve_exact(stack.len() / 2 + 16);
                }
                let (group, place) = (combine(field.name_hash, hashes.0), hashes.1);
                let (field, map) = (field.bytes, map.bytes.clone());
                stack.push(Candidate { field, map, group, place, rank: 0 });
            }
        });
        keep_first_places(&mut stack);
        stack.shrink_to_fit();
        stack.sort_unstable_by_key(|it| Reverse((it.rank, it.field.start)));
        stack
    }

    /// Returns the byte ranges of the outermost fields called `name`, in ascending order.
    fn named(&self, name: &str) -> Vec<Range<usize>> {
        let mut fields = Vec::new();
        visit_maps(self.before, |map| {
            fields.extend(map.fields().filter(|it| it.name == name).map(|it| it.bytes));
        });
        outermost(fields)
    }

    /// Returns the fields that enclose `field`, from the innermost to the outermost.
    fn ancestors(&self, field: &Range<usize>) -> Vec<Field<'a>> {
        let encloses = |it: &Range<usize>| it.start < field.start && field.start < it.end;
        let mut ancestors = Vec::new();
        visit_maps(self.before, |map| {
            if encloses(&map.bytes) {
                ancestors.extend(map.fields().find(|it| encloses(&it.bytes)));
            }
        });
        ancestors
    }

    /// Returns the certainty of the loss of a field that the type ignores, or `None` if the field
    /// is part of a map or an entry that the type drops whole.
    fn classify(
        &mut self,
        name: &'a str,
        field: &Range<usize>,
        map: &Range<usize>,
    ) -> Option<Unknown<'a>> {
        // If two keys of a map decode as equal, the map drops one whole entry. A field that is
        // missing only because its entry was dropped is not an unknown field.
        let mut entries = Vec::new();
        visit_maps(self.before, |map| entries.extend(map.compound_entry_at(field.start)));
        if entries.into_iter().any(|entry| self.trials.ignores_removal([entry])) {
            return None;
        }

        // Distinguish a derived struct from a map of strings: only the struct accepts an integer
        // key, which it treats as a field index.
        let is_struct = self.trials.ignores_entry(map, Token::U64(u64::MAX));

        // If an enclosing field is missing after re-encoding too, the type has omitted the struct
        // or written it under another name. `field` may then be a known field with
        // `skip_deserializing`.
        let mut missing = self.ancestors(field);
        let mut lost = HashMap::<_, isize>::from_iter(missing.iter().map(|it| (it.path, 0)));
        let mut is_name_written = false;
        for (bytes, sign) in [(self.before, 1), (&(self.again)()?, -1)] {
            visit_maps(bytes, |map| {
                for field in map.fields() {
                    is_name_written |= sign < 0 && field.name == name;
                    if !field.is_skipped {
                        lost.entry(field.path).and_modify(|count| *count += sign);
                    }
                }
            });
        }
        missing.retain(|ancestor| lost[&ancestor.path] > 0);
        if missing.iter().any(|ancestor| self.trials.ignores_removal([ancestor.bytes.clone()])) {
            return is_struct.then_some(Unknown::Suspected(name));
        }
        let may_have_moved = !missing.is_empty() && is_name_written;
        let certainty =
            if is_struct && !may_have_moved { Unknown::Shown } else { Unknown::Suspected };
        Some(certainty(name))
    }
}
