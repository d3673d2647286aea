//! Generates, runs and shrinks random sequences of operations.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use bisim_models::common::{Model, Spec};
use proptest::collection::vec;

use super::{Bounds, Failed, Sequential};
use crate::cases::Cases;
use crate::report::{Trace, to_value};
use crate::{checker, heartbeat, panics};

/// The maximum number of operations in a random sequence.
const LONGEST: usize = 60;
/// The maximum number of attempts to shrink a failing case.
const SHRINKS: u32 = 16_000;

/// The bounds and the operations of a case.
type Case<S> = (Bounds, Vec<<S as Sequential>::Operation>);
/// The operations, each with the state of the model after it.
pub(super) type Path<S> =
    checker::Path<<<S as Sequential>::Model as Model>::State, <S as Sequential>::Operation>;

/// The result of running random sequences of operations on an implementation and its model.
pub struct Sampled<S: Sequential> {
    /// The number of cases that ran, not counting attempts to shrink.
    pub cases: u64,
    /// The total number of operations applied in those cases.
    pub operations: u64,
    /// The number of times that the model took each action, indexed like `Spec::ACTIONS`.
    pub taken: Vec<u64>,
    /// Whether the interrupt flag stopped the run.
    pub interrupted: bool,
    /// The bounds, steps and failed check of the shrunk failing case, or `None` if all passed.
    pub failed: Option<(Bounds, Path<S>, Failed)>,
}

/// Runs one sequence of operations. Returns its trace, the number of model actions of each class,
/// and the failed check if any. Returns `None` if the bounds are invalid.
pub(super) fn run<S: Sequential>(
    (bounds, operations): &Case<S>,
    bug: Option<S::Bug>,
    only: Option<&'static str>,
) -> Option<(Path<S>, Vec<u64>, Option<Failed>)> {
    let begun = Arc::new(AtomicUsize::new(0));
    let _running =
        heartbeat::running(|| describe::<S>((bounds.clone(), operations.clone()), &begun));
    let mut both = S::begin(bounds, bug, only)?;
    let mut path = checker::Path { initial: both.state().clone(), steps: Vec::new() };
    let mut taken = vec![0; S::Model::ACTIONS.len()];
    for operation in operations {
        begun.store(path.steps.len() + 1, Ordering::Relaxed);
        let classes = panics::guarded(|| both.take(operation))
            .unwrap_or_else(|why| Err(Failed { check: panics::CHECK, why }));
        path.steps.push((operation.clone(), both.state().clone()));
        match classes {
            Ok(classes) => classes.into_iter().for_each(|class| taken[class] += 1),
            Err(failed) => return Some((path, taken, Some(failed))),
        }
    }
    Some((path, taken, None))
}

/// Returns a callback with which the watchdog lists the operations started so far, if `case` hangs.
fn describe<S: Sequential>(case: Case<S>, begun: &Arc<AtomicUsize>) -> heartbeat::Describe {
    let ((bounds, operations), begun) = (case, Arc::clone(begun));
    Box::new(move || {
        let (bounds, begun) = (to_value(&bounds), begun.load(Ordering::Relaxed));
        let step = |operation| (to_value(operation), None, bounds.clone());
        let steps = operations[..begun].iter().map(step).collect();
        let remark = "the last operation of the trace has not returned".to_owned();
        Some((remark, Trace::new(Vec::new(), bounds, steps)))
    })
}

/// Runs `cases` random sequences of operations from `seed`, and shrinks the first that fails.
///
/// `bug` is the bug to seed, if any. If `only` names a check, no other check runs.
///
/// # Panics
/// If `S::begin` rejects bounds that `S::bounds` generated.
pub fn sample<S: Sequential>(
    (seed, cases): (u64, u32),
    bug: Option<S::Bug>,
    only: Option<&'static str>,
    interrupt: &AtomicBool,
) -> Sampled<S> {
    let cases = Cases { seed, number: cases, shrinks: SHRINKS, interrupt };
    let totals = RefCell::new((0, 0, vec![0; S::Model::ACTIONS.len()]));
    let sequences = (S::bounds(), vec(S::operations(), 1..=LONGEST));
    let failing = cases.failing(&sequences, |case, is_sampled| {
        let (path, taken, failed) = run::<S>(&case, bug, only).expect("these bounds are sampled");
        if is_sampled {
            let (cases, operations, totals) = &mut *totals.borrow_mut();
            *cases += 1;
            *operations += path.steps.len() as u64;
            totals.iter_mut().zip(taken).for_each(|(total, taken)| *total += taken);
        }
        failed.map_or(Ok(()), |failed| Err(failed.check))
    });
    let (cases, operations, taken) = totals.into_inner();
    let failed = failing.map(|case| {
        let (path, _, failed) = run::<S>(&case, bug, only).expect("these bounds are sampled");
        (case.0, path, failed.expect("a case that fails does so again"))
    });
    let interrupted = interrupt.load(Ordering::Relaxed);
    Sampled { cases, operations, taken, interrupted, failed }
}
