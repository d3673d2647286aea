//! The known bug of the abstract lock.

use bisim_models::classics::mutual_exclusion::abstract_lock::{AbstractLock, Action, Pc};
use bisim_models::common::Disabled;

use crate::checker::Mutation;
use crate::evidence::{Bug, explored, known};

pub(super) fn bugs() -> Vec<Bug> {
    vec![test_then_set()]
}

/// Splits `await l = 1; l := 0` into two steps. The mutant's `memory` has one bit per process, set
/// once the process has seen the lock free.
fn test_then_set() -> Bug {
    let model = Mutation::remembering(|_: &AbstractLock, state, action, memory| {
        let &Action::L1(process) = action else { return None };
        let seen = 1 << process;
        let here = state.pc[usize::from(process)] == Pc::L1;
        Some(match (here, memory & seen != 0) {
            (false, _) => Err(Disabled("the process is at another label")),
            (true, true) => {
                let mut next = state.clone();
                next.lock = false;
                next.pc[usize::from(process)] = Pc::Cs;
                Ok((next, memory & !seen))
            }
            (true, false) if state.lock => Ok((state.clone(), memory | seen)),
            (true, false) => Err(Disabled("the lock is taken")),
        })
    })
    .with_flags(&["saw_free"]);
    known("classics/test-then-set", "L1")
        .title("a process tests the lock and sets it in two separate steps")
        .source("Dijkstra 1965; Lock.tla, where l1 is one step")
        .killed_by([explored(model, "mutual exclusion")])
}
