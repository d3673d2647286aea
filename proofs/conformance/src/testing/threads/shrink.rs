//! Shrinks a failure on threads: first its calls, and then its schedule.

use std::fmt::Debug;
use std::hash::Hash;
use std::mem::discriminant;

use stateright::Model;

use super::check::{Check, Counts, Stop};
use super::history::Failure;
use crate::scheduler::{Case, Run};

/// The number of random schedules on which a smaller case is tried if it passes on its own.
const SCHEDULES: u64 = 200;

/// A case with its recorded schedule, and the run that has failed.
pub(super) struct Failed<S, R> {
    pub(super) case: Case,
    pub(super) run: Run,
    pub(super) failure: Failure<S, R>,
}

impl<S, R> Failed<S, R> {
    /// Returns the measures that shrinking lowers, the most important first.
    fn size(&self) -> [usize; 5] {
        let Self { case, run, .. } = self;
        let switches = run.events.windows(2).filter(|pair| pair[0].thread != pair[1].thread);
        [case.calls.len(), case.initial, run.events.len(), switches.count(), run.deviations.len()]
    }
}

struct Shrinker<'a, M: Model, C, R> {
    check: &'a Check<'a, M, C, R>,
    best: Failed<M::State, R>,
    /// Whether a case has reached a limit, which each further attempt could reach again.
    has_given_up: bool,
}

/// Returns the smallest case found that fails in the same way as `failed`.
pub(super) fn shrink<M, C, R>(
    check: &Check<'_, M, C, R>,
    failed: Failed<M::State, R>,
) -> Failed<M::State, R>
where
    M: Model<State: Clone + Hash + PartialEq>,
    C: Debug,
    R: Clone + PartialEq + 'static,
{
    // shuttle prints a line for each run that ends while a thread unwinds.
    let mut shrinker = Shrinker { check, has_given_up: failed.run.was_unwinding, best: failed };
    while shrinker.remove_calls() {}
    shrinker.attempt(with_random_schedules(&shrinker.best.case), false);
    while shrinker.remove_deviation() {}
    shrinker.best
}

fn with_random_schedules(case: &Case) -> Vec<Case> {
    (0..SCHEDULES).map(|seed| Case { seed, record: None, ..case.clone() }).collect()
}

impl<M, C, R> Shrinker<'_, M, C, R>
where
    M: Model<State: Clone + Hash + PartialEq>,
    C: Debug,
    R: Clone + PartialEq + 'static,
{
    /// Removes a call or two, or takes an earlier initial state. Returns whether that succeeded.
    fn remove_calls(&mut self) -> bool {
        let case = self.best.case.clone();
        let without = |removed: [usize; 2]| {
            let mut calls = case.calls.clone();
            calls.retain(|call| !removed.contains(&call.id));
            Case { calls, ..case.clone() }
        };
        let ids = || case.calls.iter().map(|call| call.id).rev();
        let mut smaller: Vec<_> = ids().map(|id| without([id, id])).collect();
        smaller.extend((0..case.initial).map(|initial| Case { initial, ..case.clone() }));
        // Some calls can go only together, such as a send with its receive.
        let pairs =
            ids().flat_map(|one| ids().filter(move |id| *id < one).map(move |id| [one, id]));
        self.first(smaller.clone())
            || self.first(pairs.map(without).collect())
            || smaller.iter().any(|case| self.first(with_random_schedules(case)))
    }

    /// Removes a preemption, a timeout or another fault. Returns whether that succeeded.
    fn remove_deviation(&mut self) -> bool {
        let (case, deviations) = (&self.best.case, &self.best.run.deviations);
        let without = |at| {
            let mut record = deviations.clone();
            record.remove(at);
            Case { record: Some(record), ..case.clone() }
        };
        self.first((0..deviations.len()).map(without).collect())
    }

    /// Runs `cases` until one fails in the same way and is smaller. Returns whether one was.
    fn first(&mut self, cases: Vec<Case>) -> bool {
        self.attempt(cases, true)
    }

    fn attempt(&mut self, cases: Vec<Case>, takes_first: bool) -> bool {
        if self.has_given_up {
            return false;
        }
        let mut has_shrunk = false;
        for (_, verdict) in self.check.verdicts(cases, &mut Counts::default()) {
            match verdict {
                Ok(()) => {}
                Err(Stop::Failed(failed)) => {
                    let is_alike =
                        discriminant(&failed.failure) == discriminant(&self.best.failure);
                    if is_alike && failed.size() < self.best.size() {
                        (self.best, has_shrunk) = (*failed, true);
                    }
                }
                Err(Stop::Stalled(_) | Stop::TooLarge) => self.has_given_up = true,
            }
            if self.has_given_up || (has_shrunk && takes_first) {
                break;
            }
        }
        has_shrunk
    }
}
