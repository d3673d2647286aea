//! The maps and fields of an encoded value, in a form that does not depend on their order.
//!
//! The encoding does not tell a set from a list, so the order of every sequence is ignored.

use std::ops::Range;

use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::Token;
use super::read::Reader;

/// A hash of the field names that lead to a value. The elements of a sequence share their path, and
/// so do the entries of a map whose keys are not strings.
pub(super) type Path = u64;

/// A struct or a map.
#[derive(Default)]
pub(super) struct Map {
    pub(super) path: Path,
    pub(super) bytes: Range<usize>,
    pub(super) content_hash: u64,
    pub(super) names_hash: u64,
    /// The sum of the fields' [`Field::label_hash`].
    labels_hash: u64,
    /// The same sum over the fields whose values are strings.
    strings_hash: u64,
    /// A hash of the path, and of the strings of all enclosing maps, which include their enum tags.
    pub(super) scope_hash: u64,
    /// The hash of the first field's value if that is a string, as the tag of an enum is.
    pub(super) tag_hash: Option<u64>,
    /// The index of the enclosing field in [`Outline::fields`].
    pub(super) parent: Option<usize>,
}

/// An entry whose key is a string.
pub(super) struct Field<'a> {
    pub(super) name: &'a str,
    pub(super) path: Path,
    /// The key and the value.
    pub(super) bytes: Range<usize>,
    /// A hash of the name, and of the value if that is a string.
    label_hash: u64,
    pub(super) is_none: bool,
    /// True if `skip_serializing_if` omits the field. It is then no part of any hash.
    pub(super) is_skipped: bool,
    /// The index of the enclosing map in [`Outline::maps`].
    pub(super) map: usize,
}

/// The structure of an encoded value. Maps and fields are in the order of the bytes.
#[derive(Default)]
pub(super) struct Outline<'a> {
    pub(super) maps: Vec<Map>,
    pub(super) fields: Vec<Field<'a>>,
    /// The bytes of the key and of the value of each entry whose key is not a scalar.
    pub(super) compound_entries: Vec<(Range<usize>, Range<usize>)>,
}

/// The content of an encoded value, apart from order. It needs far less memory than an [`Outline`].
#[derive(PartialEq, Eq)]
pub(super) struct Summary {
    content_hash: u64,
    pub(super) fields: usize,
}

impl Summary {
    /// Returns `None` if the bytes are malformed.
    pub(super) fn of(bytes: &[u8]) -> Option<Self> {
        let mut walk = Walk { keeps_outline: false, ..Walk::new(bytes) };
        Some(Self { content_hash: walk.value(0, None)?, fields: walk.fields })
    }
}

impl<'a> Outline<'a> {
    /// Returns `None` if the bytes are malformed.
    pub(super) fn of(bytes: &'a [u8]) -> Option<Self> {
        let mut walk = Walk::new(bytes);
        walk.value(0, None)?;
        let Outline { maps, fields, .. } = &mut walk.outline;
        for index in 0..maps.len() {
            let outer = maps[index].parent.map(|parent| &maps[fields[parent].map]);
            let outer_hash = outer.map_or(0, |map| combine(map.scope_hash, map.strings_hash));
            maps[index].scope_hash = combine(maps[index].path, outer_hash);
        }
        Some(walk.outline)
    }

    /// Returns a hash of the field's path, and of the names and strings beside the field. These
    /// tell the variants of an enum apart.
    pub(super) fn context(&self, field: &Field<'_>) -> u64 {
        combine(field.path, self.maps[field.map].labels_hash.wrapping_sub(field.label_hash))
    }

    /// Returns the fields that enclose `field`, from the innermost to the outermost.
    pub(super) fn ancestors(&self, field: &Field<'_>) -> impl Iterator<Item = &Field<'a>> {
        let parent = |map: usize| self.maps[map].parent.map(|index| &self.fields[index]);
        std::iter::successors(parent(field.map), move |field| parent(field.map))
    }
}

fn combine(first: u64, second: u64) -> u64 {
    xxh3_64_with_seed(&second.to_le_bytes(), first)
}

/// A pass over bytes that serde has already read or written, which bounds the recursion.
struct Walk<'a> {
    bytes: &'a [u8],
    reader: Reader<'a>,
    outline: Outline<'a>,
    /// If false, `outline` holds only the maps and fields that enclose the position.
    keeps_outline: bool,
    /// The number of fields so far, without the skipped ones.
    fields: usize,
}

