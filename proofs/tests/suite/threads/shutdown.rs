//! The executor's mapping notices a wrong shutdown.

use std::sync::atomic::AtomicBool;

use bisim_proofs::scheduler::executor::{ExecutorAlgorithm, ExecutorMapping};
use bisim_proofs::scheduler::{Pool, Runs, Tasks};
use bisim_proofs::threads::{Algorithm as _, Runtime as _, Shuttle, sampled};
use bisim_shuttle::scheduler::{Executor, Handle, JoinError, Shutdown};

const NEVER_CANCELS: u8 = 0;
const IGNORES_TASKS: u8 = 1;
const IGNORES_CLIENTS: u8 = 2;

/// The executor with one of those bugs in its shutdown.
struct Faulty<const BUG: u8>(Executor);

impl<const BUG: u8> Runs for Faulty<BUG> {
    type Handle = Handle<bool>;

    fn start(pool: &Pool) -> Self {
        Self(Executor::start(pool))
    }

    fn submit(&self, work: Box<dyn FnOnce() -> bool + Send>) -> Option<Handle<bool>> {
        self.0.spawn(work).ok()
    }

    fn join(handle: Handle<bool>) -> Result<bool, JoinError> {
        handle.join()
    }

    fn shut_down(&self, how: Shutdown) {
        // Thread 1 only shuts the executor down. The workers follow it.
        match (BUG, Shuttle::thread()) {
            (NEVER_CANCELS, _) => self.0.shutdown(Shutdown::Drain),
            (IGNORES_TASKS, Some(2..)) if how == Shutdown::Drain => {}
            (IGNORES_CLIENTS, Some(1)) => {}
            _ => self.0.shutdown(how),
        }
    }
}

fn diverges<const BUG: u8>(message: &str) {
    let (scenarios, never) = (&ExecutorAlgorithm::sampled()[1].scenarios, AtomicBool::new(false));
    let seen = sampled::<ExecutorAlgorithm, Tasks<Faulty<BUG>>, ExecutorMapping>(
        scenarios, 0, 300, &never,
    );
    let (scenario, _, failure) = seen.failure.expect("the bug shows");
    assert!(failure.what.contains(message), "{scenario}: {}", failure.what);
}

#[test]
fn no_task_begins_after_a_cancel() {
    diverges::<NEVER_CANCELS>(": Begin {");
}

#[test]
fn no_task_is_accepted_after_a_shutdown() {
    diverges::<IGNORES_TASKS>("Spawn is not enabled");
}

#[test]
fn no_task_is_left_when_the_shutdown_of_a_client_returns() {
    diverges::<IGNORES_CLIENTS>("is not enabled");
}
