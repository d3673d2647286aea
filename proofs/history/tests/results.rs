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
        ("acquire > :value 2; acquire > :value 1", "fencing tokens"),
        ("acquire > :result 1; release > :result 1; acquire > :result 1", YES),
        ("acquire > :result 7; acquire > :result 8", NO),
        ("acquire > :result 1; acquire > :result 0", "line 4: acquire has the type ok but"),
        ("acquire > :result 200; acquire > :result 409", "line 4: acquire has the type ok but"),
        ("acquire; acquire > :ok false", "field ok false, and the verdict may depend"),
        ("acquire; release > :released false", "field released false, and the verdict may"),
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
fn a_pass_says_that_the_result_of_an_update_is_unchecked() {
    let record = |fields| {
        format!(
            "{{:op :delete :call 1 :return 2 {fields}}}\n{{:op :get :call 3 :return 4 :result nil}}"
        )
    };
    for (history, is_unchecked) in [
        (events("add 1 > :result 1; add 1 > :result 2; add 1 > :result 2; read > :value 3"), true),
        (events("add 1 > :output {:value 7}; read > :value 1"), true),
        (events("put 1; delete > :found true; delete > :found true; get > :value nil"), true),
        (events("put 1; delete > :output {:exists false}; get > :value nil"), true),
        (events("acquire > :result 7; release; acquire > :result 7"), true),
        (record(":found true"), true),
        (record(":ok true"), false),
        (events("add 1 > :result 1; add 2 > :result :ok; read > :value 3 :found true"), false),
        (events("put 1 > :found false; delete > :result true; get > :found false"), false),
        (events("acquire > :result true; release > :result :ok"), false),
        (events("acquire > :value 1 :result 9; acquire > :value 2 :result 9"), false),
    ] {
        let report = check(history.as_bytes(), &Options::default()).unwrap();
        assert_eq!(report.outcome(), Outcome::Linearizable, "{history}");
        let has_note = report.to_string().contains("that an update returns is not checked");
        assert_eq!(has_note, is_unchecked, "{history}{report}");
    }
}

#[test]
fn the_type_of_an_event_decides_its_outcome() {
    for field in [":status \"200 OK\"", ":status 404", ":error :n1", ":failed true"] {
        let history = |read| events(&format!("write 1 > {field}; read > :value {read} {field}"));
        assert_says(&history("1"), |_| {}, YES);
        assert_says(&history("nil"), |_| {}, NO);
        assert_says(&history("nil"), |_| {}, "although line 2 also has the field");
    }
    let lost = events("write 1 > :error :n1; write 2 > :error :n2; read > :value nil");
    assert_says(&lost, |_| {}, "line 4 also has the field error \"n2\"");
}

#[test]
fn a_violation_is_refused_if_a_cas_or_an_acquire_may_have_been() {
    const REFUSED: &str = "use the type fail where the operation took no effect, and otherwise";
    for (first, second, says) in [
        ("", ":status 412", REFUSED),
        ("", ":code 412", REFUSED),
        ("", ":failed true", REFUSED),
        ("", ":error :mismatch", REFUSED),
        (":status \"200 OK\"", ":status \"409 Conflict\"", REFUSED),
        (":error :n1", ":error :n1 :status 412", "field status 412, and"),
        (":error :ZOK", ":error :ZBADVERSION", REFUSED),
        (":error :n1", ":error :n1", NO),
        (":status \"200 OK\"", ":status \"200 OK\"", NO),
    ] {
        for call in ["cas [nil 1]", "acquire"] {
            assert_says(&events(&format!("{call} > {first}; {call} > {second}")), |_| {}, says);
        }
    }
    let refused = "cas [nil 1]; cas [nil 2] > :swapped false :status 412; read > :value";
    assert_says(&events(&format!("{refused} 1")), |_| {}, YES);
    assert_says(&events(&format!("{refused} 2")), |_| {}, NO);
}

#[test]
fn the_only_cas_of_a_file_may_have_been_refused() {
    for field in [":status 412", ":error :mismatch"] {
        let history = events(&format!("write 1; cas [5 3] > {field}; read > :value 1"));
        assert_says(&history, |_| {}, "line 4: cas has the type ok but");
    }
}

#[test]
fn errors_that_name_the_node_of_each_process_leave_a_violation() {
    for (first, second, says) in [
        ("acquire > :error :n1", "acquire > :error :n2", NO),
        ("acquire > :error :n1", "acquire > :error :n1; release", NO),
        ("write 1; cas [1 2] > :error :n1; cas [2 3] > :error :n1", "cas [1 4] > :error :n2", NO),
        ("acquire > :error :ErrLocked", "acquire > :error :ErrNone; release", "the type ok but"),
        ("write 1 > :error :ZOK; cas [2 3] > :error :ZBADVERSION", "write 2", "the type ok but"),
    ] {
        let history = events(first) + &events(second).replace(":process 0", ":process 1");
        assert_says(&history, |_| {}, says);
    }
}

#[test]
fn the_value_in_the_output_of_an_acquire_is_a_token() {
    for (second, says) in [(1002, NO), (1007, YES)] {
        let acquire = |token| format!("acquire > :output {{:value {token}}}");
        let history = events(&format!("{}; release; {}", acquire(1005), acquire(second)));
        assert_says(&history, |_| {}, says);
    }
}

#[test]
fn a_violation_is_refused_if_a_flag_says_that_its_read_failed() {
    for (reads, says) in [
        (":value nil :ok false", "line 4: read has the type ok but also the field ok false"),
        (":value nil :ok false :found false", NO),
        (":value 2 :ok false", NO),
        (":value 1 :ok false", YES),
    ] {
        assert_says(&events(&format!("write 1; read > {reads}")), |_| {}, says);
    }
    // Before the first write, the flag shows whether it means that a read found no value.
    for (first, last, says) in [
        (":ok false", ":value nil :ok false", NO),
        (":ok true", ":value nil :ok false", "set `found` to false"),
        (":ok false; read > :value nil", ":value nil :ok false", "set `found` to false"),
        (":ok false; read > :value nil", ":value 2", NO),
    ] {
        let history = events(&format!("read > :value nil {first}; write 1; read > {last}"));
        assert_says(&history, |_| {}, says);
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
