//! Tests of history files that have comments or a title among their events.

use crate::meaning::{NO, YES, assert_says, table};

/// Returns the same history in six formats: a write of 1, and then a read that returns `read`.
fn histories(read: u8) -> Vec<String> {
    let records = [
        r#"{"op":"write","value":1,"start":0,"end":1}"#.to_owned(),
        format!(r#"{{"op":"read","result":{read},"start":2,"end":3}}"#),
    ];
    let events = [("invoke", "write", 1), ("ok", "write", 1), ("invoke", "read", read)];
    let events = events.into_iter().chain([("ok", "read", read)]);
    let json = events.map(|(kind, f, value)| {
        format!(r#"{{"process":0,"type":"{kind}","f":"{f}","value":{value}}}"#)
    });
    let json = json.collect::<Vec<_>>().join("\n");
    let edn = json.replace("\":", " ").replace("{\"", "{:").replace(",\"", " :");
    vec![
        records.join("\n"),
        format!("[\n{}\n]", records.join(",\n")),
        edn.replace('{', "#jepsen.history.Op{"),
        edn,
        json,
        table(&format!("write 1; read > {read}")),
    ]
}

#[test]
fn a_comment_changes_nothing() {
    assert_says(include_str!("data/cases/title-line.jsonl"), |_| {}, YES);
    for comment in
        ["// run {12}", "# run 12", "#run 12", "#", ";; run", "-- run", "/* run */", "```"]
    {
        for (read, says) in [(1, YES), (2, NO)] {
            for text in histories(read) {
                assert_says(&format!("{comment}\n{text}"), |_| {}, says);
                let between = text.replace('\n', &format!("\n  {comment}\n"));
                assert_says(&format!("{between}\n{comment}"), |_| {}, says);
            }
        }
    }
}

#[test]
fn a_title_is_skipped_and_reported() {
    for (read, says) in [(1, YES), (2, NO)] {
        for text in histories(read) {
            let text = format!("Run 12\n[three nodes]\n{text}");
            assert_says(&text, |_| {}, says);
            assert_says(&text, |_| {}, "the text above line 3 is a title");
        }
    }
}

#[test]
fn skipped_lines_count_in_the_line_numbers() {
    for above in ["// a\n// b\n", "/* a\n b */\n", "a\nb\n"] {
        assert_says(&format!("{above}{}", histories(2)[0]), |_| {}, "line 4 ");
    }
}

#[test]
fn a_damaged_record_is_not_skipped_as_a_title() {
    assert_says(&histories(2)[0][1..], |_| {}, "no events found");
    assert_says(&format!("12:00 {}", histories(2)[0]), |_| {}, "no events found");
}

#[test]
fn a_log_line_that_starts_with_a_hash_is_not_a_comment() {
    let log = "#7 jepsen.util: 0 :invoke :read nil\n#7 jepsen.util: 0 :ok :read 1\n";
    assert_says(log, |_| {}, NO);
}
