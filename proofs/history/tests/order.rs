//! Tests of files whose lines are not in the order of their times.

use bisim_history::{Object, Options, Outcome, check};
use serde_json::{Value, json};

use crate::generate::{OBJECTS, Op, SMALL, checked, events, history, lines};
use crate::meaning::{NO, YES, assert_says};
use crate::synthetic::Random;

/// Returns the fields in which programs write the time `at`, which is less than 60.
fn spellings(at: usize) -> [(&'static str, Value); 11] {
    let hour = 12 + at % 2;
    [
        ("time", json!(at)),
        ("time", json!(at as f64 / 64.0)),
        ("time", json!(at as f64 / 8.0 - 2.0)),
        ("ts", json!(at.to_string())),
        ("Timestamp", json!(1_800_000_000.0 + at as f64 / 8.0)),
        ("time_ns", json!(1_800_000_000_000_000_000 + at as u64)),
        ("time", json!(format!("2027-01-02T03:04:{at:02}Z"))),
        ("time", json!(format!("2027-01-02T{hour}:00:00.{at:02}+{:02}:00", hour - 12))),
        ("@timestamp", json!(format!("2027-01-02 03:04:05,{at:03}"))),
        ("timeMillis", json!(at)),
        ("t", json!(format!("03:{at:02}:05"))),
    ]
}

/// Returns the events of `ops` in their true order, with the time that `time_of` gives each.
fn timed(ops: &[Op], spelling: usize, mut time_of: impl FnMut(usize) -> usize) -> Vec<Value> {
    let mut events = events(ops);
    for (at, event) in events.iter_mut().enumerate() {
        let (field, time) = spellings(time_of(at))[spelling].clone();
        event[field] = time;
    }
    events
}

fn outcome(object: Object, events: &[Value]) -> Result<Outcome, String> {
    let mut options = Options::default();
    options.object = Some(object);
    let report = check(lines(events, Value::to_string).as_bytes(), &options);
    report.map(|report| report.outcome()).map_err(|error| error.why)
}

#[test]
fn joined_files_get_their_true_verdict_or_a_refusal() {
    let mut random = Random(21);
    for spelling in 0..spellings(0).len() {
        let (mut refused, field) = (0, spellings(0)[spelling].0);
        for object in OBJECTS.repeat(10) {
            let ops = history(object, &SMALL, &mut random);
            let mut joined = timed(&ops, spelling, |at| at);
            joined.sort_by_key(|event| event["process"].as_u64());
            match outcome(object, &joined) {
                Ok(found) => assert_eq!(found, checked(object, &ops).outcome(), "{joined:?}"),
                Err(why) => {
                    assert!(
                        why.contains(&format!("`{field}`")) && why.contains("one record"),
                        "{why}"
                    );
                    refused += 1;
                }
            }
        }
        assert!(refused > 20, "{field}: {refused}");
    }
}

/// Each recorder reads the clock and writes its line later, so other lines may come in between.
#[test]
fn recorders_that_race_get_their_verdict() {
    let mut random = Random(22);
    for (object, spelling) in OBJECTS.repeat(30).into_iter().zip((0..11).cycle()) {
        let ops = history(object, &SMALL, &mut random);
        let (processes, mut written) = (events(&ops), [0; 3]);
        let events = timed(&ops, spelling, |at| {
            let process = processes[at]["process"].as_u64().unwrap() as usize;
            let since = std::mem::replace(&mut written[process], at);
            since + random.below((at - since + 1) as u64) as usize
        });
        assert_eq!(outcome(object, &events), Ok(checked(object, &ops).outcome()), "{events:?}");
    }
}

/// Returns the two events of an operation that runs from `time` to `time + 1`.
fn operation(process: u8, f: &str, value: &str, time: u8) -> String {
    let event = |kind, time| {
        format!("{{:process {process} :type :{kind} :f :{f} :value {value} :time {time}}}\n")
    };
    event("invoke", time) + &event("ok", time + 1)
}

#[test]
fn a_pass_must_hold_in_the_order_of_the_times_too() {
    let lost = operation(0, "read", "nil", 8) + &operation(1, "write", "1", 1);
    assert_says(&lost, |_| {}, "line 4: by the field `time`, this operation ends before a line");
    let skewed = operation(0, "read", "nil", 8) + &operation(1, "read", "nil", 1);
    assert_says(&skewed, |_| {}, YES);
    assert_says(&skewed, |_| {}, "although the field `time` decreases in line 3");
}

#[test]
fn a_pass_stands_if_each_client_has_its_own_clock() {
    // Process 1 reads after the write of process 0, although its clock says otherwise.
    let history = |read, last: u8| {
        let operations = [(0, "write", "1", 8), (1, "read", read, 1), (0, "read", "1", last)];
        operations.map(|(process, f, value, time)| operation(process, f, value, time)).concat()
    };
    assert_says(&history("1", 10), |_| {}, YES);
    assert_says(&history("nil", 10), |_| {}, "remove the field if the lines are in real-time");
    assert_says(&history("1", 7), |_| {}, "by the field `time`");
}

#[test]
fn a_process_that_begins_and_ends_the_file_hides_no_seam() {
    let history = operation(0, "write", "0", 1)
        + &operation(1, "read", "0", 50)
        + &operation(2, "write", "1", 10)
        + &operation(0, "read", "1", 90);
    assert_says(&history, |_| {}, "line 6: by the field `time`");
}

#[test]
fn a_log_of_jepsen_has_no_seam() {
    let events = ["0 :invoke :write 1", "0 :ok :write 1", "1 :invoke :read nil", "1 :ok :read nil"];
    let log = events.map(|event| format!("INFO  jepsen.util - {event}\n")).concat();
    let report = check(log.as_bytes(), &Options::default()).unwrap();
    assert_eq!(report.outcome(), Outcome::NotLinearizable);
    assert!(!report.to_string().contains("joined"), "{report}");
}

#[test]
fn a_violation_across_a_seam_names_it() {
    let (write, lost) = ((0, "write", "1"), (1, "read", "nil"));
    for (operations, is_timed, is_named) in [
        (&[write, lost][..], false, true),
        (&[(1, "read", "1"), write], false, true),
        (&[write, lost], true, false),
        (&[write, lost, (0, "read", "1")], false, false),
        (&[(0, "read", "nil"), (1, "write", "1"), lost], false, false),
    ] {
        let timed = operations.iter().zip((0..).step_by(2));
        let text: String = timed.map(|(it, time)| operation(it.0, it.1, it.2, time)).collect();
        let text = if is_timed { text } else { text.replace(":time", ":other") };
        let report = check(text.as_bytes(), &Options::default()).unwrap();
        assert_eq!(report.outcome(), Outcome::NotLinearizable);
        assert_eq!(report.to_string().contains("no process above line 3"), is_named, "{report}");
    }
}

#[test]
fn a_duration_in_the_completions_is_no_clock() {
    let events = "{:process 0 :type :invoke :f :write :value 1}
                  {:process 0 :type :ok :f :write :time_ms 9}
                  {:process 0 :type :invoke :f :read}
                  {:process 0 :type :ok :f :read :value nil :time_ms 2}";
    assert_says(events, |_| {}, NO);
}

#[test]
fn a_field_that_often_falls_within_a_process_is_no_clock() {
    // The field of each invocation and of its completion: a duration, and a time that Go left zero.
    for times in [[(0, 9), (0, 7), (0, 2), (0, 5)], [(1, 0), (2, 0), (3, 0), (4, 0)]] {
        for (last, says) in [(2, YES), (1, NO)] {
            let operations = [("write", 1), ("read", 1), ("write", 2), ("read", last)];
            let events = operations.into_iter().zip(times).map(|((f, value), (begin, end))| {
                let fields = format!(":process 0 :f :{f} :value {value} :time_ms");
                format!("{{:type :invoke {fields} {begin}}} {{:type :ok {fields} {end}}}\n")
            });
            assert_says(&events.collect::<String>(), |_| {}, says);
        }
    }
}
