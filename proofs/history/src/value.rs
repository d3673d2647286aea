//! The values in a history.

use std::fmt;
use std::sync::Arc;

/// A JSON or EDN value in a history, such as a key, an argument or a result. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value {
    /// `nil` or `null`.
    #[default]
    Nil,
    /// `true` or `false`.
    Bool(bool),
    /// An integer that fits in 64 bits.
    Int(i64),
    /// A string, a keyword, or the digits of a number that is not a 64-bit integer.
    Text(Arc<str>),
    /// A list, the sorted elements of a set, or the sorted `[key value]` pairs of a map.
    List(Arc<[Value]>),
}

impl Value {
    /// Estimates the bytes on the heap that a state does not share with the state before it.
    pub(crate) fn weight(&self) -> usize {
        match self {
            Self::Text(text) => 32 + text.len(),
            Self::List(list) => 96 + size_of_val(&**list),
            _ => 0,
        }
    }

    /// Returns the string of a [`Value::Text`], or `None` for any other value.
    pub fn text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Returns the elements of a [`Value::List`], or an empty slice for any other value.
    pub fn list(&self) -> &[Value] {
        match self {
            Self::List(list) => list,
            _ => &[],
        }
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.into())
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Int(number)
    }
}

impl From<Vec<Value>> for Value {
    fn from(list: Vec<Value>) -> Self {
        Self::List(list.into())
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Bool(flag) => flag.fmt(f),
            Self::Int(number) => number.fmt(f),
            Self::Text(text) => text.escape_debug().fmt(f),
            Self::List(list) => {
                f.write_str("[")?;
                for (place, value) in list.iter().enumerate() {
                    write!(f, "{}{value}", if place == 0 { "" } else { " " })?;
                }
                f.write_str("]")
            }
        }
    }
}
