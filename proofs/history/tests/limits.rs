//! Tests that the limits stop a check, and that stopping never turns a violation into a pass.

use std::io::repeat;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bisim_history::{
    Call, Function, Limits, Object, Observed, Operation, Options, Outcome, Output, Value, check,
    search,
};

#[test]
fn time_and_memory_limits_apply_while_reading() {
    let (mut small, mut short) = (Options::default(), Options::default());
    (small.memory, short.time) = (1 << 20, Duration::ZERO);
    let one_value = format!("{{:value [{}]}}", "1 ".repeat(100_000));
    for (report, says) in [
        (check(repeat(b' '), &small), "--memory"),
        (check(one_value.as_bytes(), &small), "--memory"),
        (check(repeat(b' '), &short), "--seconds"),
    ] {
        let report = report.unwrap();
        assert_eq!(report.outcome(), Outcome::Unknown);
        assert!(report.to_string().contains(says), "{report}");
        assert_eq!(report.to_json("file")["objects"][0]["verdict"], "truncated");
    }
}

#[test]
fn a_stop_is_prompt_and_never_turns_a_violation_into_a_pass() {
    let operation = |at: usize, function, input, output| Operation {
        call: Call { function, input, output },
        begin: 2 * at,
        end: Some(2 * at + 1),
    };
    let write = |at: usize| operation(at, Function::Write, (at as i64).into(), Output::Unknown);
    let mut history: Vec<_> = (0..3_000).map(write).collect();
    history.push(operation(3_000, Function::Read, Value::Nil, Output::Value(2_980.into())));
    let register = Observed::new(Object::Register, None, &history);
    let length = |patience: usize| {
        let calls = AtomicUsize::new(0);
        let stop = || calls.fetch_add(1, Ordering::Relaxed) >= patience;
        let limits = Limits { stop: &stop, ..Limits::default() };
        let found = search(&register, &history, limits);
        assert_ne!(found.outcome(), Outcome::Linearizable, "a stop after {patience} calls");
        let length = found.witness().len();
        assert!(calls.into_inner() < patience + 8);
        length
    };
    let lengths: Vec<_> = (0..40).map(length).collect();
    assert!(lengths[0] == 0 && lengths.iter().any(|length| *length > 100), "{lengths:?}");
    assert!(length(usize::MAX / 2) < lengths[39], "{lengths:?}");
}
