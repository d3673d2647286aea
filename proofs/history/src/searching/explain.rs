//! Finds a small set of operations that shows why a history is not linearizable.
//!
//! A *conflict* is a set of completed operations that has no linearization, whichever of the other
//! operations take effect with their recorded intervals and results. A search proves each conflict.
//! This module only picks the candidates, so a poor pick makes an explanation longer, never wrong.

use crate::interpreting::plan::Subhistory;
use crate::object::{Call, Function, Object, Output};
use crate::searching::counter::Counter;
use crate::searching::observed::Observed;
use crate::searching::part::shrink;
use crate::searching::project::{Projection, projections};
use crate::searching::rules::Rules;
use crate::searching::search::{Answer, Effort, run};
use crate::specification::{Operation, Specification};
use crate::value::Value;

/// The total work limit for the searches with which one `Trials` tests candidate conflicts. None of
/// these searches gets more than `TRIAL`.
const WORK: usize = 8_000_000;
const TRIAL: usize = 500_000;
/// The maximum number of completed operations in a short history. In such a history, a candidate
/// conflict that is not proved from an unknown state is also tested from the initial state.
const SHORT: usize = 200;
/// The maximum number of writes that are added to a conflict to show where its values came from.
const SOURCES: usize = 3;

/// Returns a conflict for a key on which no linearization gets past the response at time `end`. If
/// it finds no small conflict, returns all operations that have completed by `end`.
pub(crate) fn explain(key: &Subhistory, end: usize, effort: Effort<'_>) -> Vec<usize> {
    refute(key, end, effort).unwrap_or_else(|| completed(&key.operations, end))
}

/// Looks for a small conflict around the operation that completes at `end`.
pub(crate) fn refute(key: &Subhistory, end: usize, effort: Effort<'_>) -> Option<Vec<usize>> {
    let begun = &key.operations[..key.operations.partition_point(|one| one.begin < end)];
    let last = begun.iter().rfind(|operation| operation.end == Some(end))?;
    let mut views = projections(key, begun, last).take_while(|_| !(effort.stop)());
    let mut conflict = views.find_map(|view| {
        let find = |by_bounds| Trials::new(&view, by_bounds, effort).find(end);
        let has_pool = view.initial_count().is_some()
            && begun.iter().any(|one| one.end.is_none())
            && Counter::new(begun, &[]).is_some();
        let conflict = has_pool.then(|| find(true)).flatten().or_else(|| find(false))?;
        Some(conflict.into_iter().map(|at| view.ids[at]).collect::<Vec<_>>())
    })?;
    // For up to `SOURCES` values that the operation `last` read, add the latest completed write, to
    // show where a stale value came from. A superset of a conflict is still a conflict.
    for seen in accesses(&last.call, false).into_iter().take(SOURCES) {
        let writes = |one: &Operation<Call>| accesses(&one.call, true).contains(&seen);
        conflict.extend(begun.iter().rposition(|one| one.end.is_some() && writes(one)));
    }
    conflict.sort_unstable();
    conflict.dedup();
    Some(conflict)
}

/// Returns a conflict in a part of a queue's history, if a search proves one.
pub(crate) fn confirm(part: &Projection, effort: Effort<'_>) -> Option<Vec<usize>> {
    let rules = Rules { has_drains: true, ..Rules::default() };
    let limited = Effort { work: effort.work.min(16 * WORK), ..effort };
    let searched = run(&part.object, &part.operations, rules, limited, Value::weight);
    let Answer::No(end) = searched.answer else { return None };
    let conflict = Trials::new(part, false, effort).find(end);
    let conflict = conflict.unwrap_or_else(|| completed(&part.operations, end));
    Some(conflict.into_iter().map(|at| part.ids[at]).collect())
}

/// Returns the values that `call` writes if `writes` is true, or else those that it reads. Each
/// item is `[register, value]` for a transaction, and `[value]` otherwise. Appends, adds and lock
/// operations have no items.
pub(crate) fn accesses(call: &Call, writes: bool) -> Vec<&[Value]> {
    if call.function != Function::Txn {
        let value = if writes { call.stores() } else { call.expects() };
        return value.into_iter().map(std::slice::from_ref).collect();
    }
    let steps = if let Output::Value(steps) = &call.output { steps } else { &call.input };
    let steps = steps.list().iter().filter_map(|step| step.list().split_first());
    let steps = steps.filter(|(name, _)| matches!(name.text(), Some("w" | "write")) == writes);
    steps.map(|(_, access)| access).collect()
}

fn completed(operations: &[Operation<Call>], end: usize) -> Vec<usize> {
    (0..operations.len()).filter(|id| operations[*id].end.is_some_and(|at| at <= end)).collect()
}

struct Trials<'t> {
    view: &'t Projection,
    /// True if candidate conflicts get only the fast bounds check of a counter, not a full search.
    by_bounds: bool,
    /// The limits of the searches that test candidate conflicts. `work` is the budget that remains.
    effort: Effort<'t>,
}

impl<'t> Trials<'t> {
    fn new(view: &'t Projection, by_bounds: bool, effort: Effort<'t>) -> Self {
        Self { view, by_bounds, effort: Effort { work: WORK, ..effort } }
    }

