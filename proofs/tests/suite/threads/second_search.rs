//! The second search with loom finds the races of a load and a write that the first overlooks.

use std::array::from_fn;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::{Arc, Mutex};

use bisim_models::lock::mutex::Call::{self, Lock, TryLock};
use bisim_proofs::checker::Verdict;
use bisim_proofs::counter::counter::CounterAlgorithm;
use bisim_proofs::evidence::BugOptions;
use bisim_proofs::lock::mutex::MutexAlgorithm;
use bisim_proofs::lock::{Counted, RawLock};
use bisim_proofs::threads::{
    Algorithm, Bounds, Check, EventOf, Loom, Observer, Runtime, Scenario, System, Tell, Unobserved,
    Word, explore, interleaved,
};

use super::alone;
use bisim_proofs::report::Reason;

type LoomWord = <Loom as Runtime>::Word;

/// A ticket lock. Its `try_lock` must acquire the last unlock, which it does if `IS_RIGHT`.
struct Ticket<const IS_RIGHT: bool> {
    next: LoomWord,
    serving: LoomWord,
}

impl<const IS_RIGHT: bool> Default for Ticket<IS_RIGHT> {
    fn default() -> Self {
        Self { next: Word::new(0), serving: Word::new(0) }
    }
}

impl<const IS_RIGHT: bool> RawLock for Ticket<IS_RIGHT> {
    fn lock(&self) {
        let ticket = self.next.fetch_add(1, Relaxed);
        while self.serving.load(Acquire) != ticket {
            LoomWord::spin();
        }
    }

    fn try_lock(&self) -> bool {
        let serving = self.serving.load(if IS_RIGHT { Acquire } else { Relaxed });
        self.next.compare_exchange(serving, serving + 1, Acquire, Relaxed).is_ok()
    }

    fn unlock(&self) {
        self.serving.store(self.serving.load(Relaxed) + 1, Release);
    }
}

type Right = Counted<Loom, Ticket<true>>;
type Wrong = Counted<Loom, Ticket<false>>;

#[test]
fn a_wrong_ticket_lock_fails_in_both_orders_and_its_traces_replay() {
    let try_first: fn() -> _ = || Scenario::new([&[TryLock], &[Lock]]);
    for scenario in [try_first, || Scenario::new([&[Lock], &[TryLock]])] {
        assert!(alone::<MutexAlgorithm, Right>(&scenario(), None).exhaustive);
        let mutant = interleaved::<MutexAlgorithm, Wrong>(scenario).failing(Check::MutualExclusion);
        let fate = mutant.run("lock/relaxed-try", &BugOptions::default());
        assert!(mutant.is_killed(&fate), "{}", fate.by);
        assert_eq!(mutant.system.replay(&fate.file.unwrap()).unwrap().verdict, Verdict::Violated);
    }
}

#[test]
fn a_limit_that_hides_a_failure_truncates_the_result() {
    let scenario = Scenario::new([&[TryLock], &[Lock]]);
    let failure = alone::<MutexAlgorithm, Wrong>(&scenario, None).failure.unwrap();
    for executions in 1..failure.execution {
        let bounds = Bounds { executions, ..Bounds::default() };
        let seen = explore::<MutexAlgorithm, Wrong>(&scenario, &bounds, None, Unobserved);
        assert!(seen.truncated && !seen.exhaustive && seen.executions == executions, "{seen:?}");
    }
}

/// A right lock that stops loom's exploration while it unlocks, and notices any panic there.
#[derive(Default)]
struct Stopping(Ticket<true>);

impl RawLock for Stopping {
    fn lock(&self) {
        self.0.lock();
    }

    fn unlock(&self) {
        loom::stop_exploring();
        catch_unwind(AssertUnwindSafe(|| self.0.unlock())).expect("no panic reaches the code");
        loom::explore();
    }
}

/// Threads that each write words of their own, which are all read at the end.
struct Unshared([[LoomWord; 4]; 2]);

impl System<MutexAlgorithm> for Unshared {
    type Runtime = Loom;

    fn new(_: &Scenario<Call>, _: &Tell<MutexAlgorithm>) -> Self {
        Self(from_fn(|_| from_fn(|_| Word::new(0))))
    }

    fn call(&self, thread: usize, _: Call) -> bool {
        self.0[thread].iter().all(|word| word.swap(1, Relaxed) == 0)
    }

    fn end(self, _: &[(Call, bool)]) -> Result<(), String> {
        assert!(self.0.iter().flatten().all(|word| word.load(Relaxed) == 1));
        Ok(())
    }
}

#[test]
fn threads_without_a_race_add_one_execution() {
    let scenario = Scenario::new([&[Lock], &[Lock]]);
    // The first search takes three executions, because it tries each `join` in both orders.
    assert_eq!(alone::<MutexAlgorithm, Unshared>(&scenario, None).executions, 3 + 1);
}

/// An observer that collects each execution's *behaviour*: the events of each of two threads.
/// It rejects the events of the execution with the number `rejected`, if there is one.
#[derive(Clone, Default)]
struct Behaviours {
    all: Arc<Mutex<BTreeSet<[Vec<String>; 2]>>>,
    current: [Vec<String>; 2],
    executions: u64,
    rejected: Option<u64>,
}

impl<A: Algorithm> Observer<A> for Behaviours {
    fn begin(&mut self) {
        self.executions += 1;
    }

    fn event(&mut self, event: &EventOf<A>) -> Result<(), Reason> {
        self.current[event.thread].push(format!("{:?}", event.what));
        if self.rejected == Some(self.executions) { Err("rejected".into()) } else { Ok(()) }
    }

    fn end(&mut self) -> Result<(), Reason> {
        self.all.lock().expect("no holder panics").insert(std::mem::take(&mut self.current));
        Ok(())
    }
}

#[test]
fn code_that_stops_the_exploration_fails_only_if_the_observer_rejects_it() {
    type Code = Counted<Loom, Stopping>;
    let scenario = Scenario::new([&[Lock], &[Lock]]);
    let seen = alone::<MutexAlgorithm, Code>(&scenario, None);
    assert_eq!((seen.failure, seen.exhaustive), (None, true));
    // The last execution is the one in which the second search has ended.
    let observer = Behaviours { rejected: Some(seen.executions), ..Behaviours::default() };
    let seen = explore::<MutexAlgorithm, Code>(&scenario, &Bounds::default(), None, observer);
    assert_eq!(seen.failure.unwrap().what, "rejected");
}

/// A complete search finds the same behaviours, whichever thread starts first.
#[test]
fn the_behaviours_of_the_counters_do_not_depend_on_the_order_of_threads() {
    type Code = <CounterAlgorithm as Algorithm>::OnLoom;
    let behaviours = |scenario: &_| {
        let observer = Behaviours::default();
        explore::<CounterAlgorithm, Code>(scenario, &Bounds::default(), None, observer.clone());
        observer.all.lock().unwrap().clone()
    };
    let groups = CounterAlgorithm::groups(true).into_iter().filter(|it| it.preemptions.is_none());
    for mut scenario in groups.flat_map(|group| group.scenarios) {
        let swapped = behaviours(&scenario).into_iter().map(|[first, second]| [second, first]);
        scenario.calls.reverse();
        assert_eq!(behaviours(&scenario), swapped.collect(), "{scenario}");
    }
}
