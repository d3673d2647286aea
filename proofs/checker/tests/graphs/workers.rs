//! The workers of one process share a search.

use std::collections::HashSet;
use std::sync::{Arc, Condvar, Mutex};
use std::thread::{self, ThreadId};
use std::time::Duration;

use bisim_checker::{Classes, check};
use stateright::Model;

use super::graph::with_workers;

const WORKERS: usize = 4;
const WIDTH: u32 = 20_000;

/// State 0 leads to the states from 1 to `WIDTH`. Each of these leads to two of `WIDTH` more, so
/// that workers race for the same states. A worker that explores a state of the second level blocks
/// until every worker has such a state.
#[derive(Default)]
struct Wide {
    workers: Mutex<HashSet<ThreadId>>,
    has_come: Condvar,
}

impl Wide {
    fn wait_for_all(&self) {
        let mut workers = self.workers.lock().expect("no worker has given up");
        workers.insert(thread::current().id());
        self.has_come.notify_all();
        let minute = Duration::from_secs(60);
        let waited = self.has_come.wait_timeout_while(workers, minute, |all| all.len() < WORKERS);
        assert!(waited.is_ok_and(|(_, wait)| !wait.timed_out()), "a worker has got no state");
    }
}

impl Model for Wide {
    type State = u32;
    type Action = u32;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, &state: &u32, actions: &mut Vec<u32>) {
        match state {
            0 => actions.extend(1..=WIDTH),
            1..=WIDTH => {
                self.wait_for_all();
                actions.extend([WIDTH + state, 2 * WIDTH + 1 - state]);
            }
            _ => {}
        }
    }

    fn next_state(&self, _: &u32, next: u32) -> Option<u32> {
        Some(next)
    }
}

#[test]
fn all_workers_explore_the_states_that_one_has_found_and_each_state_once() {
    let classes = Classes::one("edge").stopping_anywhere();
    let found = check(Arc::new(Wide::default()), &classes, &with_workers(WORKERS));
    let width = u64::from(WIDTH);
    assert_eq!((found.distinct, found.generated, found.depth), (1 + 2 * width, 1 + 3 * width, 3));
}
