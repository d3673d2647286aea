//! A history of a collection, restricted to a few elements or registers.
//!
//! A linearization of the whole history also linearizes each projection. So a conflict in a
//! projection is a conflict in the whole history, and is far easier to find.

use std::collections::BTreeSet;

use crate::interpreting::plan::Subhistory;
use crate::object::{Call, Function, Object, Output};
use crate::searching::set::anomaly::{Anomaly, anomaly};
use crate::specification::{Operation, Specification};
use crate::value::Value;

/// The maximum number of registers of one transaction that get a projection of their own.
const REGISTERS: usize = 8;

pub(crate) struct Projection {
    pub(crate) object: Object,
    pub(crate) initial: Option<Value>,
    pub(crate) operations: Vec<Operation<Call>>,
    /// The index of each of `operations` in the whole history.
    pub(crate) ids: Vec<usize>,
    /// True if `projections` restricted the history to a single element or register.
    pub(crate) is_single: bool,
}

impl Projection {
    /// Returns the initial value, if it is a whole number.
    pub(crate) fn initial_count(&self) -> Option<i64> {
        match self.initial.clone().unwrap_or_else(|| self.object.initial()) {
            Value::Int(count) => Some(count),
            _ => None,
        }
    }
}

/// Returns projections that may show why `last` cannot be linearized, and then the whole history.
pub(crate) fn projections<'h>(
    key: &'h Subhistory,
    history: &'h [Operation<Call>],
    last: &Operation<Call>,
) -> impl Iterator<Item = Projection> + use<'h> {
    let suspects = suspects(key, history, last).into_iter().map(Some).chain([None]);
    suspects.map(move |kept| {
        let restrict = |(id, operation): (usize, &Operation<Call>)| {
            let call = match &kept {
                Some(kept) => restrict(&operation.call, kept)?,
                None => operation.call.clone(),
            };
            Some((id, Operation { call, ..*operation }))
        };
        let (ids, operations) = history.iter().enumerate().filter_map(restrict).unzip();
        let initial = key.initial.1.as_ref().map(|initial| match &kept {
            Some(kept) if key.object != Object::Registers => only(initial, |it| kept.contains(it)),
            _ => initial.clone(),
        });
        let is_single = kept.is_some_and(|kept| kept.len() == 1);
        Projection { object: key.object, initial, operations, ids, is_single }
    })
}

fn suspects(
    key: &Subhistory,
    history: &[Operation<Call>],
    last: &Operation<Call>,
) -> Vec<BTreeSet<Value>> {
    let Output::Value(answer) = &last.call.output else { return Vec::new() };
    let of = |function| history.iter().filter(move |one| one.call.function == function);
    let alone = |value: &Value| BTreeSet::from([value.clone()]);
    match key.object {
        Object::Set => match anomaly(key, last) {
            Some(Anomaly::Lost(it) | Anomaly::Invented(it) | Anomaly::Duplicate(it)) => {
                vec![alone(it)]
            }
            Some(Anomaly::Reordered { earlier, later }) => {
                vec![[earlier.clone(), later.clone()].into()]
            }
            None => Vec::new(),
        },
        Object::Queue => {
            let taken: BTreeSet<_> =
                of(Function::Dequeue).filter_map(|one| one.call.expects()).collect();
            let waiting = of(Function::Enqueue).filter(|one| !taken.contains(&one.call.input));
            let oldest = waiting.min_by_key(|one| one.end.unwrap_or(usize::MAX));
            // Keep `nil` in the projection: a dequeue that returns `nil` may have found the queue
            // empty, or may have removed an element `nil`.
            let kept = [answer, &Value::Nil].into_iter().chain(oldest.map(|one| &one.call.input));
            vec![kept.cloned().collect()]
        }
        Object::Registers => {
            let named: BTreeSet<_> = answer.list().iter().map(|of| of.list()[1].clone()).collect();
            named.iter().take(REGISTERS).map(alone).chain([named.clone()]).collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the part of `call` that concerns the elements or registers in `kept`, if there is one.
fn restrict(call: &Call, kept: &BTreeSet<Value>) -> Option<Call> {
    let within = |keeps: &dyn Fn(&Value) -> bool| Call {
        function: call.function,
        input: only(&call.input, keeps),
        output: match &call.output {
            Output::Value(answer) => Output::Value(only(answer, keeps)),
            other => other.clone(),
        },
    };
    match call.function {
        Function::Read | Function::Get => Some(within(&|element| kept.contains(element))),
        Function::Txn => Some(within(&|step| kept.contains(&step.list()[1]))).filter(|call| {
            !call.input.list().is_empty()
                || matches!(&call.output, Output::Value(steps) if !steps.list().is_empty())
        }),
        // Keep a dequeue whose result is unknown, since it may have removed a kept element. It is
        // unfinished, so the search is free to omit it.
        Function::Dequeue => {
            call.expects().is_none_or(|it| kept.contains(it)).then(|| call.clone())
        }
        _ => kept.contains(&call.input).then(|| call.clone()),
    }
}

fn only(list: &Value, keeps: impl Fn(&Value) -> bool) -> Value {
    Value::List(list.list().iter().filter(|member| keeps(member)).cloned().collect())
}
