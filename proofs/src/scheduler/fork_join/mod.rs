//! The checks of the executor's calls that wait for tasks: `run`, `join`, `scope`, and handles.

mod bugs;
mod mapping;
mod scenarios;
mod words;

use bisim_models::scheduler::fork_join::ForkJoin;

use crate::evidence::Target;
use crate::shared::entry::Entry;
use crate::threads::Threads;

use mapping::ForkJoinAlgorithm;
pub use scenarios::on_real_threads;

pub(crate) const ENTRY: Entry = Entry::new(target)
    .with_rewording(words::reword)
    .with_words_of_code(&words::CODE)
    .with_exact_sentences();

/// Returns the target: its model, its conformance checks and its seeded bugs.
pub fn target() -> Target {
    Target {
        title: "fork-join and scoped tasks that borrow from the caller",
        papers: &[
            "Blumofe & Leiserson, Scheduling Multithreaded Computations by Work Stealing, 1999",
        ],
        files: &[
            "models/src/scheduler/fork_join.rs",
            "impls/src/scheduler/executor/worker/join.rs",
            "impls/src/scheduler/executor/scope.rs",
            "impls/src/scheduler/executor/latch.rs",
        ],
        systems: vec![Threads::<ForkJoinAlgorithm>::boxed()],
        bugs: bugs::bugs(),
        ..Target::of::<ForkJoin>("scheduler")
    }
}
