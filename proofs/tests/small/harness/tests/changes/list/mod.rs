//! Changes that a reader might make to the small files, each with the verdict that it must get.
//!
//! The build script of `bisim-small-proofs` applies each change to a copy of its file. Unlike a
//! seeded edit, a change may be correct, and may touch several lines.

mod consensus;
mod hash_ring;
mod threads;

/// Returns the changes of the file with this name.
pub(crate) fn of(file: &str) -> &'static [Change] {
    match file {
        "mutex" => threads::MUTEX,
        "counter" => threads::COUNTER,
        "thread_pool" => threads::POOL,
        "paxos" => consensus::PAXOS,
        "raft" => consensus::RAFT,
        _ => hash_ring::RING,
    }
}

pub(crate) struct Change {
    pub(crate) slug: &'static str,
    /// A part of the answer that the test of properties must give.
    pub(crate) answer: &'static str,
    replacements: Replacements,
}

/// Texts that each occur exactly once in the file, with their replacements.
type Replacements = &'static [(&'static str, &'static str)];

const fn correct(slug: &'static str, replacements: Replacements) -> Change {
    Change { slug, answer: "Yes, within these bounds", replacements }
}

const fn failing(slug: &'static str, answer: &'static str, replacements: Replacements) -> Change {
    Change { slug, answer, replacements }
}

impl Change {
    /// Returns the changed source, or a sentence that says why the change does not apply.
    pub(crate) fn apply(&self, source: &str) -> Result<String, String> {
        self.replacements.iter().try_fold(source.to_owned(), |source, (from, to)| {
            match source.matches(from).count() {
                1 => Ok(source.replacen(from, to, 1)),
                count => Err(format!(
                    "the change `{}` does not apply: the file has `{from}` {count} times, not \
                     once. Restore that text, or update \
                     proofs/tests/small/harness/tests/changes/list.",
                    self.slug
                )),
            }
        })
    }
}
