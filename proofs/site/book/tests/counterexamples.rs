//! Each counterexample of the site explains itself, and leads back to the book.

use std::fs;

use libtest_mimic::Failed;
use serde_json::Value;
use walkdir::WalkDir;

/// The terms of the checks, which mean nothing to a reader of the book.
const JARGON: [&str; 9] = [
    "disabled step",
    "wrong end",
    "silent change",
    "missing action",
    "divergence",
    "maps to",
    "is not enabled",
    "dead state",
    "local invariant",
];

/// Returns the first part that a page with these runs lacks.
fn lack(page: &str, runs: &[Value]) -> Option<&'static str> {
    let ends: Vec<_> = runs.iter().map(|run| run["end"].as_str().unwrap_or_default()).collect();
    let is_marked = runs[0]["steps"].to_string().contains("\"title\":\"▶ ");
    let has_rule = runs[0]["text"].to_string().contains("\"Rule: ");
    let is_plain = |end: &&str| !JARGON.iter().any(|term| end.contains(term));
    let steps = runs.iter().filter_map(|run| run["steps"].as_array()).flatten();
    let mut titles =
        steps.filter_map(|step| Some(step["title"].as_str()?.trim_start_matches("▶ ")));
    let is_raw = |word: &str| {
        let is_call = |(at, _)| word[..at].ends_with(char::is_alphanumeric);
        word.contains(['=', '{']) || word.match_indices('(').any(is_call)
    };
    let is_worded =
        titles.all(|it| it.starts_with(char::is_lowercase) && !it.split(' ').any(is_raw));
    let has_steps = runs[0]["steps"] != Value::Array(Vec::new());
    let parts = [
        ("a single run", runs.len() == 1),
        ("a step's sentence in the target's words.rs", is_worded),
        (
            "a wrong or a missing step",
            !has_steps || is_marked != ends[0].contains("Missing step: "),
        ),
        ("a rule, or the correct step", has_rule || is_marked || ends[0].contains("Correct: ")),
        ("its harm", runs[0]["text"].to_string().contains("\"Harm: ")),
        ("an end in plain words", ends.iter().all(is_plain)),
        ("a link to its chapter", page.contains("← Chapter")),
        ("a link to the known bugs", page.contains("/docs/known-bugs.html#")),
    ];
    parts.into_iter().find(|(_, is_there)| !is_there).map(|(part, _)| part)
}

pub(crate) fn explain_themselves() -> Result<(), Failed> {
    let (mut checked, mut faults) = (0, Vec::new());
    for entry in WalkDir::new(crate::built("html/counterexamples")).min_depth(2) {
        let path = entry?.into_path();
        let page = fs::read_to_string(&path)?;
        let (head, data) = page.split_once("id=\"data\">").ok_or("a page has no data")?;
        let data: Value = serde_json::from_str(data.split("</script>").next().unwrap_or_default())?;
        // The page of a bug without a mutant only says so, and nothing links to it.
        if let Some(runs) = data["runs"].as_array().filter(|_| !page.contains("no mutant, so")) {
            checked += 1;
            faults.extend(lack(head, runs).map(|part| format!("{} lacks {part}", path.display())));
        }
    }
    assert!(checked > 300, "the test finds only {checked} counterexamples");
    if faults.is_empty() { Ok(()) } else { Err(faults.join("\n").into()) }
}
