//! A history that the `Recorder` of 9da70af wrote keeps its verdicts.

use bisim_history::{Limits, Object, Verdict, judge, read};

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
        let mut history = read(&include_bytes!("9da70af.jsonl")[..]).unwrap();
        // A violation would end the searches of the other keys.
        history.events.retain(|event| event.key.text() == Some(key));
        let found = judge(&history, None, Limits::default()).unwrap().remove(0);
        let verdict = match found.verdict {
            Verdict::Linearizable(_) => Some(true),
            Verdict::NotLinearizable(_) => Some(false),
            Verdict::Unknown(_) => None,
        };
        assert_eq!((found.object, verdict), (object, Some(linearizable)), "{key}");
    }
}
