//! The seeded bugs: one-line edits of the small files.
//!
//! The build script applies each edit to a copy of its file. For each file it defines a macro, such
//! as `raft_copies!`, which takes the name of another macro and calls it once, with all the copies:
//!
//! ```text
//! callback! { (votes_twice, "votes-twice", "/path/to/the/copy.rs") ... }
//! ```
//!
//! The callback compiles a copy with `#[path = $path] mod $name;`. So only the programs that need
//! the copies compile them.
//!
//! An edit no longer applies if you change its line. It then has no copy, and is not in that list.
//! So tests use a second form, `raft_copies!(test each with callback)`. It defines a module for
//! each edit, with the module `copy` and the items of `callback!(copy, "votes-twice")`. If the edit
//! does not apply, its module has a test that fails with the reason instead.
//!
//! Macros such as `raft_changes!` list the copies for `harness/tests/changes` in the same way.

mod counter;
mod hash_ring;
mod mutex;
mod paxos;
mod raft;
mod thread_pool;

/// The small files, in the order of the manual.
pub const FILES: [&File; 6] = [&MUTEX, &COUNTER, &POOL, &PAXOS, &RAFT, &RING];

/// The mutex.
pub const MUTEX: File = File { name: "mutex", edits: mutex::EDITS };
/// The counter.
pub const COUNTER: File = File { name: "counter", edits: counter::EDITS };
/// The thread pool.
pub const POOL: File = File { name: "thread_pool", edits: thread_pool::EDITS };
/// Single-decree Paxos.
pub const PAXOS: File = File { name: "paxos", edits: paxos::EDITS };
/// Raft.
pub const RAFT: File = File { name: "raft", edits: raft::EDITS };
/// The hash ring.
pub const RING: File = File { name: "hash_ring", edits: hash_ring::EDITS };

/// A small file and its seeded bugs.
#[derive(Debug)]
pub struct File {
    /// The name of the file in `impls/small`, without `.rs`.
    pub name: &'static str,
    /// The edits. Their slugs are distinct.
    pub edits: &'static [Edit],
}

impl File {
    /// Returns the edit with this slug.
    pub fn edit(&self, slug: &str) -> Option<&'static Edit> {
        self.edits.iter().find(|edit| edit.slug == slug)
    }
}

/// A bug that replaces a part of one line.
#[derive(Debug, PartialEq, Eq)]
pub struct Edit {
    /// The name of the bug: lowercase words, joined by hyphens.
    pub slug: &'static str,
    /// The text to replace. It occurs exactly once in the file, within one line.
    pub from: &'static str,
    /// The replacement, which has no line break.
    pub to: &'static str,
    /// The title of the rule in the book that the edited code breaks.
    pub rule: &'static str,
    /// One sentence that says what the edited code does.
    pub says: &'static str,
    /// Whether the edited code is still safe, and only fails to make progress.
    pub only_progress: bool,
}

impl Edit {
    /// Returns the edited source, or a sentence that says why the edit does not apply.
    pub fn apply(&self, source: &str) -> Result<String, String> {
        let Self { slug, from, to, .. } = self;
        match source.matches(from).count() {
            1 => Ok(source.replacen(from, to, 1)),
            count => Err(format!(
                "the seeded bug `{slug}` does not apply: the file has `{from}` {count} times, not \
                 once. Restore that line, or update the edit in proofs/tests/small/src/edits."
            )),
        }
    }
}
