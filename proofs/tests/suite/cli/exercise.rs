//! Exercises: a hidden bug, its counterexample, and the question which mistake it is.

use std::io::Write as _;
use std::process::Stdio;
use std::time::Duration;

use bisim_test_support::Process;

use super::{command, exit, folder, stdout};

/// Does an exercise with these lines as answers.
fn answered(args: &str, lines: &str) -> String {
    let mut command = command(&folder(&args.replace(' ', "_")), args);
    let command = command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = Process::spawn(command);
    let mut stdin = child.stdin.take().expect("it is piped");
    stdin.write_all(lines.as_bytes()).expect("the command reads its answers");
    drop(stdin);
    let output = child.ends_within(Duration::from_secs(60));
    assert_eq!(exit(&output), 0, "{args}");
    stdout(&output)
}

#[test]
fn an_exercise_hides_a_bug_until_it_is_named() {
    let args = "exercise mutex --seed 1";
    let text = answered(args, "h\n1\n2\n3\n4\n");
    let (question, answers) = text.split_once("Which bug causes this").expect("a question");
    assert!(question.contains("violated: ") && question.contains('✗'), "{question}");
    assert!(!question.contains("lock/") && !question.contains('▶'), "{question}");
    assert!(answers.contains("look at step ") && answers.contains("✓ right"), "{answers}");
    // Without an answer, the end of the input ends the exercise, with the same bug.
    let bug = |text: &str| text.lines().last().map(str::to_owned).expect("it has lines");
    assert!(bug(&text).contains("again  bisim check mutex --bug lock/"), "{text}");
    assert_eq!(bug(&answered(args, "")), bug(&text));
}

#[test]
fn no_other_answer_has_the_same_counterexample() {
    let text = answered("exercise lease-lock --seed 2", "");
    assert!(text.ends_with("lock/refuses-only-the-last\n") && text.contains("1 to 4"), "{text}");
    assert!(!text.contains("does not check the fencing token"), "{text}");
}

#[test]
fn no_list_has_only_the_right_answer() {
    for seed in 0..8 {
        let text = answered(&format!("exercise classics --seed {seed}"), "");
        assert!(text.contains("type 1 to ") && !text.contains("type 1 to 1 "), "{text}");
    }
    // This model has only one bug.
    let text = answered("exercise abstract-lock --seed 0", "");
    assert!(text.contains("counterexample?\ntype h for a hint"), "{text}");
}
