//! Looks up the fields of a map by name, ignoring case and separators.

use std::fmt;

use crate::datum::Datum;

pub(crate) type Names = &'static [&'static str];

/// The suffixes that the name of a time field may have, as in `start_ns`.
pub(crate) const UNITS: Names =
    &["", "time", "timestamp", "at", "ts", "sec", "ms", "us", "ns", "millis", "micros", "nanos"];

/// A field of a map. It prints as the file spells it, with its value.
#[derive(Clone)]
pub(crate) struct Field {
    /// The [normalized](normalize) name.
    pub(crate) name: String,
    /// The name as the file spells it.
    pub(crate) spelling: Datum,
    pub(crate) value: Datum,
}

impl Field {
    pub(crate) fn new([name, value]: &[Datum; 2]) -> Self {
        let normalized = normalize(name.text().unwrap_or_default());
        Self { name: normalized, spelling: name.clone(), value: value.clone() }
    }

    pub(crate) fn is(&self, names: Names) -> bool {
        names.contains(&self.name.as_str())
    }

    /// Estimates the bytes that the field takes.
    pub(crate) fn weight(&self) -> usize {
        size_of::<Self>() + 2 * self.spelling.weight() + self.value.weight()
    }
}

impl fmt::Display for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.spelling.name(), self.value)
    }
}

/// The fields of a map that have not been read yet.
#[derive(Default)]
pub(crate) struct Fields(pub(crate) Vec<Field>);

impl Fields {
    /// Builds the fields from alternating names and values.
    pub(crate) fn new(all: &[Datum]) -> Self {
        Self(all.as_chunks().0.iter().map(Field::new).collect())
    }

    /// Returns the fields of a nested map; `None` for any other value.
    pub(crate) fn within(value: &Datum) -> Option<Self> {
        let Datum::Map(pairs) = value else { return None };
        Some(Self(pairs.iter().filter_map(Datum::pair).map(Field::new).collect()))
    }

    /// Removes and returns the field that has one of `names`. Earlier names take precedence.
    pub(crate) fn take_field(&mut self, names: Names) -> Result<Option<Field>, String> {
        let place = |name: &&str| self.0.iter().position(|field| field.name == *name);
        names.iter().find_map(place).map(|at| self.remove(at)).transpose()
    }

    /// Like [`take_field`](Self::take_field), but returns only the value.
    pub(crate) fn take(&mut self, names: Names) -> Result<Option<Datum>, String> {
        Ok(self.take_field(names)?.map(|field| field.value))
    }

    /// Removes the field at index `at`. Fails if another field has its name but a different value.
    pub(crate) fn remove(&mut self, at: usize) -> Result<Field, String> {
        let field = self.0.remove(at);
        if self.0.iter().any(|other| other.name == field.name && other.value != field.value) {
            let name = field.spelling.name();
            return Err(format!(
                "the field `{name}` appears twice with different values: remove one"
            ));
        }
        Ok(field)
    }

    /// Returns the printable names of the fields that are [set](is_set).
    pub(crate) fn names(&self) -> impl Iterator<Item = String> {
        self.0.iter().filter(|field| is_set(&field.value)).map(|field| field.spelling.name())
    }
}

/// Returns a name in lower case and without separators: `Timed_Out?` becomes `timedout`.
pub(crate) fn normalize(name: &str) -> String {
    let letters = name.chars().filter(|letter| !"_-? ".contains(*letter));
    letters.map(|letter| letter.to_ascii_lowercase()).collect()
}

/// Returns whether a value differs from the zero values, which Go writes for unused fields.
pub(crate) fn is_set(value: &Datum) -> bool {
    !matches!(value, Datum::Nil | Datum::Bool(false) | Datum::Int(0)) && value.text() != Some("")
}
