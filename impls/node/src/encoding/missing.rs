//! Finds the fields of an encoded value that disappear when it is decoded and encoded again.
//!
//! A field is identified by its path, the field names that lead to it. The variants of an enum
//! share a path, so one variant may lose a field that another still writes. Such a field counts as
//! missing if more maps lack it than before, `skip_serializing_if` does not explain that, and no
//! map of the same variant still has it. Merely counting the maps that have the field would be
//! wrong, because a set drops the elements that have become equal.
//!
//! A state may fill much of the memory, so the tables here are plain vectors of hashes. Tables
//! that only a few values need are built on demand.

use std::cell::LazyCell;
use std::ops::Range;

use super::outline::{Field, Map, Summary, combine, map_key, sum, visit_maps};

/// Fields that may be missing after re-encoding, in the order in which [`visit_maps`] reaches them.
#[derive(Default)]
pub(super) struct Missing {
    /// The byte offset of each field in the original encoding.
    pub(super) starts: Vec<usize>,
    /// The byte range of each map that contains one of these fields.
    pub(super) maps: Vec<Range<usize>>,
}

/// Returns the fields of `before` that may be missing from `after`: those with a value, and those
/// that are `None`. Returns `None` if either encoding is malformed.
pub(super) fn missing_fields(before: &[u8], after: &[u8]) -> Option<[Missing; 2]> {
    let (summary, mut missing) = (Summary::of(before)?, <[Missing; 2]>::default());
    if summary.paths_hash == Summary::of(after)?.paths_hash {
        return Some(missing);
    }
    let changes = Changes::between(before, summary, after);
    let contents = LazyCell::new(|| Hashes::of(after, |map, all| all.push(map.content_hash)));
    let variants = LazyCell::new(|| Variants::new(before, after, &changes));
    visit_maps(before, |map| {
        let maps_here = changes.get(map_key(map.path));
        // A field that is renamed with `alias` changes the path of every map within it. Such a map
        // has merely moved if its content still occurs in `after`.
        let has_moved = || !maps_here.remains && contents.count(map.content_hash) > 0;
        if changes.get(identity(map)).lost <= 0 || has_moved() {
            return;
        }
        let labels_hash = LazyCell::new(|| labels_hash(map));
        for field in map.fields() {
            let fields_here = changes.get(field.path);
            let more_lacking = i64::from(fields_here.lost) - i64::from(maps_here.lost);
            let is_missing = !fields_here.remains
                || (more_lacking > 0
                    && more_lacking > variants.skipped.count(field.path) as i64
                    && !variants.write(map, context(&field, *labels_hash)));
            if is_missing {
                let Missing { starts, maps } = &mut missing[usize::from(field.is_none)];
                starts.push(field.bytes.start);
                if maps.last() != Some(&map.bytes) {
                    maps.push(map.bytes.clone());
                }
            }
        }
    });
    Some(missing)
}

/// Returns a hash that equal maps at one path share.
fn identity(map: &Map<'_, '_>) -> u64 {
    combine(map.path, map.content_hash)
}

fn labels_hash(map: &Map<'_, '_>) -> u64 {
    sum(map.fields().map(|field| field.label_hash()))
}

/// Returns a hash of the field's path and of its sibling fields' names and string values, which
/// distinguishes the variants of an enum. `labels_hash` is the `labels_hash` of the field's map.
fn context(field: &Field<'_>, labels_hash: u64) -> u64 {
    combine(field.path, labels_hash.wrapping_sub(field.label_hash()))
}

/// How the number of maps or fields with one hash key differs between the original encoding and the
/// re-encoded value.
#[derive(Clone, Copy, Default)]
struct Change {
    /// The count in the original encoding minus the count after re-encoding. The latter excludes
    /// the fields that `skip_serializing_if` omits.
    lost: i32,
    /// True if the key still occurs after re-encoding, even if only as a field that
    /// `skip_serializing_if` omits.
    remains: bool,
}

/// The `Change` for each hash key of the original encoding. A map has two keys: [`identity`] hashes
/// its path and content, and [`map_key`] only its path. A field's key is its path.
struct Changes {
    /// The keys of the original encoding, sorted and without duplicates.
    keys: Vec<u64>,
    /// The change of each of `keys`.
    changes: Vec<Change>,
}

impl Changes {
    /// Compares the original encoding `before`, which `summary` describes, with its re-encoding.
    fn between(before: &[u8], summary: Summary, after: &[u8]) -> Self {
        let mut keys = Vec::with_capacity(2 * summary.maps + summary.fields);
        visit_maps(before, |map| {
            keys.extend([identity(map), map_key(map.path)]);
            keys.extend(map.fields().map(|field| field.path));
        });
        keys.sort_unstable();
        let runs = keys.chunk_by(u64::eq);
        let mut changes = Vec::with_capacity(runs.clone().count());
        changes.extend(runs.map(|run| Change { lost: run.len() as i32, remains: false }));
        keys.dedup();
        keys.shrink_to_fit();
        visit_maps(after, |map| {
            let fields = map.fields().map(|field| (field.path, i32::from(!field.is_skipped)));
            for (key, count) in fields.chain([(identity(map), 1), (map_key(map.path), 1)]) {
                if let Ok(index) = keys.binary_search(&key) {
                    let lost = changes[index].lost.wrapping_sub(count);
                    changes[index] = Change { lost, remains: true };
                }
            }
        });
        Self { keys, changes }
    }

