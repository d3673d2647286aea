//! Tests that a large set is decided, and that the report names the wrong elements.

use bisim_history::{Options, check};

#[test]
fn a_set_that_is_too_large_for_the_search_is_decided() {
    let event = |process, kind, f, value: &str| format!("{process}\t:{kind}\t:{f}\t{value}\n");
    let add = |id: u32, kind| event(id, kind, "add", &id.to_string());
    let mut adds = String::new();
    for batch in (0..5_000).step_by(10).map(|first| first..first + 10) {
        adds.extend(batch.clone().map(|id| add(id, "invoke")));
        adds.extend(batch.map(|id| add(id, if id % 100 == 0 { "info" } else { "ok" })));
    }
    let mut options = Options::default();
    options.memory = 12 << 20;

    let (begin, none) = (event(5_000, "invoke", "read", "nil"), String::new());
    for (missing, before, after, says) in [
        (700, &none, &begin, "linearizable · set"),
        (777, &none, &begin, "is missing the element 777"),
        (777, &begin, &none, "contains 4999 but not 777"),
    ] {
        let seen: Vec<_> = (0..5_000).filter(|id| *id != missing).collect();
        let end = event(5_000, "ok", "read", &format!("{seen:?}"));
        let text = format!("{before}{adds}{after}{end}");
        let said = check(text.as_bytes(), &options).unwrap().to_string();
        assert_eq!(said.starts_with("linearizable"), missing == 700, "{said}");
        assert!(said.contains(says) && said.len() < 1_000, "{said}");
    }
}

#[test]
fn the_wrong_element_of_two_overlapping_reads_is_named() {
    for (first, second, note) in [
        ("[77]", "[]", "the last read is missing the element 77"),
        ("[]", "[77]", "the last read is missing the element 77"),
        ("[77]", "[77 77]", "the last read contains 77 more than once"),
        ("[1 77]", "[2 77]", "the last read contains 2 but not 1"),
    ] {
        let text = format!(
            "0 :invoke :add 77\n0 :ok :add 77\n1 :invoke :add 1\n2 :invoke :add 2\n\
             3 :invoke :read nil\n4 :invoke :read nil\n3 :ok :read {first}\n4 :ok :read {second}\n"
        );
        let said = check(text.as_bytes(), &Options::default()).unwrap().to_string();
        assert!(said.contains(note), "{said}");
    }
}
