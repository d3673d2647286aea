//! A history that the `Recorder` of 9da70af wrote keeps its verdicts.

use bisim_history::{Object, Options, Outcome, check};

#[test]
fn a_recorded_history_keeps_its_verdicts() {
    for (key, object, linearizable) in [
        ("counter", Object::Counter, true),
        ("lock", Object::Mutex, true),
        ("queue", Object::Queue, true),
        ("register", Object::Register, true),
        ("stale", Object::Register, false),
        ("text", Object::KeyValue, true),
    ] {
        // A violation would end the searches of the other keys.
        let field = format!(r#""key":"{key}""#);
        let lines = include_str!("9da70af.jsonl").split_inclusive('\n');
        let history: String = lines.filter(|line| line.contains(&field)).collect();
        let report = check(history.as_bytes(), &Options::default()).unwrap();
        let found: Vec<_> = report.keys().map(|key| (key.object(), key.outcome())).collect();
        let outcome = if linearizable { Outcome::Linearizable } else { Outcome::NotLinearizable };
        assert_eq!(found, [(object, outcome)], "{key}");
    }
    let whole = check(&include_bytes!("9da70af.jsonl")[..], &Options::default()).unwrap();
    assert_eq!((whole.keys().count(), whole.outcome()), (6, Outcome::NotLinearizable));
}
