//! The linearizability check of a [`History`].

use crate::budget::Budget;
use crate::datum::Datum;
use crate::error::ReadError;
use crate::interpreting::plan::{Plan, Subhistory};
use crate::interpreting::request::Conventions;
use crate::interpreting::wrappers::refuse_other_shapes;
use crate::object::{Call, Object};
use crate::options::Options;
use crate::reading::entry::Entry;
use crate::reading::events::History;
use crate::reading::parsed::Parsed;
use crate::searching::decide::{Decision, decide};
use crate::searching::observed::Observed;
use crate::searching::part::{Parts, shrink};
use crate::searching::search::{Effort, Limits};
use crate::specification::Operation;
use crate::value::Value;

/// The verdict on one object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Its history is linearizable: in this order each operation has its answer.
    Linearizable(Vec<Operation<Call>>),
    /// It is not, because of these operations: see [`smallest_part`](crate::smallest_part).
    NotLinearizable(Vec<Operation<Call>>),
    /// The search has met its limits when it had an order for so many operations. A history in
    /// which no operation succeeded is also unknown.
    Unknown(usize),
}

/// The judgement of one object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The object's name in the history; `nil` if there is only one.
    pub key: Value,
    /// The object that it should be.
    pub object: Object,
    /// Its operations.
    pub calls: Vec<Operation<Call>>,
    /// The verdict.
    pub verdict: Verdict,
}

/// Judges each object of a history by itself, which is enough (Herlihy and Wing 1990, locality).
/// The first object that is not linearizable ends the others, whose verdict is then unknown.
///
/// # Errors
/// The events make no operations, or do not fit the object, or a violation rests on an answer in a
/// shape that no write has.
pub fn judge(
    history: &History,
    object: Option<Object>,
    limits: Limits<'_>,
) -> Result<Vec<Judgement>, ReadError> {
    let options = Options { object, ..Options::default() };
    let entries = history.events.iter().map(Entry::from).collect();
    let parsed = Parsed { entries, ..Parsed::new(history.format.into()) };
    let conventions = Conventions::new(parsed.layout, &options);
    let initial = history.initial.as_ref().map(Datum::from);
    let plan = Plan::new(parsed, &options, initial.as_ref(), &Budget::unlimited())?;
    if plan.subhistories.is_empty() {
        let (object, verdict) = (object.unwrap_or(Object::Register), Verdict::Unknown(0));
        return Ok(vec![Judgement { key: Value::Nil, object, calls: Vec::new(), verdict }]);
    }
    // The limit counts situations. Large states must not multiply the memory that it stands for.
    let bytes = limits.memory.saturating_mul(400).max(64 << 20);
    let decisions = decide(&plan.subhistories, Effort { bytes, ..limits.into() });
    for (key, decision) in plan.subhistories.iter().zip(&decisions) {
        if let Decision::Conflict(conflict) = decision {
            refuse_other_shapes(&plan, key, conflict)?;
        }
    }
    let judgement = |(key, decision): (&Subhistory, Decision)| {
        let calls: Vec<_> = key.requests.iter().map(|request| request.plain(conventions)).collect();
        let named = |ids: Vec<usize>| ids.into_iter().map(|id| calls[id].clone()).collect();
        let verdict = match decision {
            Decision::Order(order) if plan.successes > 0 => Verdict::Linearizable(named(order)),
            Decision::Order(_) => Verdict::Unknown(0),
            Decision::Unknown(length) => Verdict::Unknown(length),
            Decision::Conflict(ids) => Verdict::NotLinearizable(named(part(key, ids, limits))),
        };
        Judgement { key: key.key.plain(), object: key.object, calls, verdict }
    };
    Ok(plan.subhistories.iter().zip(decisions).map(judgement).collect())
}

/// Turns a conflict into a part, for which the other operations also lose their ends and answers.
fn part(key: &Subhistory, conflict: Vec<usize>, limits: Limits<'_>) -> Vec<usize> {
    let history = &key.operations;
    let end = conflict.iter().filter_map(|id| history[*id].end).max().unwrap_or(usize::MAX);
    let mut parts = Parts::new(&key.object, history, limits);
    let all = parts.before(end);
    let mut is_part = |known: &[usize]| {
        let left = parts.knowing(known);
        let observed = Observed::new(key.object, key.initial.1.as_ref(), &left);
        let left: Vec<_> = observed.needed(&left).into_iter().map(|id| left[id].clone()).collect();
        parts.refutes(&observed, &left, Value::weight)
    };
    shrink(if is_part(&conflict) == Some(true) { conflict } else { all }, is_part)
}
