//! A task queue with one executor, so that its tasks run in the order in which they leave it.

use std::sync::{Arc, Mutex};

use bisim_shuttle::scheduler::Shutdown::{self, Cancel, Drain};
use bisim_shuttle::scheduler::{SubmitError, TaskQueue};

use crate::specification::{System, check, locked};
use Call::{Len, ShutDown, Submit, TrySubmit};

const CAPACITY: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Call {
    Submit,
    TrySubmit,
    Len,
    ShutDown(Shutdown),
}

#[derive(Clone, Debug, PartialEq)]
enum Reply {
    Accepted,
    Full,
    Closed,
    Length(usize),
    /// The tasks that have run when a shutdown returns.
    Ran(Vec<u8>),
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct State {
    accepted: Vec<u8>,
    /// An upper bound on the queue's length, since the executor may take a task at any time.
    max_len: usize,
    /// Once the queue is closed, a lower bound on the number of tasks that run.
    min_runs: Option<usize>,
}

struct Queue {
    queue: TaskQueue,
    ran: Arc<Mutex<Vec<u8>>>,
}

impl Default for Queue {
    fn default() -> Self {
        Self { queue: TaskQueue::new(1, CAPACITY), ran: Arc::default() }
    }
}

impl System for Queue {
    type Call = Call;
    type Reply = Reply;
    type State = State;

    fn call(&self, _: usize, call: Call, id: u8) -> Reply {
        let ran = Arc::clone(&self.ran);
        let task = move || locked(&ran).push(id);
        let result = match call {
            Submit => self.queue.submit(task),
            TrySubmit => self.queue.try_submit(task),
            Len => return Reply::Length(self.queue.len()),
            ShutDown(how) => {
                self.queue.shutdown(how);
                return Reply::Ran(locked(&self.ran).clone());
            }
        };
        match result {
            Ok(_) => Reply::Accepted,
            Err(SubmitError::Full(_)) => Reply::Full,
            Err(SubmitError::Closed(_)) => Reply::Closed,
        }
    }

    fn replies(State { accepted, .. }: &State, call: Call) -> Vec<Reply> {
        match call {
            Submit | TrySubmit => vec![Reply::Accepted, Reply::Full, Reply::Closed],
            Len => (0..=CAPACITY).map(Reply::Length).collect(),
            ShutDown(_) => {
                (0..=accepted.len()).map(|it| Reply::Ran(accepted[..it].into())).collect()
            }
        }
    }

    fn allows(state: &mut State, call: Call, id: u8, reply: &Reply) -> bool {
        let State { accepted, max_len, min_runs } = state;
        let is_open = min_runs.is_none();
        match reply {
            Reply::Accepted => {
                accepted.push(id);
                *max_len = CAPACITY.min(*max_len + 1);
                is_open
            }
            Reply::Full => is_open && *max_len == CAPACITY && matches!(call, TrySubmit),
            Reply::Closed => !is_open,
            Reply::Length(len) => *len <= std::mem::replace(max_len, *len),
            Reply::Ran(ran) => {
                let max_cancelled = if matches!(call, ShutDown(Cancel)) { *max_len } else { 0 };
                let min_runs = *min_runs.get_or_insert(accepted.len() - max_cancelled);
                ran.len() >= min_runs
            }
        }
    }
}

/// A cancellation cuts a concurrent drain short, so no history has both.
#[test]
fn task_queue() {
    check::<Queue>(2_000, &[Submit, TrySubmit, Len, ShutDown(Drain)]);
    check::<Queue>(6_000, &[Submit, TrySubmit, Len, ShutDown(Cancel)]);
}
