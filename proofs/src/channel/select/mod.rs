//! The checks of `select` over several channels, with deadlines, closing and dropped handles.

mod bugs;
mod mapping;
mod scenarios;
mod words;

use bisim_models::channel::select::Select;

use crate::channel::timeouts;
use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

pub use mapping::{Call, SelectMapping, SelectStep, Selecting};
pub use scenarios::{Capacities, Handles, StdHandles, Users};

pub(crate) const ENTRY: Entry =
    Entry::new(target).with_rewording(words::reword).with_words_of_code(&words::CODE);

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "select over several sends and receives, with deadlines and dropped handles",
        papers: &[
            "The Go Programming Language Specification, Select statements",
            "Vyukov, Go channels on steroids, 2014",
        ],
        files: &["models/src/channel/select.rs", "impls/src/channel/select/mod.rs"],
        systems: vec![Threads::<Selecting>::boxed(), Box::new(timeouts::SELECT)],
        bugs: bugs::bugs(),
        ..Target::of::<Select>("channel")
    }
}
