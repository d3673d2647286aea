//! Jepsen's workloads: each gets its verdict, or the name of the tool that checks it.

use crate::meaning::{NO, YES, assert_says, table};

#[test]
fn a_drain_dequeues_until_the_queue_is_empty() {
    assert_says(include_str!("data/queue-drain.edn"), |_| {}, "returns the enqueued element 2");
    for (operations, says) in [
        ("enqueue 1; enqueue 2; drain > [1 2]; dequeue; drain > []; drain", YES),
        ("enqueue 1; enqueue 1; drain > [1 1]", YES),
        ("enqueue 1; drain > fail; dequeue > 1", YES),
        ("enqueue [:a 1]; enqueue [:b 2]; drain [:b nil] > [:b [2]]", YES),
        ("enqueue 1; enqueue 2; drain > [2 1]", NO),
        ("enqueue 1; drain > [1 1]", NO),
        ("enqueue 1; drain > [1]; dequeue > 1", NO),
        ("enqueue 1; drain", NO),
        ("drain > [1]", "(set another with --initial)"),
        ("enqueue 1; drain > #{1}", "line 4: drain → #{1}: expected a list"),
        ("enqueue 1; drain > :exhausted", "expected a list"),
        ("write 1; drain > []", "no data type supports both drain"),
    ] {
        assert_says(&table(operations), |_| {}, says);
    }
    let filled = table("enqueue 2; drain > [1 2]");
    assert_says(&filled, |options| options.initial = Some("[1]".into()), YES);
    let timeout = table("enqueue 1; enqueue 2") + "1 :invoke :drain nil\n" + &table("dequeue");
    assert_says(&timeout, |_| {}, "may have removed any number of elements");
}

#[test]
fn other_workloads_are_refused_by_name() {
    let list_append = "list-append workload: use Elle";
    for (text, says) in [
        (include_str!("data/cases/list-append-stale.edn").to_owned(), list_append),
        (include_str!("data/cases/list-append-valid.edn").to_owned(), list_append),
        (include_str!("data/cases/bank.edn").to_owned(), "bank workload: use Jepsen's"),
        ("{:type :ok, :f :txn, :value [[:append 1 2]]}".to_owned(), list_append),
        (table("txn [[:r 1 nil] [:r 2 nil]]; txn [[:r 1 nil] [:append 1 2]]"), list_append),
        ("{:process 1, :type :invoke, :value [[:append 1 2]]}".to_owned(), list_append),
        (table("txn [7 [[:append 1 2]]]"), list_append),
        (table("read > []; broadcast 1"), "broadcast workload: use Maelstrom"),
        (table("assign [\"1\"]"), "Kafka workload: use Jepsen's"),
        (table("poll [[:poll]]"), "Kafka workload"),
        (table("send [[:send 1 2]]"), "Kafka workload"),
        (table("txn [[:poll] [:send 1 2]]"), "Kafka workload"),
        (table("read [[:r 1 nil] [:r 2 nil]]"), "long-fork workload"),
        (table("generate > 1"), "unique-ids workload"),
        (table("write [[:append 1 2]]; read > [[:append 1 2]]"), YES),
    ] {
        assert_says(&text, |_| {}, says);
    }
}

#[test]
fn a_first_read_of_another_value_hints_at_the_initial_value() {
    let hint = "(set another with --initial)";
    let registers = include_str!("data/cases/initial-zero.edn");
    assert_says(registers, |_| {}, hint);
    assert_says(registers, |options| options.initial = Some("0".into()), YES);
    for operations in [
        "txn [[:w :a 0]]; txn [[:r :a nil] [:r :b nil]] > [[:r :a 0] [:r :b 0]]",
        "add -1; read > 1; add 5",
        "add 5; read > 7",
    ] {
        assert_says(&table(operations), |_| {}, hint);
    }
    for operations in ["write 1; write 2; read > 1", "read > 0; add 5; read > 0", "add 5; read > 2"]
    {
        let report = bisim_history::check(table(operations).as_bytes(), &Default::default());
        let said = format!("= {}", report.unwrap());
        assert!(said.contains(NO) && !said.contains(hint), "{said}");
    }
}
