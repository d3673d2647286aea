//! The task queue under loom, against its model, with tasks that notice where they are dropped.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use bisim_loom::scheduler::{Shutdown, Submitted, TaskQueue};
use bisim_models::common::SmallSet;
use bisim_proofs::scheduler::task_queue::QueueAlgorithm;
use bisim_proofs::scheduler::{Call, Joined, Outcome, Pool, TaskStep};
use bisim_proofs::threads::{Loom, Runtime as _, Scenario, System, Tell};

use super::beside;

/// The thread that submits and joins the tasks.
const CLIENT: usize = 0;

#[derive(Default)]
struct Drops {
    /// A lock whose use lets loom switch threads inside a destructor.
    turn: bisim_loom::lock::Mutex<()>,
    alive: AtomicUsize,
    is_submitting: AtomicBool,
    by_submit: AtomicBool,
}

/// A value that the closure of a task owns.
struct Owned(Arc<Drops>);

impl Drop for Owned {
    fn drop(&mut self) {
        let Drops { turn, alive, is_submitting, by_submit } = &*self.0;
        by_submit.fetch_or(is_submitting.load(Relaxed) && Loom::thread() == Some(CLIENT), Relaxed);
        drop(turn.lock());
        alive.fetch_sub(1, Relaxed);
    }
}

struct Queue {
    queue: TaskQueue,
    how: Shutdown,
    /// The handles in the order of submission, with `None` for a refused task.
    handles: Mutex<Vec<Option<Submitted<()>>>>,
    drops: Arc<Drops>,
    tell: Tell<QueueAlgorithm>,
}

impl System<QueueAlgorithm> for Queue {
    type Runtime = Loom;

    fn new(scenario: &Scenario<Call, Pool>, tell: &Tell<QueueAlgorithm>) -> Self {
        let Pool { workers, capacity, cancels } = scenario.setup;
        let queue = TaskQueue::new(workers.into(), capacity.into());
        let how = if cancels { Shutdown::Cancel } else { Shutdown::Drain };
        Self { queue, how, handles: Mutex::default(), drops: Arc::default(), tell: tell.clone() }
    }

    fn call(&self, thread: usize, call: Call) -> Outcome {
        let (drops, handles) = (&self.drops, || self.handles.lock().expect("no holder panics"));
        match call {
            Call::Submit { task, .. } => {
                let (owned, tell) = (Owned(Arc::clone(drops)), Arc::clone(&self.tell));
                drops.alive.fetch_add(1, Relaxed);
                drops.is_submitting.store(true, Relaxed);
                let result = self.queue.submit(move || {
                    let executor = Loom::thread().expect("executors are numbered");
                    tell(executor, TaskStep::Begins { task });
                    drop(owned);
                    tell(executor, TaskStep::Ends { panics: false });
                });
                drops.is_submitting.store(false, Relaxed);
                assert!(!drops.by_submit.load(Relaxed), "submit has dropped a task");
                let (is_accepted, handle) = (result.is_ok(), result.ok());
                handles().push(handle);
                Outcome::Submitted(is_accepted)
            }
            Call::Join { task } => {
                let handle = handles()[usize::from(task)].take();
                let join =
                    |it: Submitted<()>| it.join().map_or(Joined::Cancelled, |()| Joined::Done);
                Outcome::Joined(handle.map(join))
            }
            Call::ShutDown => {
                self.queue.shutdown(self.how);
                let is_left = thread == CLIENT && drops.alive.load(Relaxed) > 0;
                assert!(!is_left, "a task outlives the shutdown");
                Outcome::ShutDown
            }
        }
    }

    fn end(self, _: &[(Call, Outcome)]) -> Result<(), String> {
        Ok(())
    }
}

fn submit(task: u8) -> Call {
    Call::Submit { task, joins: SmallSet::default(), panics: false }
}

/// Explores the calls of the client beside a shutdown of each kind, within a bound on preemptions.
fn holds(client: &[Call], preemptions: usize) {
    for cancels in [true, false] {
        let pool = Pool { workers: 1, capacity: 1, cancels };
        let scenario = Scenario::with(pool, [client, &[Call::ShutDown]]);
        let seen = beside::<_, Queue>(&scenario, Some(preemptions));
        assert_eq!(seen.failure.map(|failure| failure.what), None);
        assert!(!seen.truncated && seen.tally.steps > 0);
    }
}

#[test]
fn submit_drops_no_task_that_the_queue_has_accepted() {
    holds(&[submit(0), submit(1), Call::Join { task: 0 }, Call::Join { task: 1 }], 1);
}

#[test]
#[ignore = "long: .ci/run runs it"]
fn long_no_task_outlives_either_of_two_shutdowns() {
    holds(&[submit(0), Call::ShutDown], 2);
}
