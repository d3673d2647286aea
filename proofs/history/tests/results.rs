//! Tests that a result has one meaning, whether an event or a record spells it.

use bisim_history::{Object, Options, Outcome, check};
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::generate::{OBJECTS, Op, SMALL, checked, history, lines};
use crate::meaning::{NO, YES, assert_says};
use crate::synthetic::Random;

/// Returns the ways to spell the result of an operation that got a response.
fn spellings(op: &Op) -> Vec<Value> {
    let (answer, is_ok) = (&op.answer, op.kind == "ok");
    let flags = |names: &[&str]| -> Vec<Value> {
        let places = |&flag: &&str| [json!({ flag: is_ok }), json!({ "output": { flag: is_ok } })];
        names.iter().flat_map(places).collect()
    };
    let mut all = match op.f {
        "read" | "get" | "dequeue" => vec![
            json!({ "value": answer }),
            json!({ "val": answer }),
            json!({ "result": answer }),
            json!({ "Output": answer }),
            json!({ "output": { "value": answer } }),
            json!({ "result": { "Val": answer } }),
        ],
        "cas" => flags(&["swapped", "swapped?", "ok", "Success", "applied", "result"]),
        "acquire" => flags(&["acquired", "granted", "locked"]),
        "txn" => vec![json!({ "result": answer }), json!({ "output": { "value": answer } })],
        _ => vec![json!({}), json!({ "ok": true }), json!({ "output": {} })],
    };
    if matches!(op.f, "read" | "get" | "dequeue") {
        let (found, value) = (!answer.is_null(), if answer.is_null() { &json!(0) } else { answer });
        all.push(json!({ "found": found, "value": value }));
        all.push(json!({ "output": { "exists": found, "value": value } }));
        all.push(json!({ "value": null, "result": answer }));
    }
    all
}

/// Returns `ops` as events and as records, with the spelling that `choose` picks for each result.
fn both_forms(ops: &[Op], mut choose: impl FnMut() -> usize) -> [Vec<Value>; 2] {
    let (mut events, mut records) = (vec![Value::Null; 2 * ops.len()], Vec::new());
    for op in ops {
        let Op { process, f, input, begin, end, .. } = op;
        let has_result = op.kind == "ok" || (op.kind == "fail" && matches!(*f, "cas" | "acquire"));
        let kind = if has_result { "ok" } else { op.kind };
        events[*begin] = json!({ "process": process, "type": "invoke", "f": f, "value": input });
        events[*end] = json!({ "process": process, "type": kind, "f": f });
        let mut record = json!({ "op": f, "status": kind, "call": begin, "return": end });
        if !input.is_null() {
            (events[*end]["value"], record["input"]) = (input.clone(), input.clone());
        }
        let all = spellings(op);
        let fields = all[choose() % all.len()].as_object().expect("a spelling is an object");
        for (name, value) in fields.iter().filter(|_| has_result) {
            (events[*end][name], record[name]) = (value.clone(), value.clone());
        }
        records.push(record);
    }
    [events, records]
}

/// Returns the verdict on `ops`, with a `cas` that did not swap as a result to check.
fn expected(object: Object, ops: &[Op]) -> Outcome {
    let mut ops = ops.to_vec();
    for op in ops.iter_mut().filter(|op| (op.f, op.kind) == ("cas", "fail")) {
        (op.kind, op.answer) = ("ok", json!(false));
    }
    checked(object, &ops).outcome()
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn events_and_records_get_the_same_verdict(seed in 1_u64.., spelling in 0_usize..36) {
        let mut random = Random(seed);
        for object in OBJECTS {
            let ops = history(object, &SMALL, &mut random);
            let mut options = Options::default();
            options.object = Some(object);
            // A file of numbers may mix the spellings. The last one of a read is left out then,
            // because it shows that the whole file leaves the field `value` unused.
            let is_mixed = object == Object::Register && seed % 2 == 0;
            let mixed = [0, 1, 2, 3, 4, 5, 6, 7, 9, 11];
            let choose = || if is_mixed { mixed[random.below(10) as usize] } else { spelling };
            for form in both_forms(&ops, choose) {
                let text = lines(&form, Value::to_string);
                let outcome = check(text.as_bytes(), &options).map(|report| report.outcome());
                prop_assert_eq!(outcome, Ok(expected(object, &ops)), "{}", text);
            }
        }
    }
}

