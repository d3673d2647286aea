//! The shapes of the values that a history writes.

use std::mem::{Discriminant, discriminant};

use rustc_hash::FxHashSet;

use crate::datum::Datum;
use crate::interpreting::request::Request;
use crate::object::Function;

/// The shapes of some values.
#[derive(Debug, Default)]
pub(crate) struct Written {
    /// The [outline] of each value.
    outlines: FxHashSet<Outline>,
    /// The [field names](fields) of the values that are maps.
    fields: FxHashSet<Datum>,
}

/// The kind of a collection and the depth of its nesting. All other values share `None`.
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
    // An empty map is as deep as a map of numbers, whose entries are pairs.
    let least = if matches!(value, Datum::Map(_)) { 2 } else { 0 };
    Some((discriminant(value), depth(value).max(least))).filter(|(_, depth)| *depth > 0)
}

/// Returns the names of a map's fields. A key that is no text is data, so `nil` stands for it.
fn fields(value: &Datum) -> impl Iterator<Item = &Datum> {
    let entries = if let Datum::Map(entries) = value { &entries[..] } else { &[] };
    entries.iter().filter_map(Datum::pair).map(|[key, _]| key.text().map_or(&Datum::Nil, |_| key))
}

/// Returns the values that the steps of a transaction write, or else those that they read.
pub(super) fn steps(request: &Request, writes: bool) -> impl Iterator<Item = &Datum> {
    let answer = request.answer.as_ref().filter(|answer| answer.list().is_some());
    answer.unwrap_or(&request.input).members().iter().filter_map(move |step| match step.list()? {
        [name, _, value] if matches!(name.text(), Some("w" | "write")) == writes => Some(value),
        _ => None,
    })
}
