//! A timed call can succeed after its deadline. The named tests compare such calls with the models,
//! which also accept code that gives up at once.

use bisim_models::lock::mutex::Call::{Lock, TimedLock};
use bisim_proofs::lock::mutex::MutexAlgorithm;
use bisim_proofs::lock::rw_lock::{self, RwLockAlgorithm};
use bisim_proofs::lock::semaphore::SemaphoreAlgorithm;
use bisim_proofs::lock::wait_group::{self, WaitGroupAlgorithm};
use bisim_proofs::threads::{
    Algorithm, Atomic, Bounds, EventOf, Observer, Operation, Scenario, What, explore,
};

const FOUND: &str = "the call succeeds after its deadline";

/// Ends an exploration when the call of thread 1 has timed out and succeeds nevertheless.
struct LateSuccess {
    has_expired: bool,
}

impl<A: Algorithm<Step = Atomic, Outcome = bool>> Observer<A> for LateSuccess {
    fn begin(&mut self) {
        self.has_expired = false;
    }

    fn event(&mut self, event: &EventOf<A>) -> Result<(), String> {
        match &event.what {
            What::Step(step) => self.has_expired |= step.operation == Operation::Expire,
            What::End(true) if event.thread == 1 && self.has_expired => return Err(FOUND.into()),
            _ => {}
        }
        Ok(())
    }

    fn end(&mut self) -> Result<(), String> {
        Ok(())
    }
}

fn succeeds_late<A: Algorithm<Step = Atomic, Outcome = bool>>(other: A::Call, timed: A::Call) {
    let (scenario, observer) =
        (Scenario::new([&[other], &[timed]]), LateSuccess { has_expired: false });
    let found = explore::<A, A::OnLoom>(&scenario, &Bounds::default(), None, observer).failure;
    assert!(found.is_some_and(|found| found.what.contains(FOUND)), "{}: {timed:?}", A::NAME);
}

#[test]
fn a_timed_call_tries_once_more_after_its_deadline() {
    succeeds_late::<MutexAlgorithm>(Lock, TimedLock);
    succeeds_late::<SemaphoreAlgorithm>(Lock, TimedLock);
    succeeds_late::<RwLockAlgorithm>(rw_lock::Call::Lock, rw_lock::Call::TimedRead);
    succeeds_late::<RwLockAlgorithm>(rw_lock::Call::Read, rw_lock::Call::TimedLock);
    succeeds_late::<WaitGroupAlgorithm>(wait_group::Call::Work, wait_group::Call::TimedWait);
}
