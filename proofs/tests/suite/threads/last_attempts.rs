//! A timed call can succeed after its deadline. The named tests compare such calls with the models,
//! which also accept code that gives up at once, and explore a wrapper that has those calls.

#[path = "../../properties/lock/last_attempts/model.rs"]
mod model;

use std::sync::Arc;

use bisim_models::common::{Params, Preset, Spec};
use bisim_models::lock::mutex::Call::{Lock, TimedLock};
use bisim_models::lock::mutex::Word;
use bisim_proofs::checker::{Check, PropertyVerdict};
use bisim_proofs::lock::mutex::{MutexAlgorithm, MutexMapping};
use bisim_proofs::lock::rw_lock::{self, RwLockAlgorithm};
use bisim_proofs::lock::semaphore::SemaphoreAlgorithm;
use bisim_proofs::lock::wait_group::{self, WaitGroupAlgorithm};
use bisim_proofs::threads::{
    Algorithm, Atomic, Bounds, EventOf, Lockstep, Mapping as _, Observer, Operation, Scenario,
    ScenarioOf, What, explore,
};

use bisim_proofs::report::Reason;
use model::{Action, WithLastAttempts, for_each_candidate};

const FOUND: &str = "the call succeeds after its deadline";

/// Ends an exploration when the call of thread 1 has timed out and succeeds nevertheless.
struct LateSuccess {
    has_expired: bool,
}

impl<A: Algorithm<Step = Atomic, Outcome = bool>> Observer<A> for LateSuccess {
    fn begin(&mut self) {
        self.has_expired = false;
    }

    fn event(&mut self, event: &EventOf<A>) -> Result<(), Reason> {
        match &event.what {
            What::Step(step) => self.has_expired |= step.operation == Operation::Expire,
            What::End(true) if event.thread == 1 && self.has_expired => return Err(FOUND.into()),
            _ => {}
        }
        Ok(())
    }

    fn end(&mut self) -> Result<(), Reason> {
        Ok(())
    }
}

fn succeeds_late<A: Algorithm<Step = Atomic, Outcome = bool>>(other: A::Call, timed: A::Call) {
    let (scenario, observer) =
        (Scenario::new([&[other], &[timed]]), LateSuccess { has_expired: false });
    let found = explore::<A, A::OnLoom>(&scenario, &Bounds::default(), None, observer).failure;
    assert!(found.is_some_and(|found| found.what.contains(FOUND)), "{}: {timed:?}", A::NAME);
    stays_within_the_wrapper::<A>(&scenario);
}

fn one_call_each<M: Spec>(threads: u32) -> M {
    let params = Params::preset(M::PARAMETERS, Preset::Quick);
    M::new(&params.with("threads", threads).with("rounds", 1)).expect("the bounds fit")
}

/// Asserts that the wrapper reaches each step that the mapping takes in `scenario`.
fn stays_within_the_wrapper<A: Algorithm>(scenario: &ScenarioOf<A>) {
    let lockstep = Lockstep::<A>::new(scenario, Arc::new(one_call_each(2)));
    let mut seen = explore::<A, A::OnLoom>(scenario, &Bounds::default(), None, lockstep);
    assert!(seen.exhaustive && !seen.taken.is_empty(), "{scenario}: {:?}", seen.failure);
    let wrapper: WithLastAttempts<A> = one_call_each(2);
    for_each_candidate(&wrapper, |state, action| {
        if let (Ok(_), Action::Step(step)) = (wrapper.step(state, &action), action) {
            seen.taken.remove(&(state.model.clone(), step));
        }
    });
    assert!(seen.taken.is_empty(), "{}: {:?}", A::NAME, seen.taken);
}

#[test]
fn a_timed_call_tries_once_more_after_its_deadline() {
    succeeds_late::<MutexAlgorithm>(Lock, TimedLock);
    succeeds_late::<SemaphoreAlgorithm>(Lock, TimedLock);
    succeeds_late::<RwLockAlgorithm>(rw_lock::Call::Lock, rw_lock::Call::TimedRead);
    succeeds_late::<RwLockAlgorithm>(rw_lock::Call::Read, rw_lock::Call::TimedLock);
    succeeds_late::<WaitGroupAlgorithm>(wait_group::Call::Work, wait_group::Call::TimedWait);
}

#[test]
fn a_last_attempt_that_hides_a_sleeper_violates_safety_and_liveness() {
    let mut wrapper: WithLastAttempts<MutexAlgorithm> = one_call_each(3);
    wrapper.hook = |at, previous, actions| {
        let (mut state, actions) = MutexMapping.last_attempt(at, previous, actions)?;
        if state.word == Word::Contended {
            state.word = Word::Locked;
        }
        Some((state, actions))
    };
    let report = Check::of_spec(wrapper).keep_going().run();
    let violated = report.properties.iter().filter(|it| it.verdict == PropertyVerdict::Violated);
    let violated: Vec<_> = violated.map(|property| property.info.name).collect();
    for name in ["no lost wake-up", "no deadlock", "every call ends"] {
        assert!(violated.contains(&name), "{name}: {report}");
    }
}
