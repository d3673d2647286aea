//! Shrinks a history that is not linearizable to a small part that explains the violation.

use crate::searching::rules::Rules;
use crate::searching::search::{Answer, Effort, Limits, run};
use crate::specification::{Operation, Specification};

/// The total work limit for the searches that shrink one history.
const WORK: usize = 10_000_000;

/// Shrinks a history that is not linearizable to a small set of operations that explains the
/// violation, and returns their indices in `history`. `end` is the value in [`Answer::No`].
pub(crate) fn smallest_part<S: Specification>(
    specification: &S,
    history: &[Operation<S::Operation>],
    end: usize,
    limits: Limits<'_>,
) -> Vec<usize> {
    let mut parts = Parts::new(specification, history, limits);
    shrink(parts.before(end), |known| parts.refutes(&parts.knowing(known)))
}

/// Shrinks `ids` by removing ever smaller chunks, as long as `fails` holds for the remainder (delta
/// debugging). Stops early if `fails` returns `None`.
pub(crate) fn shrink(
    mut ids: Vec<usize>,
    mut fails: impl FnMut(&[usize]) -> Option<bool>,
) -> Vec<usize> {
    let mut size = ids.len().next_power_of_two() / 2;
    while size > 0 {
        let mut first = 0;
        while first < ids.len() {
            let rest = [&ids[..first], &ids[ids.len().min(first + size)..]].concat();
            match fails(&rest) {
                Some(true) => ids = rest,
                Some(false) => first += size,
                None => return ids,
            }
        }
        size /= 2;
    }
    ids
}

/// Checks subsets of one history for a violation, under a shared work limit.
struct Parts<'h, S: Specification> {
    specification: &'h S,
    history: &'h [Operation<S::Operation>],
    /// The limits of the searches. `work` is the budget that remains.
    effort: Effort<'h>,
}

impl<'h, S: Specification> Parts<'h, S> {
    fn new(
        specification: &'h S,
        history: &'h [Operation<S::Operation>],
        limits: Limits<'h>,
    ) -> Self {
        Self { specification, history, effort: Effort { work: WORK, ..limits.into() } }
    }

    /// Returns the indices of the completed operations that begin before the time `end`.
    fn before(&self, end: usize) -> Vec<usize> {
        let matters = |id: &usize| self.history[*id].begin < end && self.history[*id].end.is_some();
        (0..self.history.len()).filter(matters).collect()
    }

    /// Returns a copy of the history in which only the `known` operations keep their responses. The
    /// others become unfinished, or are dropped if they only read or begin too late to matter.
    fn knowing(&self, known: &[usize]) -> Vec<Operation<S::Operation>> {
        let last = known.iter().filter_map(|id| self.history[*id].end).max().unwrap_or_default();
        let begun = self.history.iter().enumerate().filter(|(_, one)| one.begin <= last);
        let left = begun.filter_map(|(id, operation)| {
            if known.binary_search(&id).is_ok() {
                return Some(operation.clone());
            }
            let call = self.specification.unanswered(&operation.call)?;
            Some(Operation { call, begin: operation.begin, end: None })
        });
        left.collect()
    }

    /// Returns whether a short search proves `history` not linearizable, or `None` if the shared
    /// budget is used up or the check was stopped.
    fn refutes(&mut self, history: &[Operation<S::Operation>]) -> Option<bool> {
        if self.effort.work == 0 || (self.effort.stop)() {
            return None;
        }
        let effort = Effort { work: self.effort.work / 100, ..self.effort };
        let searched = run(self.specification, history, Rules::default(), effort, |_| 0);
        let work = searched.work + 8 * self.history.len();
        self.effort.work = self.effort.work.saturating_sub(work);
        Some(matches!(searched.answer, Answer::No(_)))
    }
}

/// Returns whether `order` is a valid linearization: it contains every completed operation,
/// respects real time, and produces the recorded results.
pub(crate) fn explains<S: Specification>(
    specification: &S,
    history: &[Operation<S::Operation>],
    order: &[usize],
) -> bool {
    let (mut state, mut now, mut is_left) = (specification.initial(), 0, vec![true; history.len()]);
    for &id in order {
        let Operation { call, begin, end } = &history[id];
        now = now.max(*begin);
        let is_due = std::mem::take(&mut is_left[id]) && end.is_none_or(|end| end > now);
        let Some(next) = specification.step(&state, call).filter(|_| is_due) else { return false };
        state = next;
    }
    history.iter().zip(is_left).all(|(operation, is_left)| operation.end.is_none() || !is_left)
}
