//! Compares the search with brute force on all small histories.

use std::cell::Cell;

use bisim_history::Function::{
    Acquire, Add, AddAndGet, Append, Cas, Dequeue, Enqueue, Get, Put, Read, Release, Txn, Write,
};
use bisim_history::Output::{Failed, Unknown, Value as Says};
use bisim_history::{
    Call, Function, Limits, Object, Observed, Operation, Outcome, Output, Specification, Value,
    search,
};

const OPERATIONS: usize = 4;
const PROCESSES: usize = 3;

type History = Vec<Operation<Call>>;

/// Returns whether `history` is linearizable, by trying every order of its operations.
fn brute_force(object: Object, history: &History) -> bool {
    fn goes_on(object: Object, history: &History, done: u32, state: &Value) -> bool {
        let left = || (0..history.len()).filter(|id| done & 1 << id == 0);
        if left().all(|id| history[id].end.is_none()) {
            return true;
        }
        left().any(|id| {
            let is_first =
                left().all(|other| history[other].end.is_none_or(|end| end > history[id].begin));
            let next = is_first.then(|| object.step(state, &history[id].call)).flatten();
            next.is_some_and(|next| goes_on(object, history, done | 1 << id, &next))
        })
    }
    goes_on(object, history, 0, &object.initial())
}

/// Calls `each` with every interleaving of up to `OPERATIONS` operations by `PROCESSES` processes,
/// as pairs of invocation and response times. An operation without a response keeps its process
/// busy.
fn shapes(
    busy: &mut Vec<usize>,
    shape: &mut Vec<(usize, Option<usize>)>,
    time: usize,
    each: &mut impl FnMut(&[(usize, Option<usize>)]),
) {
    each(shape);
    if shape.len() < OPERATIONS && busy.len() < PROCESSES {
        busy.push(shape.len());
        shape.push((time, None));
        shapes(busy, shape, time + 1, each);
        shape.pop();
        busy.pop();
    }
    for place in 0..busy.len() {
        let id = busy.remove(place);
        shape[id].1 = Some(time);
        shapes(busy, shape, time + 1, each);
        shape[id].1 = None;
        busy.insert(place, id);
    }
}

fn call(function: Function, input: impl Into<Value>, output: Output) -> Call {
    Call { function, input: input.into(), output }
}

fn pair(old: i64, new: i64) -> Value {
    vec![old.into(), new.into()].into()
}

/// Returns sample calls for each object, from which both valid and invalid histories arise.
fn calls() -> Vec<(Object, Vec<Call>)> {
    let (one, two) = (|| Value::from(1), || Value::from(2));
    let read = |value: Value| call(Read, Value::Nil, Says(value));
    let ok = || Says(Value::Nil);
    let mut all = vec![
        (
            Object::Register,
            vec![
                call(Write, 1, Says(one())),
                call(Write, 2, Says(two())),
                read(one()),
                read(two()),
                call(Cas, pair(1, 2), Says(pair(1, 2))),
                call(Cas, pair(1, 2), Failed),
            ],
        ),
        (
            Object::KeyValue,
            vec![
                call(Append, "a", ok()),
                call(Append, "b", ok()),
                call(Put, "a", ok()),
                call(Get, Value::Nil, Says("ab".into())),
                call(Get, Value::Nil, Says("a".into())),
            ],
        ),
        (Object::Mutex, vec![call(Acquire, Value::Nil, ok()), call(Release, Value::Nil, ok())]),
        (
            Object::Tokens,
            vec![
                call(Acquire, Value::Nil, Says(one())),
                call(Acquire, Value::Nil, Says(two())),
                call(Release, Value::Nil, ok()),
            ],
        ),
    ];
    all.extend(more_calls());
    all
}

fn more_calls() -> Vec<(Object, Vec<Call>)> {
    let (one, two) = (|| Value::from(1), || Value::from(2));
    let read = |value: Value| call(Read, Value::Nil, Says(value));
    let ok = || Says(Value::Nil);
    let txn = |register: &str, name: &str, value: Value| -> Value {
        vec![vec![name.into(), register.into(), value].into()].into()
    };
    vec![
        (
            Object::Counter,
            vec![
                call(Add, 1, ok()),
                call(AddAndGet, 1, Says(one())),
                call(AddAndGet, 1, Says(two())),
                read(one()),
                read(0.into()),
            ],
        ),
        (
            Object::Queue,
            vec![
                call(Enqueue, 1, ok()),
                call(Enqueue, 2, ok()),
                call(Dequeue, Value::Nil, Says(one())),
                call(Dequeue, Value::Nil, Says(two())),
                call(Dequeue, Value::Nil, Says(Value::Nil)),
            ],
        ),
        (
            Object::Set,
            vec![
                call(Add, 1, ok()),
                call(Add, 2, ok()),
                read(vec![one()].into()),
                read(vec![one(), two()].into()),
            ],
        ),
        (
            Object::Registers,
            vec![
                call(Txn, txn("x", "write", one()), Says(txn("x", "write", one()))),
                call(Txn, txn("y", "write", two()), Says(txn("y", "write", two()))),
                call(Txn, txn("x", "read", Value::Nil), Says(txn("x", "read", one()))),
                call(Txn, txn("y", "read", Value::Nil), Says(txn("y", "read", two()))),
            ],
        ),
    ]
}

