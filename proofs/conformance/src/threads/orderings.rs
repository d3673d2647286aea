//! The memory orderings of the implementation, named by their function and operation.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use bisim_loom::sync::probe::{self, SOURCES, Site, Weakening};

use super::{Algorithm, Bounds, Group, Unobserved, explore};

/// An `Acquire`, `Release` or `AcqRel` ordering at one location in the implementation's source.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ordered(Site);

impl Ordered {
    /// Returns each way to weaken this ordering by one level, with the name of the new ordering.
    pub fn weaker(self) -> Vec<(&'static str, Weakening)> {
        let weakening = |name, to| (name, Weakening { site: self.0, to });
        match (self.0.releases, self.0.acquires) {
            (true, true) => vec![
                weakening("Acquire", Ordering::Acquire),
                weakening("Release", Ordering::Release),
            ],
            _ => vec![weakening("Relaxed", Ordering::Relaxed)],
        }
    }

    /// Returns whether the ordering is `Release` or `AcqRel`.
    pub fn releases(self) -> bool {
        self.0.releases
    }

    /// Returns the path of the source file that contains this ordering, relative to `impls/src`.
    pub fn file(self) -> &'static str {
        below_src(self.0.at.file())
    }

    /// Returns the names of the enclosing function and the atomic operation, from the source text.
    fn name(self) -> Option<(&'static str, String)> {
        let (_, source) = SOURCES.iter().find(|(file, _)| *file == self.file())?;
        let (line, column) = (self.0.at.line() as usize, self.0.at.column() as usize);
        let line_start = source.split_inclusive('\n').take(line - 1).map(str::len).sum::<usize>();
        let (before, here) = source.split_at(line_start + column - 1);
        let is_word = |c: char| c.is_alphanumeric() || c == '_';
        let word = |text: &'static str| &text[..text.find(|c| !is_word(c)).unwrap_or(text.len())];
        let function = word(&before[before.rfind("fn ")? + 3..]);
        // Extract the name of the atomic field, without a leading `self.` or `shared.`.
        let path = &before[before.rfind(|c| !is_word(c) && c != '.').map_or(0, |at| at + 1)..];
        let field = path.trim_start_matches("self.").trim_start_matches("shared.");
        let operation = format!("{}{}", field.replace(".0.", "."), word(here));
        Some((function, operation))
    }
}

/// Returns the part of a path after its last `src`, with slashes. `bisim-loom` compiles the
/// library's files through another folder, and a compiler on Windows writes backslashes.
fn below_src(path: &'static str) -> &'static str {
    // The result must live as long as the argument, so each path is copied once and kept.
    static WITH_SLASHES: Mutex<BTreeMap<&str, &str>> = Mutex::new(BTreeMap::new());
    let mut paths = WITH_SLASHES.lock().unwrap_or_else(PoisonError::into_inner);
    let path = *paths.entry(path).or_insert_with(|| path.replace('\\', "/").leak());
    path.rsplit_once("src/").map_or(path, |(_, file)| file)
}

impl fmt::Display for Ordered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let order = match (self.0.releases, self.0.acquires) {
            (true, true) => "AcqRel",
            (true, false) => "Release",
            _ => "Acquire",
        };
        let failure = if self.0.failure { ", on failure" } else { "" };
        match self.name() {
            Some((function, operation)) => {
                write!(f, "{order}{failure} of {operation} in {function}, {}", self.file())
            }
            None => write!(f, "{order}{failure} at {}:{}", self.file(), self.0.at.line()),
        }
    }
}

/// Runs the scenarios of `groups`, and returns the non-relaxed memory orderings that the
/// implementation uses, in source order. The list may be incomplete if `interrupt` is set.
pub fn orderings<A: Algorithm>(groups: &[Group<A>], interrupt: &Arc<AtomicBool>) -> Vec<Ordered> {
    probe::take_sites();
    for group in groups {
        // Two preemptions are enough for loom to reach each atomic operation in the source.
        let preemptions = Some(group.preemptions.unwrap_or(2).min(2));
        let bounds = Bounds { preemptions, ..group.bounds(interrupt) };
        for scenario in &group.scenarios {
            explore::<A, A::OnLoom>(scenario, &bounds, None, Unobserved);
        }
    }
    probe::take_sites().into_iter().map(Ordered).collect()
}

#[test]
fn a_file_has_the_same_name_on_every_system() {
    for path in [
        "proofs/loom/src/lock/condvar/waiter.rs",
        r"proofs\loom\src\lock\condvar\waiter.rs",
        r"C:\src\bisim\proofs\loom\../../impls/src\lock\condvar\waiter.rs",
    ] {
        assert_eq!(below_src(path), "lock/condvar/waiter.rs");
    }
}
