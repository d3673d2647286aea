//! Shrinks a failure on threads: first its calls, and then its schedule.

use std::fmt::Debug;
use std::hash::Hash;
use std::mem::discriminant;

use stateright::Model;

use super::counts::Counts;
use super::judge::{CONFIRMATION, Failed, Judge, Stop};
use crate::scheduler::{Case, PATIENCE};

/// The number of random schedules on which a smaller case is tried if it passes on its own.
const SCHEDULES: u64 = 200;

impl<S, R> Failed<S, R> {
    fn is_like(&self, other: &Self) -> bool {
        discriminant(&self.failure) == discriminant(&other.failure)
    }

    /// Returns the measures that shrinking lowers, the most important first.
    fn size(&self) -> [usize; 5] {
        let Self { case, run, .. } = self;
        let switches = run.events.windows(2).filter(|pair| pair[0].thread != pair[1].thread);
        [case.calls.len(), case.initial, run.events.len(), switches.count(), run.deviations.len()]
    }
}

struct Shrinker<'a, M: Model, C, R> {
    judge: &'a Judge<'a, M, C, R>,
    /// The patience after which a loop counts as endless.
    confirmation: usize,
    best: Failed<M::State, R>,
    /// Whether a case has reached a limit, which each further attempt could reach again.
    has_given_up: bool,
}

/// Returns the smallest case found that fails in the same way as `failed`.
pub(super) fn shrink<M, C, R>(
    judge: &Judge<'_, M, C, R>,
    failed: Failed<M::State, R>,
) -> Failed<M::State, R>
where
    M: Model<State: Clone + Hash + PartialEq>,
    C: Debug,
    R: Clone + PartialEq + 'static,
{
    // shuttle prints a line for each run that ends while a thread unwinds.
    if failed.run.was_unwinding {
        return failed;
    }
    let rerun = |case: &Case| match judge
        .verdicts(vec![case.clone()], CONFIRMATION, &mut Counts::default())
        .next()?
    {
        (_, Err(Stop::Failed(failed))) => Some(*failed),
        _ => None,
    };
    let shrunk =
        |best, confirmation| Shrinker { judge, confirmation, best, has_given_up: false }.finish();

    // Confirming each endless loop is slow, so at first only the smallest one is confirmed.
    if failed.run.was_busy
        && let Some(copy) = rerun(&failed.case)
        && let Some(confirmed) = rerun(&shrunk(copy, 2 * PATIENCE).case)
        && confirmed.is_like(&failed)
    {
        return confirmed;
    }
    shrunk(failed, CONFIRMATION)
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
    fn finish(mut self) -> Failed<M::State, R> {
        while self.remove_calls() {}
        self.attempt(with_random_schedules(&self.best.case), false);
        while self.remove_deviation() {}
        self.best
    }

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
        for (_, verdict) in self.judge.verdicts(cases, self.confirmation, &mut Counts::default()) {
            match verdict {
                Ok(()) => {}
                Err(Stop::Failed(failed)) => {
                    if failed.is_like(&self.best) && failed.size() < self.best.size() {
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
