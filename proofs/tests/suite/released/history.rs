//! A user of `bisim-history`.

use bisim_history::{
    Answer, Call, Event, Format, Function, History, Judgement, Kind, Limits, Object, Operation,
    Output, ReadError, Specification, Value, Verdict, judge, read, search,
};

const LIMITS: Limits<'static> = Limits { memory: 100 << 20, stop: &|| false };

#[test]
fn a_history_is_built_and_taken_apart() {
    use Function::*;
    use Object::*;
    let event = |line, kind, value| Event {
        line,
        process: Value::Int(0),
        kind,
        function: Read,
        key: Value::Nil,
        value,
    };
    for (initial, expected) in [(7, true), (8, false)] {
        let events = vec![event(1, Kind::Invoke, Value::Nil), event(2, Kind::Ok, Value::Int(7))];
        let history = History { format: Format::Json, events, initial: Some(Value::Int(initial)) };
        let Judgement { key, object, calls, verdict } =
            judge(&history, Some(Register), LIMITS).unwrap().remove(0);
        let linearizable = match verdict {
            Verdict::Linearizable(_) => Some(true),
            Verdict::NotLinearizable(_) => Some(false),
            Verdict::Unknown(_) => None,
        };
        assert_eq!(linearizable, Some(expected));
        let Call { function, input: _, output } = &calls[0].call;
        let (Read | Write | Cas | Get | Put | Append | Acquire | Release | Add | AddAndGet
        | Enqueue | Dequeue | Txn) = function;
        let (Register | KeyValue | Mutex | Tokens | Counter | Queue | Set | Registers) = object;
        let (Output::Unknown | Output::Value(_) | Output::Failed) = output;
        let (Value::Nil | Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::List(_)) = key;
        let (Format::Log | Format::Edn | Format::Json) = history.format;
        let (Kind::Invoke | Kind::Ok | Kind::Fail | Kind::Info) = history.events[0].kind;
    }
    let Err(ReadError { line, why: _ }) = read(&b"{\"process\": 0}"[..]) else {
        panic!("an event needs a type");
    };
    assert_eq!(line, 1);
    super::is_send_and_sync::<(History, Judgement, ReadError)>();
}

/// Hands out the numbers from 0 on.
struct Tickets;

impl Specification for Tickets {
    type Operation = u8;
    type State = u8;

    fn initial(&self) -> u8 {
        0
    }

    fn step(&self, next: &u8, drawn: &u8) -> Option<u8> {
        (next == drawn).then_some(next + 1)
    }

    fn unanswered(&self, drawn: &u8) -> Option<u8> {
        Some(*drawn)
    }
}

#[test]
fn an_own_object_is_searched() {
    let draws = [
        Operation { call: 1, begin: 1, end: Some(4) },
        Operation { call: 0, begin: 2, end: Some(3) },
    ];
    match search(&Tickets, &draws, LIMITS) {
        Answer::Yes(order) => assert_eq!(order, [1, 0]),
        Answer::No(at) | Answer::Unknown(at) => panic!("no order beyond {at}"),
    }
}