    /// Returns the change of a key, or the default if the original encoding lacks the key.
    fn get(&self, key: u64) -> Change {
        self.keys.binary_search(&key).map(|index| self.changes[index]).unwrap_or_default()
    }
}

/// A sorted multiset of hashes.
struct Hashes(Vec<u64>);

impl Hashes {
    /// Collects the hashes that `add` pushes for each map.
    fn of(bytes: &[u8], mut add: impl FnMut(&Map<'_, '_>, &mut Vec<u64>)) -> Self {
        let mut hashes = Vec::new();
        visit_maps(bytes, |map| add(map, &mut hashes));
        hashes.shrink_to_fit();
        hashes.sort_unstable();
        Self(hashes)
    }

    fn count(&self, hash: u64) -> usize {
        self.0.partition_point(|it| *it <= hash) - self.0.partition_point(|it| *it < hash)
    }
}

/// Lookup tables for partly lost fields: those that re-encoding removes from only some of the maps
/// at a path. The tables tell which enum variants still write such a field.
struct Variants {
    /// The field's path for each case where `skip_serializing_if` omits a partly lost field from a
    /// map that re-encoding has changed. A field is partly lost if only some maps have lost it.
    skipped: Hashes,
    /// Hashes from the re-encoded value. For each map, this holds its scope: a hash of its path and
    /// its enclosing maps' strings. For each field that only some maps have lost, it holds the
    /// field's `context` hash, both alone and combined with its map's scope.
    written: Hashes,
    /// The hashes of each map's enclosing strings, such as enum tags, in the original encoding.
    scopes: Scopes,
}

impl Variants {
    fn new(before: &[u8], after: &[u8], changes: &Changes) -> Self {
        let is_in_doubt = |map: &Map<'_, '_>, field: &Field<'_>| {
            let fields_here = changes.get(field.path);
            fields_here.remains && fields_here.lost > changes.get(map_key(map.path)).lost
        };
        let skipped = Hashes::of(after, |map, all| {
            let copies = changes.get(identity(map));
            if copies.lost != 0 || !copies.remains {
                let fields = map.fields().filter(|it| it.is_skipped && is_in_doubt(map, it));
                all.extend(fields.map(|field| field.path));
            }
        });
        let scopes = Scopes::of(after);
        let written = Hashes::of(after, |map, all| {
            let mut fields = map.fields().filter(|field| is_in_doubt(map, field)).peekable();
            let scope = scopes.get(map);
            all.push(scope);
            let labels_hash = fields.peek().map_or(0, |_| labels_hash(map));
            for context in fields.map(|field| context(&field, labels_hash)) {
                all.extend([context, combine(scope, context)]);
            }
        });
        drop(scopes);
        Self { skipped, written, scopes: Scopes::of(before) }
    }

    /// Returns whether the enum variant of `map` still writes a field after re-encoding. `context`
    /// is the hash of that field's path and sibling fields.
    fn write(&self, map: &Map<'_, '_>, context: u64) -> bool {
        // A variant's tag may be in an enclosing map, so match the scope (the enclosing maps'
        // strings) too. If decoding has changed those strings, match the context alone.
        let scope = self.scopes.get(map);
        let key = if self.written.count(scope) > 0 { combine(scope, context) } else { context };
        self.written.count(key) > 0
    }
}

/// For each map by index, a hash of its string fields and of those of all enclosing maps. These
/// include the tags of enums.
struct Scopes(Vec<u64>);

impl Scopes {
    fn of(bytes: &[u8]) -> Self {
        let mut hashes = vec![0; Summary::of(bytes).map_or(0, |summary| summary.maps)];
        let mut outers = vec![usize::MAX; hashes.len()];
        visit_maps(bytes, |map| {
            let strings = map.fields().filter(|field| field.string.is_some());
            hashes[map.index] = sum(strings.map(|field| field.label_hash()));
            outers[map.index] = map.outer.unwrap_or(usize::MAX);
        });
        for (index, outer) in outers.into_iter().enumerate() {
            hashes[index] = combine(hashes.get(outer).copied().unwrap_or(0), hashes[index]);
        }
        Self(hashes)
    }

    /// Returns the scope of a map: a hash of its path, and of the strings of all enclosing maps.
    fn get(&self, map: &Map<'_, '_>) -> u64 {
        combine(map_key(map.path), map.outer.map_or(0, |outer| self.0[outer]))
    }
}
