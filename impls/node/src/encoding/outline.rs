//! The maps and fields of an encoded value, in a form that does not depend on their order.
//!
//! The encoding does not distinguish a set from a list, so the hashes ignore the order of every
//! sequence. A list of all maps and fields would be many times as large as the encoded value, so
//! callers visit them one at a time instead.

use std::ops::Range;

use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::Token;
use super::read::Reader;

/// A hash of the field names that lead to a value. The elements of a sequence share their path, and
/// so do the entries of a map whose keys are not strings.
pub(super) type Path = u64;

/// A struct or a map.
pub(super) struct Map<'w, 'a> {
    /// The whole encoded value, to which all ranges refer.
    source: &'a [u8],
    /// The byte range of each entry whose key is a string, a `Some`, a sequence or a map.
    entries: &'w [Range<usize>],
    pub(super) path: Path,
    pub(super) bytes: Range<usize>,
    pub(super) content_hash: u64,
    /// The number of maps that begin before this one.
    pub(super) index: usize,
    /// The `index` of the innermost map that has this map within one of its fields, if any.
    pub(super) outer: Option<usize>,
}

/// An entry whose key is a string.
pub(super) struct Field<'a> {
    pub(super) name: &'a str,
    pub(super) name_hash: u64,
    pub(super) path: Path,
    /// The byte range of the key and the value together.
    pub(super) bytes: Range<usize>,
    /// The value, if it is a string.
    pub(super) string: Option<&'a str>,
    pub(super) is_none: bool,
    /// True if the entry only marks a field that `skip_serializing_if` omits. Such an entry adds
    /// nothing to its map's `content_hash`.
    pub(super) is_skipped: bool,
}

impl<'a> Map<'_, 'a> {
    /// Returns the fields in the order of the bytes, the skipped ones included.
    pub(super) fn fields(&self) -> impl Iterator<Item = Field<'a>> {
        self.entries.iter().filter_map(|entry| Field::read(self.source, entry.clone(), self.path))
    }

    /// Returns the entry whose value contains `position`, unless its key is a string or a scalar.
    pub(super) fn compound_entry_at(&self, position: usize) -> Option<Range<usize>> {
        let entry = self.entries.iter().find(|entry| entry.contains(&position))?;
        let mut key = Walk::new(&self.source[entry.clone()], None);
        let is_field = matches!(key.reader.peek().ok()?, Token::Str(_));
        key.value(0, None)?;
        (!is_field && entry.start + key.position() <= position).then(|| entry.clone())
    }
}

impl<'a> Field<'a> {
    /// Reads an entry of a map at `map_path`. Returns `None` if its key is not a string.
    pub(super) fn read(source: &'a [u8], bytes: Range<usize>, map_path: Path) -> Option<Self> {
        let mut reader = Reader::new(&source[bytes.clone()], 0);
        let Token::Str(name) = reader.take().ok()? else { return None };
        let (name_hash, value) = (xxh3_64(name.as_bytes()), reader.take().ok()?);
        let string = if let Token::Str(string) = value { Some(string) } else { None };
        let (is_none, is_skipped) = (matches!(value, Token::None), matches!(value, Token::End));
        let path = combine(map_path, name_hash);
        Some(Self { name, name_hash, path, bytes, string, is_none, is_skipped })
    }

    /// Returns a hash of the name, and of the value if that is a string. Returns 0 for a field that
    /// `skip_serializing_if` omits.
    pub(super) fn label_hash(&self) -> u64 {
        match self.string {
            Some(string) => xxh3_64_with_seed(string.as_bytes(), self.name_hash),
            None if self.is_skipped => 0,
            None => self.name_hash,
        }
    }
}

/// Hashes and counts that describe an encoded value, ignoring order and skipped fields.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Summary {
    content_hash: u64,
    /// A hash of the paths of all maps and fields.
    pub(super) paths_hash: u64,
    pub(super) maps: usize,
    pub(super) fields: usize,
}

impl Summary {
    /// Summarizes an encoded value. Returns `None` if a token is malformed or missing.
    pub(super) fn of(bytes: &[u8]) -> Option<Self> {
        let mut walk = Walk::new(bytes, None);
        Some(Self { content_hash: walk.value(0, None)?, ..walk.summary })
    }
}

