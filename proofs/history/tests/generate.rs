//! Generates random histories from reference objects that share no code with the crate.

use bisim_history::{Object, Options, Report, check};
use serde_json::{Value, json};

use crate::synthetic::Random;

/// A generated operation. `begin` and `end` are event indices, and `kind` is the type of its
/// completion: `ok`, `fail` or `info`.
#[derive(Clone, Debug)]
pub(crate) struct Op {
    pub(crate) process: usize,
    pub(crate) f: &'static str,
    pub(crate) input: Value,
    pub(crate) answer: Value,
    pub(crate) kind: &'static str,
    pub(crate) begin: usize,
    pub(crate) end: usize,
}

pub(crate) const OBJECTS: [Object; 7] = [
    Object::Register,
    Object::KeyValue,
    Object::Mutex,
    Object::Counter,
    Object::Queue,
    Object::Set,
    Object::Registers,
];

pub(crate) fn initial(object: Object) -> Value {
    match object {
        Object::KeyValue => json!(""),
        Object::Mutex => json!(false),
        Object::Counter => json!(0),
        Object::Queue | Object::Set => json!([]),
        Object::Registers => json!([null, null]),
        _ => Value::Null,
    }
}

/// Applies a call to `state` and returns its result, or `None` if the call fails.
pub(crate) fn apply(state: &mut Value, f: &str, input: &Value) -> Option<Value> {
    let mut answer = input.clone();
    match (f, &mut *state) {
        ("read" | "get", state) => answer = state.clone(),
        ("write" | "put", state) => *state = input.clone(),
        ("cas", state) if *state == input[0] => *state = input[1].clone(),
        ("append", Value::String(text)) => text.push_str(input.as_str()?),
        ("acquire", Value::Bool(held @ false)) | ("release", Value::Bool(held @ true)) => {
            *held = !*held
        }
        ("add", Value::Array(set)) => {
            set.push(input.clone());
            set.sort_by_key(Value::as_i64);
            set.dedup();
        }
        ("add", state) => *state = json!(state.as_i64()? + input.as_i64()?),
        ("enqueue", Value::Array(queue)) => queue.push(input.clone()),
        ("dequeue", Value::Array(queue)) if queue.is_empty() => {}
        ("dequeue", Value::Array(queue)) => answer = queue.remove(0),
        ("txn", state) => {
            for step in answer.as_array_mut()? {
                let register = &mut state[step[1].as_u64()? as usize];
                if step[0] == "r" {
                    step[2] = register.clone()
                } else {
                    *register = step[2].clone()
                }
            }
        }
        _ => return None,
    }
    Some(answer)
}

fn call(object: Object, values: u64, random: &mut Random) -> (&'static str, Value) {
    let [a, b, x, y] = [values, values, 2, 2].map(|end| random.below(end));
    match (object, random.below(5)) {
        (Object::KeyValue, 0 | 1) => ("get", Value::Null),
        (Object::KeyValue, 2) => ("put", json!(a.to_string())),
        (Object::KeyValue, _) => ("append", json!(a.to_string())),
        (Object::Mutex, _) => (["acquire", "release"][x as usize], Value::Null),
        (Object::Queue, 0..3) => ("dequeue", Value::Null),
        (Object::Queue, _) => ("enqueue", json!(a)),
        (Object::Registers, 0) => ("txn", json!([["r", x, null], ["r", y, null]])),
        (Object::Registers, 1) => ("txn", json!([["w", x, a], ["w", y, b]])),
        (Object::Registers, _) => ("txn", json!([["r", x, null], ["w", y, a]])),
        (_, 0 | 1) => ("read", Value::Null),
        (Object::Register, 2) => ("cas", json!([a, b])),
        (Object::Register, _) => ("write", json!(a)),
        _ => ("add", json!(a)),
    }
}

/// The parameters of a generated history.
pub(crate) struct Run {
    pub(crate) length: usize,
    pub(crate) values: u64,
    /// On average, one in `timeouts` operations times out, so that its outcome is unknown.
    pub(crate) timeouts: u64,
    /// The index of the first operation that may run on a stale state, as an injected fault.
    pub(crate) faulty_from: usize,
}

pub(crate) const SMALL: Run = Run { length: 10, values: 3, timeouts: 4, faulty_from: 2 };

/// Generates a history of three clients. Each operation is invoked, takes effect and completes in
/// three separate steps.
pub(crate) fn history(object: Object, run: &Run, random: &mut Random) -> Vec<Op> {
    let (mut ops, mut states) = (Vec::<Op>::new(), vec![initial(object)]);
    let (mut busy, mut time) = ([None::<usize>; 3], 0);
    while time < 2 * run.length {
        let process = random.below(3) as usize;
        match busy[process] {
            None if ops.len() == run.length => {}
            None => {
                let ((f, input), begin) = (call(object, run.values, random), time);
                (busy[process], time) = (Some(ops.len()), time + 1);
                ops.push(Op { process, f, answer: input.clone(), input, kind: "", begin, end: 0 });
            }
            Some(id) if ops[id].kind.is_empty() => {
                let is_faulty = id >= run.faulty_from && random.below(2) == 0;
                let back = if is_faulty { random.below(states.len() as u64) as usize } else { 0 };
                let (mut state, op) = (states[states.len() - 1 - back].clone(), &mut ops[id]);
                match apply(&mut state, op.f, &op.input) {
                    _ if random.below(run.timeouts) == 0 => op.kind = "info",
                    Some(answer) => (op.kind, op.answer) = ("ok", answer),
                    None => op.kind = "fail",
                }
                states.push(state);
            }
            Some(id) => (ops[id].end, busy[process], time) = (time, None, time + 1),
        }
    }
    ops
}

/// Returns the invocations and completions of `ops` as JSON events, in time order.
pub(crate) fn events(ops: &[Op]) -> Vec<Value> {
    let mut events = vec![Value::Null; 2 * ops.len()];
    for op in ops {
        for (at, kind, value) in [(op.begin, "invoke", &op.input), (op.end, op.kind, &op.answer)] {
            events[at] = json!({ "process": op.process, "type": kind, "f": op.f, "value": value });
        }
    }
    events
}

pub(crate) fn lines(events: &[Value], line: impl Fn(&Value) -> String) -> String {
    events.iter().map(|event| line(event) + "\n").collect()
}

pub(crate) fn checked(object: Object, ops: &[Op]) -> Report {
    let mut options = Options::default();
    options.object = Some(object);
    check(lines(&events(ops), Value::to_string).as_bytes(), &options).expect("it is a history")
}