/// Calls `each` with every small history that consists of `calls`.
fn all(calls: &[Call], mut each: impl FnMut(&History)) {
    shapes(&mut Vec::new(), &mut Vec::new(), 0, &mut |shape| {
        for choice in 0..calls.len().pow(shape.len() as u32) {
            let mut choice = choice;
            let operation = |&(begin, end): &(usize, Option<usize>)| {
                let mut call = calls[choice % calls.len()].clone();
                choice /= calls.len();
                if end.is_none() {
                    call.output = Unknown;
                }
                Operation { call, begin, end }
            };
            each(&shape.iter().map(operation).collect());
        }
    });
}

fn linearizable(object: Object, history: &History) -> bool {
    let observed = Observed::new(object, None, history);
    let found = search(&observed, history, Limits::default());
    assert_ne!(found.outcome(), Outcome::Unknown, "small histories meet no limit");
    if found.outcome() == Outcome::NotLinearizable {
        return false;
    }
    let mut state = object.initial();
    for id in found.witness() {
        state = object.step(&state, &history[id].call).expect("the order is a witness");
    }
    true
}

#[test]
fn brute_force_agrees_on_all_small_histories() {
    for (object, calls) in calls() {
        let (mut yes, mut no) = (0, 0);
        all(&calls, |history| {
            let expected = brute_force(object, history);
            assert_eq!(linearizable(object, history), expected, "{object:?}: {history:?}");
            *(if expected { &mut yes } else { &mut no }) += 1;
        });
        assert!(yes > 1_000 && no > 1_000, "{object:?}: {yes} and {no} histories");
    }
}

/// The witness has operations that have no linearization even if the outcomes of all others
/// are unknown. Making the outcome of any one of them unknown too allows a linearization.
#[test]
fn the_witness_of_a_violation_is_minimal() {
    let open = |history: &History, known: &[usize]| -> History {
        let keep = |(id, operation): (usize, &Operation<Call>)| match known.contains(&id) {
            true => operation.clone(),
            false => {
                let call = Call { output: Unknown, ..operation.call.clone() };
                Operation { call, end: None, ..*operation }
            }
        };
        history.iter().enumerate().map(keep).collect()
    };
    for (object, calls) in calls() {
        let number = Cell::new(0);
        all(&calls, |history| {
            // Check only every 17th history, to save time.
            number.set(number.get() + 1);
            if number.get() % 17 != 0 {
                return;
            }
            let observed = Observed::new(object, None, history);
            let found = search(&observed, history, Limits::default());
            if found.outcome() != Outcome::NotLinearizable {
                return;
            }
            let part = found.witness();
            assert!(
                !brute_force(object, &open(history, &part)),
                "{object:?} {part:?}: {history:?}"
            );
            for left in &part {
                let fewer: Vec<_> = part.iter().copied().filter(|id| id != left).collect();
                let fewer = open(history, &fewer);
                assert!(brute_force(object, &fewer), "{object:?} {part:?}: {history:?}");
            }
        });
    }
}

#[test]
fn small_histories_expose_faulty_checkers() {
    type Mistake = (&'static str, fn(&History) -> History);
    let mistakes: [Mistake; 3] = [
        ("drops operations without an end", |history| {
            history.iter().filter(|operation| operation.end.is_some()).cloned().collect()
        }),
        ("closes them", |history| {
            let close = |operation: &Operation<Call>| Operation {
                end: operation.end.or(Some(100 + operation.begin)),
                ..operation.clone()
            };
            history.iter().map(close).collect()
        }),
        ("ignores real time", |history| {
            let all_at_once = |(id, operation): (usize, &Operation<Call>)| Operation {
                begin: id,
                end: operation.end.map(|_| 100 + id),
                ..operation.clone()
            };
            history.iter().enumerate().map(all_at_once).collect()
        }),
    ];
    let (object, calls) = &calls()[0];
    for (mistake, change) in mistakes {
        let mut wrong = 0;
        all(calls, |history| {
            let judged = linearizable(*object, &change(history));
            wrong += usize::from(judged != brute_force(*object, history));
        });
        assert!(wrong > 0, "a checker that {mistake} is right");
    }
}