/// Converts `function argument > fields; …` into the EDN events of one client. The fields are those
/// of the completion, whose type is `ok`.
fn events(operations: &str) -> String {
    let events = operations.split("; ").map(|operation| {
        let (call, fields) = operation.split_once(" > ").unwrap_or((operation, ""));
        let (f, argument) = call.split_once(' ').unwrap_or((call, "nil"));
        format!(
            "{{:process 0 :type :invoke :f :{f} :value {argument}}}\n\
             {{:process 0 :type :ok :f :{f} {fields}}}\n"
        )
    });
    events.collect()
}

#[test]
fn the_other_fields_of_an_event_are_read_or_refused_by_name() {
    for (operations, says) in [
        ("write 1; cas [1 2] > :swapped? false; read > :value 2", NO),
        ("write 3; cas [1 2] > :value [1 2] :swapped false; read > :value 3", YES),
        ("write 3; cas [1 2] > :value {:swapped false}", YES),
        ("write 3; cas [1 2] > :response {:succeeded false}", YES),
        ("write [:k 3]; cas [:k [1 2]] > :value [:k [1 2]] :swapped false", YES),
        ("cas [nil 2] > :value true :swapped false", "true contradicts the result false in `swap"),
        ("cas [nil 2] > :ret :mismatch", "if `ret` holds the result"),
        ("write 3; cas [1 2] > :value false :ok true", YES),
        ("write 3; cas [1 2] > :value [1 2] :result 3", "expected true, false or a copy"),
        ("write [:k 3]; read [:k nil] > :value [:k 3] :result 3", YES),
        ("acquire > :result 200; release > :result 200; acquire > :result 200", YES),
        ("write 0; read > :value 0 :found false", NO),
        ("write 1; read > :value nil :result 1", YES),
        ("write 1; write 2; read > :value 2 :result 1", "2 contradicts the result 1 in `result`"),
        ("write 1; read > :value nil :ret 1", "if `ret` holds the result"),
        ("add-and-get 2 > :value 2 :result 2; add-and-get 2 > :value 2 :result 4", YES),
        ("acquire; acquire > :acquired false", YES),
        ("acquire; acquire > :result false", YES),
        ("acquire > :value {:acquired false}; release", NO),
        ("acquire > :result 2; acquire > :result 1", "fencing tokens"),
        ("acquire; release > :released false", "contradicts released false"),
        ("write 1 > :value {:ok false}; read > :value 1", "contradicts ok false"),
        ("write 1 > :status :fail; read > :value 1", "contradicts status \"fail\""),
        ("write 1 > :error :timeout; read > :value 1", "line 2 also has the field error"),
        ("write 1 > :error :timeout; read > :value nil", "line 2: write has the type ok but"),
        ("write 1; read > :value nil :status 503", "line 4: read has the type ok but"),
        ("write 1; cas [1 2] > :matched true; cas [1 3] > :matched false", "line 4: the field `ma"),
        ("write 1; cas [1 2] > :swapped true; cas [1 3]", "`swapped` is true for only some cas"),
        ("write 1; cas [1 2] > :retried true; cas [2 3]", YES),
        ("write 1; cas [1 2] > :retried true; cas [1 3] > :retried true", NO),
        ("write 1; cas [1 2] > :retried true; cas [1 3]; cas [0 1] > :swapped false", NO),
        ("write 1; cas [1 2] > :retried true :value true; cas [1 3] > :swapped true", NO),
    ] {
        assert_says(&events(operations), |_| {}, says);
    }
}

#[test]
fn harmless_fields_of_an_event_change_no_verdict() {
    // The fields of a read that finds no value, and those of every other completion.
    for (absent, present) in [
        (":result :not-found", ":result :ok"),
        (":result :miss", ":result :hit"),
        (":result true", ":result true"),
        (":result 0", ":result 0"),
        (":result nil", ":result nil"),
        (":result 404", ":result 200"),
        (":status 404", ":status 200"),
        (":error :not-found", ":error nil"),
        (":timeout 5000", ":timeout 5000"),
        (":v 0 :level :info", ":v 0 :level :info"),
        (":found false :ok false :swapped false", ":found true :swapped false"),
        (":output {}", ":output {:revision 7}"),
        (":response {:revision 1}", ":response {:revision 7}"),
        (":reply \"HTTP/1.1 404\"", ":reply \"HTTP/1.1 200\""),
        (":v 1", ":v 1"),
    ] {
        for (last, says) in [(5, YES), (4, NO)] {
            let operations = format!(
                "read > :value nil {absent}; write 4 > :value 4 {present}; \
                 write 5 > :value 5 {present}; read > :value {last} {present}"
            );
            assert_says(&events(&operations), |_| {}, says);
        }
    }
    let maps = "write {:ok false} > :value {:ok false}; read > :value {:ok false}";
    assert_says(&events(maps), |_| {}, YES);
}
