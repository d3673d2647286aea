//! The search for a field that a type ignores.
//!
//! The reader cannot tell, because serde copies a tagged, untagged or flattened value whole before
//! it drops a field. So a field is suspect if it is missing when the value is encoded again. An
//! alias is missing too, so the suspect then gets a marked value of an odd shape: the field is
//! ignored if the whole can still be decoded, and the mark is gone afterwards.
//!
//! A type may also write a field that it never reads, such as a cache with `skip_deserializing`. It
//! knows that field, so nothing within the field counts as unknown.

use std::collections::HashSet;
use std::ops::Range;

use serde::Serialize;
use serde::de::DeserializeOwned;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::read::Reader;
use super::write::Writer;
use super::{Token, decode, encode};

/// The bytes that the trials of one value may decode, and the least number of trials.
const TRIAL_BYTES: usize = 16 << 20;
const TRIALS: usize = 8;
const MARK: &str = "\0is this field read?";

/// The unknown fields that count as a loss.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loss {
    AnyField,
    /// All but those whose value is `None`, which a newer type gets back as its default.
    FieldWithValue,
}

/// A named field of a map.
struct Field<'a> {
    name: &'a str,
    path: Path,
    value: Range<usize>,
    is_none: bool,
    /// The position of the enclosing field in the list of fields.
    parent: Option<usize>,
}

/// Two hashes of the way to a value.
#[derive(Clone, Copy, Default)]
struct Path {
    /// Of the keys, and the positions in sequences.
    exact: u64,
    /// Of the keys alone. The elements of a sequence share it.
    keys: u64,
}

impl Path {
    fn element(self, position: u64) -> Self {
        Self { exact: xxh3_64_with_seed(&position.to_le_bytes(), self.exact), ..self }
    }

    fn entry(self, key: &[u8]) -> Self {
        Self { exact: xxh3_64_with_seed(key, self.exact), keys: xxh3_64_with_seed(key, self.keys) }
    }
}

/// Returns the name of a field in `bytes` that the type of `value` does not know. `value` was
/// decoded from these bytes.
pub(crate) fn unknown_field<'a, T: Serialize + DeserializeOwned>(
    bytes: &'a [u8],
    value: &T,
    depth: usize,
    loss: Loss,
) -> Option<&'a str> {
    let again = Writer { bytes: Vec::new(), lists_skipped_fields: true }.finish(value).ok()?;
    let round_trip = |bytes: &[u8], depth| encode(&[], &decode::<T>(bytes, depth).ok()?).ok();
    if again == bytes { None } else { find_ignored(bytes, again, depth, loss, round_trip) }
}

fn find_ignored(
    bytes: &[u8],
    again: Vec<u8>,
    depth: usize,
    loss: Loss,
    round_trip: fn(&[u8], usize) -> Option<Vec<u8>>,
) -> Option<&str> {
    let known: HashSet<_> = fields(&again, depth)?.iter().map(|field| field.path.exact).collect();
    drop(again);
    let marked = encode(&[], &((), [[MARK]])).ok()?;
    let is_ignored = |Field { value, .. }: &Field<'_>| {
        let changed = [&bytes[..value.start], &marked, &bytes[value.end..]].concat();
        let has_mark = |all: Vec<u8>| all.windows(MARK.len()).any(|it| it == MARK.as_bytes());
        round_trip(&changed, depth).is_some_and(|again| !has_mark(again))
    };

    let fields = fields(bytes, depth)?;
    let parent = |field: &Field<'_>| field.parent.map(|position| &fields[position]);
    let mut trials = TRIALS.max(TRIAL_BYTES / bytes.len());
    // The paths that have had their trial, and the names of fields that are written but never read.
    let (mut tried, mut unread) = (HashSet::new(), HashSet::new());
    // The fields with a value come first. So even if the trials run out, `AnyField` finds a field
    // whenever `FieldWithValue` does, and no leader admits a command that would stop it.
    let empty = fields.iter().filter(|field| field.is_none && loss == Loss::AnyField);
    let suspects = fields.iter().filter(|field| !field.is_none).chain(empty);
    for field in suspects.filter(|field| !known.contains(&field.path.exact)) {
        let mut ancestors = std::iter::successors(parent(field), |it| parent(it));
        if ancestors.any(|it| unread.contains(it.name)) || !tried.insert(field.path.keys) {
            continue;
        }
        trials = trials.checked_sub(1)?;
        if is_ignored(field) {
            match parent(field).filter(|parent| is_ignored(parent)) {
                Some(parent) => _ = unread.insert(parent.name),
                None => return Some(field.name),
            }
        }
    }
    None
}

/// Lists the fields of a value. A field comes before those within it.
fn fields(bytes: &[u8], depth: usize) -> Option<Vec<Field<'_>>> {
    let mut walk = Walk { bytes, reader: Reader::new(bytes, 0), fields: Vec::new(), parent: None };
    walk.value(Path::default(), depth)?;
    Some(walk.fields)
}

struct Walk<'a> {
    bytes: &'a [u8],
    reader: Reader<'a>,
    fields: Vec<Field<'a>>,
    /// The position in `fields` of the field that is being walked.
    parent: Option<usize>,
}

impl Walk<'_> {
    fn position(&self) -> usize {
        self.bytes.len() - self.reader.rest.len()
    }

    fn value(&mut self, path: Path, depth: usize) -> Option<()> {
        let token = self.reader.take().ok()?;
        if matches!(token, Token::Some) {
            return self.value(path, depth.checked_sub(1)?);
        } else if !matches!(token, Token::Seq | Token::Map) {
            return Some(());
        }
        let (depth, mut position) = (depth.checked_sub(1)?, 0_u64);
        while !matches!(self.reader.peek().ok()?, Token::End) {
            position += 1;
            match token {
                Token::Map => self.entry(path, depth)?,
                _ => self.value(path.element(position), depth)?,
            }
        }
        self.reader.take().ok().map(drop)
    }

    fn entry(&mut self, parent: Path, depth: usize) -> Option<()> {
        let (key, key_start) = (self.reader.peek().ok()?, self.position());
        self.value(parent, depth)?;
        let start = self.position();
        let path = parent.entry(&self.bytes[key_start..start]);
        let Token::Str(name) = key else { return self.value(path, depth) };
        let slot = self.fields.len();
        let is_none = matches!(self.reader.peek().ok()?, Token::None);
        let outer = self.parent.replace(slot);
        self.fields.push(Field { name, path, value: start..start, is_none, parent: outer });
        self.value(path, depth)?;
        self.parent = outer;
        self.fields[slot].value.end = self.position();
        Some(())
    }
}
