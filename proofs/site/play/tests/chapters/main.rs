//! The chapters' sections "Why it works": their runs happen, and their invariants exist.
//!
//! docs/contributing.md describes the markers that these tests read.

mod ballots;
mod leases;
mod primitives;
mod zab;

use std::fs;

use serde_json::Value;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/algorithms");

/// Reads a file, given its path from the folder of the chapters.
fn read(path: &str) -> String {
    let path = format!("{FOLDER}/{path}");
    fs::read_to_string(&path).expect(&path)
}

/// Returns the text below a heading, in each chapter that has any part of "Why it works".
fn sections(heading: &str) -> impl Iterator<Item = String> {
    let files = fs::read_dir(FOLDER).expect(FOLDER).flatten();
    let texts = files.flat_map(|file| fs::read_to_string(file.path()));
    let marks = ["\n## Why it works\n", "\n### How it breaks\n", "\n### The argument\n"];
    let texts: Vec<_> = texts.filter(|text| marks.iter().any(|mark| text.contains(mark))).collect();
    assert!(texts.len() >= 19, "a chapter has lost its section \"Why it works\"");
    texts.into_iter().map(move |text| {
        let missing = format!("the chapter {:?} lacks {heading:?}", until(&text, "\n"));
        let (_, below) = text.split_once(&format!("\n### {heading}\n")).expect(&missing);
        until(until(below, "\n## "), "\n### ").to_owned()
    })
}

fn until<'a>(text: &'a str, end: &str) -> &'a str {
    text.split_once(end).map_or(text, |(start, _)| start)
}

/// A run that a chapter prints.
struct Run {
    /// The last word of its marker.
    name: String,
    /// The cells of its table, without the head. It is empty for a run in prose.
    rows: Vec<Vec<String>>,
}

/// Returns the runs whose markers are of this kind.
fn runs(kind: &str) -> Vec<Run> {
    let text: String = sections("How it breaks").collect();
    let cells = |row: &str| row.split_terminator('|').skip(1).map(|it| it.trim().into()).collect();
    let run = |text: &str| {
        let table = until(text, "<!--").lines().filter(|line| line.starts_with('|'));
        Run { name: until(text, " -->").to_owned(), rows: table.skip(2).map(cells).collect() }
    };
    let runs: Vec<_> = text.split(&format!("<!-- run: {kind} ")).skip(1).map(run).collect();
    assert!(!runs.is_empty(), "no run is of the kind {kind}");
    runs
}

#[test]
fn each_wrong_rule_has_a_marker_or_a_seeded_bug() {
    for section in sections("How it breaks") {
        for marker in section.split("<!-- run: ").skip(1) {
            assert!(["puzzle", "ballots", "test"].contains(&until(marker, " ")), "{marker}");
        }
        // A wrong rule begins a paragraph, in bold.
        for unmarked in format!("\n{section}").split("\n\n**").skip(1) {
            assert!(until(unmarked, "<!-- run").contains(" --bug "), "{unmarked}");
        }
    }
    let figures = read("../../impls/src/raft/tests/figures.rs");
    let tests = figures
        + &read("../../proofs/small/raft_membership.rs")
        + include_str!("leases.rs")
        + include_str!("primitives.rs")
        + include_str!("zab.rs");
    for Run { name, .. } in runs("test") {
        assert!(tests.contains(&format!("#[test]\nfn {name}()")), "there is no test {name}");
    }
}

#[test]
fn each_named_invariant_is_in_the_linked_proof() {
    for argument in sections("The argument") {
        let mut links = argument.split("](").map(|rest| until(rest, ")"));
        let proof = links.find(|link| link.ends_with(".pyv")).map(read).unwrap_or_default();
        let lists = argument.split("(`").skip(1).map(|rest| until(rest, "`)"));
        let names: Vec<_> = lists.flat_map(|list| list.split('`').step_by(2)).collect();
        assert_eq!(names.is_empty(), proof.is_empty(), "{argument}");
        for name in names {
            let declares = |keyword| proof.contains(&format!("\n{keyword} [{name}]"));
            assert!(declares("invariant") || declares("safety"), "there is no invariant {name}");
        }
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().expect("the view has this list").iter()
}

/// Returns each Raft server's log, as the terms of its entries.
fn logs(view: &Value) -> Vec<String> {
    let terms = |node: &Value| items(&node["cells"]).map(|it| it["tone"].to_string()).collect();
    items(&view["scene"]["nodes"]).map(terms).map(|terms: Vec<_>| terms.join(" ")).collect()
}

#[test]
fn each_puzzle_passes_through_its_table_to_a_violation() {
    let puzzles: Value = toml::from_str(include_str!("../../puzzles.toml")).unwrap();
    for Run { name, rows } in runs("puzzle") {
        let (algorithm, bug) = name.split_once(':').expect(&name);
        let puzzle = items(&puzzles[algorithm]).find(|it| it["bug"] == bug).expect(&name);
        let parts = ["start", "solution"].into_iter().filter_map(|key| puzzle[key].as_str());
        let moves: Vec<_> = parts.flat_map(str::split_whitespace).collect();
        let after = |count| bisim_play::view(&format!("{name}/{}", moves[..count].join(",")));
        let mut views = (1..=moves.len()).map(after);
        for row in rows {
            assert!(views.any(|view| logs(&view) == row[1..]), "{name} does not reach {row:?}");
        }
        let end = after(moves.len());
        assert!(items(&end["invariants"]).any(|it| !it["broken_at"].is_null()), "{name}");
    }
}