    /// Looks for a conflict among the last 1, 2, 4, … operations that complete by `end`, and
    /// shrinks the first one that it finds.
    fn find(&mut self, end: usize) -> Option<Vec<usize>> {
        let operations = &self.view.operations;
        let mut all = completed(operations, end);
        all.sort_unstable_by_key(|id| operations[*id].end);
        let mut length = 1;
        loop {
            let mut latest = all[all.len().saturating_sub(length)..].to_vec();
            latest.sort_unstable();
            let from_start = length >= all.len() || all.len() <= SHORT || self.by_bounds;
            let mut conflicts = |ids: &[usize]| {
                Some(self.conflicts(ids, false)? || (from_start && self.conflicts(ids, true)?))
            };
            if conflicts(&latest)? {
                return Some(shrink(latest, conflicts));
            }
            if length >= all.len() {
                return None;
            }
            length *= 2;
        }
    }

    /// Returns whether a short search proves that the operations `ids` conflict. Returns `None` if
    /// the total budget is used up, the check was stopped, or the bounds check does not apply.
    /// Unless `from_start` is true, the search starts at the first of `ids`, in an unknown state.
    fn conflicts(&mut self, ids: &[usize], from_start: bool) -> Option<bool> {
        if self.effort.work == 0 || (self.effort.stop)() {
            return None;
        }
        let Projection { object, initial, operations, .. } = self.view;
        let Some(last) = ids.iter().filter_map(|id| operations[*id].end).max() else {
            return Some(false);
        };
        let first = if from_start { 0 } else { operations[ids[0]].begin };
        let (mut window, mut optional) = (Vec::new(), Vec::new());
        for (id, operation) in operations.iter().enumerate() {
            if operation.begin < last && operation.end.is_none_or(|end| end > first) {
                let is_optional = ids.binary_search(&id).is_err();
                let Call { function, output, .. } = &operation.call;
                if !(is_optional && (function.reads() || *output == Output::Failed)) {
                    window.push(operation.clone());
                    optional.push(is_optional);
                }
            }
        }
        let effort = Effort { work: TRIAL.min(self.effort.work / 16), ..self.effort };
        let overhead = operations.len() / 32 + 100;
        if self.by_bounds {
            let initial = self.view.initial_count().filter(|_| from_start);
            let searched = Counter::new(&window, &optional)?.refute(initial, effort);
            self.effort.work = self.effort.work.saturating_sub(searched.work + overhead);
            return Some(matches!(searched.answer, Answer::No(_)));
        }
        let observed = Observed::new(*object, initial.as_ref(), &window);
        let needed = observed.needed(&window).into_iter();
        let (window, optional): (Vec<_>, Vec<_>) =
            needed.map(|at| (window[at].clone(), optional[at])).unzip();
        let specification = Anywhere { observed, from_start, is_single: self.view.is_single };
        let weight = |state: &Option<Value>| state.as_ref().map_or(0, Value::weight);
        // If several operations are unfinished and all of them are writes, first try a relaxed
        // search in which each may take effect repeatedly. That search need not track which subset
        // it has applied, and a violation that it finds is still real.
        let open = || window.iter().filter(|one| one.end.is_none());
        let may_repeat = *object != Object::Queue
            && open().count() > 1
            && open().all(|one| one.call.stores().is_some());
        let mut refutes = |repeats| {
            let has_drains = *object == Object::Queue;
            let rules = Rules { optional: &optional, repeats, has_drains, reads_may_act: false };
            let searched = run(&specification, &window, rules, effort, weight);
            let work = searched.work + 4 * window.len() + overhead;
            self.effort.work = self.effort.work.saturating_sub(work);
            matches!(searched.answer, Answer::No(_))
        };
        Some((may_repeat && refutes(true)) || refutes(false))
    }
}

/// A specification that can start in an unknown state, `None`, in which every call is valid. It
/// accepts every history that the wrapped object accepts.
struct Anywhere {
    observed: Observed,
    from_start: bool,
    /// True if `projections` restricted the history to a single register or element.
    is_single: bool,
}

impl Anywhere {
    /// Returns the state after a call, if the call alone determines it.
    fn after(&self, call: &Call) -> Option<Value> {
        match (self.observed.object, call.function, &call.output) {
            (Object::Mutex, Function::Acquire, _) => Some(Value::Bool(true)),
            (Object::Mutex, Function::Release, _) => Some(Value::Bool(false)),
            (_, Function::Txn, Output::Value(steps)) if self.is_single => {
                Some(vec![steps.list().last()?.list()[1..].to_vec().into()].into())
            }
            (_, Function::Txn | Function::Dequeue | Function::Enqueue, _) => None,
            (_, _, Output::Value(state)) => Some(state.clone()),
            _ => call.stores().cloned(),
        }
    }
}

impl Specification for Anywhere {
    type Operation = Call;
    type State = Option<Value>;

    fn initial(&self) -> Self::State {
        self.from_start.then(|| self.observed.initial())
    }

    fn step(&self, state: &Self::State, call: &Call) -> Option<Self::State> {
        match state {
            Some(state) => self.observed.step(state, call).map(Some),
            None => Some(self.after(call).map(|state| self.observed.hide(state))),
        }
    }

    /// A read turns the unknown state into a known one. So unless the search starts from the
    /// initial state, no call counts as read-only.
    fn unanswered(&self, call: &Call) -> Option<Call> {
        if self.from_start { self.observed.unanswered(call) } else { Some(call.clone()) }
    }

    fn is_hidden(&self, state: &Self::State) -> bool {
        state.as_ref().is_some_and(|state| self.observed.is_hidden(state))
    }
}