/// Calls `visit` for each map in post-order, so inner maps come first. `bytes` must be well-formed.
pub(super) fn visit_maps<'a>(bytes: &'a [u8], mut visit: impl FnMut(&Map<'_, 'a>)) {
    Walk::new(bytes, Some(&mut visit)).value(0, None);
}

pub(super) fn combine(first: u64, second: u64) -> u64 {
    xxh3_64_with_seed(&second.to_le_bytes(), first)
}

/// Returns a hash of several hashes that does not depend on their order.
pub(super) fn sum(hashes: impl Iterator<Item = u64>) -> u64 {
    hashes.fold(0, u64::wrapping_add)
}

type Visitor<'v, 'a> = &'v mut dyn FnMut(&Map<'_, 'a>);

/// A recursive traversal of an encoded value. It needs no depth limit, because serde has already
/// read or written the same bytes.
struct Walk<'v, 'a> {
    bytes: &'a [u8],
    reader: Reader<'a>,
    visitor: Option<Visitor<'v, 'a>>,
    /// A stack of the [`Map::entries`] read so far in all open maps. Empty without a visitor.
    entries: Vec<Range<usize>>,
    /// The summary of the bytes so far, without its content hash.
    summary: Summary,
}

impl<'v, 'a> Walk<'v, 'a> {
    fn new(bytes: &'a [u8], visitor: Option<Visitor<'v, 'a>>) -> Self {
        let (reader, summary) = (Reader::new(bytes, 0), Summary::default());
        Self { bytes, reader, visitor, entries: Vec::new(), summary }
    }

    fn position(&self) -> usize {
        self.bytes.len() - self.reader.rest.len()
    }

    /// Consumes the value at `path`, and returns its hash. `outer` is the index of the innermost
    /// map that has the value within one of its fields, if any.
    fn value(&mut self, path: Path, outer: Option<usize>) -> Option<u64> {
        let start = self.position();
        let token = self.reader.take().ok()?;
        let token_hash = xxh3_64(&self.bytes[start..self.position()]);
        let mut sum = 0_u64;
        match token {
            Token::Some => sum = self.value(path, outer)?,
            Token::Seq => {
                while !self.reader.take_end() {
                    sum = sum.wrapping_add(self.value(path, outer)?);
                }
            }
            Token::Map => {
                let (index, first) = (self.summary.maps, self.entries.len());
                self.summary.maps += 1;
                self.summary.paths_hash = self.summary.paths_hash.wrapping_add(map_key(path));
                while !self.reader.take_end() {
                    sum = sum.wrapping_add(self.entry(path, index, outer)?);
                }
                let (source, bytes) = (self.bytes, start..self.position());
                if let Some(visit) = &mut self.visitor {
                    let entries = &self.entries[first..];
                    visit(&Map { source, entries, path, bytes, content_hash: sum, index, outer });
                    self.entries.truncate(first);
                }
            }
            _ => return Some(token_hash),
        }
        Some(combine(token_hash, sum))
    }

    /// Consumes an entry of the map with this path, index and outer map, and returns its hash.
    fn entry(&mut self, path: Path, index: usize, outer: Option<usize>) -> Option<u64> {
        let (start, key) = (self.position(), self.reader.take().ok()?);
        let hash = if let Token::Str(name) = key {
            let name_hash = xxh3_64(name.as_bytes());
            let path = combine(path, name_hash);
            if self.reader.take_end() {
                0
            } else {
                self.summary.fields += 1;
                self.summary.paths_hash = self.summary.paths_hash.wrapping_add(path);
                combine(name_hash, self.value(path, Some(index))?)
            }
        } else {
            self.reader.rest = &self.bytes[start..];
            combine(self.value(combine(path, 0), outer)?, self.value(combine(path, 1), outer)?)
        };
        let is_listed = matches!(key, Token::Str(_) | Token::Some | Token::Seq | Token::Map);
        if is_listed && self.visitor.is_some() {
            self.entries.push(start..self.position());
        }
        Some(hash)
    }
}

/// Returns the hash that identifies the maps at `path`. It differs from `path` itself, which
/// identifies the fields at that path, so one table can count both maps and fields.
pub(super) fn map_key(path: Path) -> u64 {
    combine(path, 2)
}
