//! The permits: a weighted FIFO semaphore.

pub(super) mod bugs;
mod mapping;
mod scenarios;
pub(super) mod words;

use bisim_models::lock::permits::Permits;

use crate::evidence::Target;
use crate::lock::timeouts;
use crate::shared::entry::Entry;
use crate::threads::{ShippedConstants, Threads};

use mapping::PermitsAlgorithm;

pub(crate) const ENTRY: Entry = Entry::new(target).with_rewording(words::reword).with_atomics(&[
    "the inner mutex",
    "the count of free permits",
    "the ticket count",
    "eventcount {}",
]);

fn target() -> Target {
    Target {
        title: "a weighted FIFO semaphore with RAII guards",
        papers: &[
            "Dijkstra, Cooperating Sequential Processes (EWD 123), 1965",
            "The Go Authors, golang.org/x/sync/semaphore, 2017",
        ],
        files: &[
            "models/src/lock/permits/mod.rs",
            "impls/src/lock/permits/raw.rs",
            "impls/src/lock/permits/mod.rs",
            "benches/lock.rs",
        ],
        systems: vec![
            Threads::<PermitsAlgorithm>::boxed(),
            ShippedConstants::<PermitsAlgorithm>::boxed(),
            Box::new(timeouts::PERMITS),
        ],
        bugs: bugs::bugs(),
        ..Target::of::<Permits>("lock")
    }
}