impl<'a> Walk<'a> {
    fn new(bytes: &'a [u8]) -> Self {
        let (reader, outline) = (Reader::new(bytes, 0), Outline::default());
        Self { bytes, reader, outline, keeps_outline: true, fields: 0 }
    }

    fn position(&self) -> usize {
        self.bytes.len() - self.reader.rest.len()
    }

    /// Consumes the next token if it is `End`, and returns whether it was.
    fn take_end(&mut self) -> Option<bool> {
        Some(matches!(self.reader.peek().ok()?, Token::End) && self.reader.take().is_ok())
    }

    /// Consumes a value, and returns its hash.
    fn value(&mut self, path: Path, parent: Option<usize>) -> Option<u64> {
        let start = self.position();
        let token = self.reader.take().ok()?;
        let token_hash = xxh3_64(&self.bytes[start..self.position()]);
        let mut sum = 0_u64;
        match token {
            Token::Some => sum = self.value(path, parent)?,
            Token::Seq => {
                while !self.take_end()? {
                    sum = sum.wrapping_add(self.value(path, parent)?);
                }
            }
            Token::Map => {
                let (index, fields) = (self.outline.maps.len(), self.outline.fields.len());
                self.outline.maps.push(Map { path, parent, ..Map::default() });
                while !self.take_end()? {
                    sum = sum.wrapping_add(self.entry(index)?);
                    if !self.keeps_outline {
                        self.outline.fields.truncate(fields);
                    }
                }
                self.outline.maps[index].bytes = start..self.position();
                self.outline.maps[index].content_hash = sum;
                if !self.keeps_outline {
                    self.outline.maps.pop();
                }
            }
            _ => {}
        }
        Some(combine(token_hash, sum))
    }

    /// Consumes an entry of the map with the index `map`, and returns its hash.
    fn entry(&mut self, map: usize) -> Option<u64> {
        let Map { path, parent, .. } = self.outline.maps[map];
        let (key, start) = (self.reader.peek().ok()?, self.position());
        let key_hash = self.value(combine(path, 0), parent)?;
        let Token::Str(name) = key else {
            let key_end = self.position();
            let value_hash = self.value(combine(path, 1), parent)?;
            if self.keeps_outline && matches!(key, Token::Some | Token::Seq | Token::Map) {
                self.outline.compound_entries.push((start..key_end, key_end..self.position()));
            }
            return Some(combine(key_hash, value_hash));
        };
        let (path, index) = (combine(path, key_hash), self.outline.fields.len());
        let token = self.reader.peek().ok()?;
        let (is_none, is_skipped) = (matches!(token, Token::None), self.take_end()?);
        let bytes = start..self.position();
        self.outline.fields.push(Field {
            name,
            path,
            bytes,
            label_hash: 0,
            is_none,
            is_skipped,
            map,
        });
        if is_skipped {
            return Some(0);
        }
        self.fields += 1;
        let value_hash = self.value(path, Some(index))?;
        self.outline.fields[index].bytes.end = self.position();
        let string_hash = matches!(token, Token::Str(_)).then_some(value_hash);
        let label_hash = combine(key_hash, string_hash.unwrap_or(0));
        self.outline.fields[index].label_hash = label_hash;
        let map = &mut self.outline.maps[map];
        if map.names_hash == 0 {
            map.tag_hash = string_hash;
        }
        if string_hash.is_some() {
            map.strings_hash = map.strings_hash.wrapping_add(label_hash);
        }
        map.labels_hash = map.labels_hash.wrapping_add(label_hash);
        map.names_hash = map.names_hash.wrapping_add(key_hash);
        Some(combine(key_hash, value_hash))
    }
}
