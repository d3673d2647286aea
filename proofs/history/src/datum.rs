//! Parsed values in a normal form, so that different spellings of one value compare equal.

use std::fmt;
use std::sync::Arc;

use crate::value::Value;

/// The maximum number of characters that a value prints before it is shortened.
const PRINTED: usize = 80;

/// An EDN or JSON value. Unlike [`Value`], it distinguishes all numbers from strings, and maps and
/// sets from lists.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Datum {
    #[default]
    Nil,
    Bool(bool),
    Int(i64),
    /// A number that is not an `i64`, as an exact, normalized string.
    Number(Arc<str>),
    /// A string, a character, a keyword or a symbol.
    Text(Arc<str>),
    List(Arc<[Datum]>),
    /// The elements of a set, sorted.
    Set(Arc<[Datum]>),
    /// The `[key value]` pairs of a map, sorted.
    Map(Arc<[Datum]>),
}

impl Datum {
    pub(crate) fn text(&self) -> Option<&str> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }

    pub(crate) fn list(&self) -> Option<&[Self]> {
        if let Self::List(list) = self { Some(list) } else { None }
    }

    pub(crate) fn pair(&self) -> Option<&[Self; 2]> {
        self.list()?.try_into().ok()
    }

    /// Returns the members of any collection.
    pub(crate) fn members(&self) -> &[Self] {
        match self {
            Self::List(all) | Self::Set(all) | Self::Map(all) => all,
            _ => &[],
        }
    }

    pub(crate) fn is_nil(&self) -> bool {
        matches!(self, Self::Nil)
    }

    /// Returns whether this result only acknowledges an operation: `nil`, `true`, or `"ok"` in any
    /// letter case.
    pub(crate) fn is_acknowledgement(&self) -> bool {
        matches!(self, Self::Nil | Self::Bool(true))
            || self.text().is_some_and(|text| text.eq_ignore_ascii_case("ok"))
    }

    /// Returns whether this result of an update is more than a flag, an acknowledgement or a copy
    /// of the `argument`.
    pub(crate) fn says_more(&self, argument: &Self) -> bool {
        !self.is_acknowledgement() && ![argument, &Self::Bool(false)].contains(&self)
    }

    /// Converts to the public form of a [`Value`]. This is lossy: `1.5` and `"1.5"` become equal.
    pub(crate) fn plain(&self) -> Value {
        match self {
            Self::Nil => Value::Nil,
            Self::Bool(flag) => Value::Bool(*flag),
            Self::Int(number) => Value::Int(*number),
            Self::Number(text) | Self::Text(text) => Value::Text(Arc::clone(text)),
            _ => Value::List(self.members().iter().map(Self::plain).collect()),
        }
    }

    /// Converts to a `Value` for the search, without loss. Each collection and each `Number`
    /// becomes a list whose first element is a tag, so different data stay different.
    pub(crate) fn exact(&self) -> Value {
        let tag = match self {
            Self::Number(_) => self.plain(),
            Self::List(_) => Value::Nil,
            Self::Set(_) => Value::Bool(false),
            Self::Map(_) => Value::Bool(true),
            _ => return self.plain(),
        };
        Value::List([tag].into_iter().chain(self.members().iter().map(Self::exact)).collect())
    }

    /// Estimates the bytes on the heap.
    pub(crate) fn weight(&self) -> usize {
        match self {
            Self::Nil | Self::Bool(_) | Self::Int(_) => 0,
            Self::Number(text) | Self::Text(text) => 32 + text.len(),
            _ => self.members().iter().fold(32, |sum, one| sum + size_of::<Self>() + one.weight()),
        }
    }

    /// Formats the value as a name, without quotes around strings.
    pub(crate) fn name(&self) -> String {
        shorten(self.plain().to_string())
    }

    fn edn(&self) -> String {
        let join = |all: &[Self]| all.iter().map(Self::edn).collect::<Vec<_>>().join(" ");
        match self {
            Self::Text(text) => format!("{text:?}"),
            Self::List(all) => format!("[{}]", join(all)),
            Self::Set(all) => format!("#{{{}}}", join(all)),
            Self::Map(all) => {
                let pairs: Vec<_> = all.iter().map(|pair| join(pair.members())).collect();
                format!("{{{}}}", pairs.join(", "))
            }
            _ => self.plain().to_string(),
        }
    }
}

fn shorten(text: String) -> String {
    if text.chars().nth(PRINTED).is_none() {
        return text;
    }
    let head = text.floor_char_boundary(PRINTED / 2);
    let tail = text.ceil_char_boundary(text.len() - PRINTED / 2);
    format!("{}…{}", &text[..head], &text[tail..])
}

/// Prints EDN for a terminal: control characters are escaped, and a long value loses its middle.
impl fmt::Display for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&shorten(self.edn()))
    }
}

impl From<&str> for Datum {
    fn from(text: &str) -> Self {
        Self::Text(text.into())
    }
}
