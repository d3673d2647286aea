//! The structure of the values that a history writes: collection kinds, depths and field names.

use std::mem::{Discriminant, discriminant};

use rustc_hash::FxHashSet;

use crate::datum::Datum;
use crate::interpreting::request::Request;
use crate::object::Function;

/// A summary of the structure of the written values, against which results are compared.
#[derive(Debug, Default)]
pub(crate) struct Written {
    /// The collection kinds and nesting depths of the written values, with `None` for scalars.
    outlines: FxHashSet<Outline>,
    /// The [field names](fields) of the values that are maps.
    fields: FxHashSet<Datum>,
}

/// The kind and the nesting depth of a collection, or `None` for a scalar.
type Outline = Option<(Discriminant<Datum>, usize)>;

impl Written {
    /// Collects the values that the operations write, or have tried to write.
    pub(crate) fn by(requests: &[Request]) -> Self {
        let mut written = Self::default();
        for request in requests {
            let input = &request.input;
            match request.function() {
                Function::Txn => steps(request, true).for_each(|value| written.add(value)),
                Function::Cas => input.members().iter().skip(1).for_each(|new| written.add(new)),
                Function::Read | Function::Get | Function::Dequeue => {}
                Function::Acquire | Function::Release => {}
                _ => written.add(input),
            }
        }
        written
    }

    pub(super) fn is_empty(&self) -> bool {
        self.outlines.is_empty()
    }

    pub(super) fn add(&mut self, value: &Datum) {
        if !value.is_nil() {
            self.outlines.insert(outline(value));
            self.fields.extend(fields(value).cloned());
        }
    }

    pub(super) fn has_shape_of(&self, value: &Datum) -> bool {
        self.outlines.contains(&outline(value)) && fields(value).all(|it| self.fields.contains(it))
    }
}

fn outline(value: &Datum) -> Outline {
    fn depth(value: &Datum) -> usize {
        let is_collection = matches!(value, Datum::List(_) | Datum::Set(_) | Datum::Map(_));
        usize::from(is_collection) + value.members().iter().map(depth).max().unwrap_or(0)
    }
    // A map stores its entries as pairs, so a flat map has depth 2. An empty map gets depth 2 too.
    let least = if matches!(value, Datum::Map(_)) { 2 } else { 0 };
    Some((discriminant(value), depth(value).max(least))).filter(|(_, depth)| *depth > 0)
}

/// Returns the field names of a map. A key that is not a string, a keyword or a symbol is data, and
/// is yielded as `nil`.
fn fields(value: &Datum) -> impl Iterator<Item = &Datum> {
    let entries = if let Datum::Map(entries) = value { &entries[..] } else { &[] };
    entries.iter().filter_map(Datum::pair).map(|[key, _]| key.text().map_or(&Datum::Nil, |_| key))
}

/// Returns the values that a transaction writes if `writes` is true, or else those that it reads.
pub(super) fn steps(request: &Request, writes: bool) -> impl Iterator<Item = &Datum> {
    let answer = request.answer.as_ref().filter(|answer| answer.list().is_some());
    answer.unwrap_or(&request.input).members().iter().filter_map(move |step| match step.list()? {
        [name, _, value] if matches!(name.text(), Some("w" | "write")) == writes => Some(value),
        _ => None,
    })
}
