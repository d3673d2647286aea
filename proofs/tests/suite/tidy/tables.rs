//! The generated parts of the manual. With `BLESS=1` the tests rewrite them.

use std::{env, fs};

use bisim_models::common::{Kind, Params, Preset};
use bisim_proofs::evidence::{Bug, Deferred, Target};
use bisim_proofs::report::count;
use bisim_proofs::targets::targets;
use bisim_proofs::theorems::theorems;

use super::book::chapters;
use super::{root, text};
use crate::models::recorded_states;

const COMMAND: &str = "BLESS=1 cargo test --release -p bisim-proofs-tests tidy";

/// Compares the end of a page, from its marker on, with the generated lines.
fn is_current(page: &str, lines: &[String]) {
    let marker = format!("<!-- The rest is generated: {COMMAND} -->\n");
    let found = text(page);
    let (head, _) = found.split_once(&marker).expect("the page has the marker");
    is_fresh(page, &format!("{head}{marker}\n{}\n", lines.join("\n").trim()));
}

/// Compares a page with its expected text, or writes that text.
pub(super) fn is_fresh(page: &str, expected: &str) {
    if text(page) != expected {
        let is_blessed = env::var("BLESS").is_ok_and(|value| value == "1");
        assert!(is_blessed, "{page} is out of date: run `{COMMAND}`");
        fs::write(root().join(page), expected).expect("the page can be written");
    }
}

/// Returns the constants of a target's standard preset, without the flags that are off.
fn bounds(target: &Target) -> String {
    let params = Params::preset(target.model.parameters, Preset::Standard);
    let words = target.model.parameters.iter().filter_map(|parameter| {
        match (parameter.kind, params.get(parameter.name)) {
            (Kind::Flag, 0) => None,
            (Kind::Flag, _) => Some(parameter.name.to_owned()),
            (_, value) => Some(format!("{}={}", parameter.name, parameter.format(value))),
        }
    });
    words.collect::<Vec<_>>().join(", ")
}

fn target_row(target: &Target) -> String {
    let mut evidence: Vec<_> = target.evidence().iter().map(ToString::to_string).collect();
    if theorems().iter().any(|theorem| theorem.target() == target.name()) {
        evidence.push("proved".into());
    }
    let chapter = chapters().iter().find(|it| it.targets.iter().any(|name| name == target.name()));
    format!(
        "| [{}]({}) | {} | {} | {} |",
        target.name(),
        chapter.expect("every target has a chapter").path.trim_start_matches("docs/"),
        bounds(target),
        count(recorded_states(target, Preset::Standard)),
        evidence.join(", "),
    )
}

#[test]
fn the_page_of_algorithms_lists_the_targets() {
    let head = "| target | bounds | states | evidence |\n|---|---|---|---|";
    let mut lines = vec![head.to_owned()];
    lines.extend(targets().iter().map(target_row));
    is_current("docs/algorithms.md", &lines);
}

#[test]
fn the_readme_counts_the_catalogue() {
    let (targets, mut page) = (targets(), text("README.md"));
    let seeded = targets.iter().flat_map(|it| &it.bugs).filter(|bug| !bug.mutants.is_empty());
    for (number, link) in [
        (targets.len(), " models](docs/algorithms.md#targets)"),
        (theorems().len(), " safety theorems](docs/proofs.md)"),
        (seeded.count(), " seeded bugs](docs/known-bugs.md)"),
    ] {
        let (before, after) = page.split_once(link).expect(link);
        page = format!("{}{number}{link}{after}", before.trim_end_matches(char::is_numeric));
    }
    is_fresh("README.md", &page);
}

/// Returns a bug's line. The site finds it by its beginning, and adds the description.
fn bug_line(target: &Target, bug: &Bug) -> String {
    let Bug { slug, source, record, mutants, .. } = bug;
    let mark = match mutants[..] {
        [] => " *No mutant.*",
        _ if target.is_model_only(bug) => " *Model only.*",
        _ => "",
    };
    format!("- [{slug}](../{}): {source}.{mark}", record.file())
}

fn deferred_line(Deferred { row, title, source, with, reason }: &Deferred) -> String {
    format!("- **{row}** {title} ({source}). *Needs {with}:* {reason}")
}

#[test]
fn the_page_of_known_bugs_lists_the_records() {
    let targets = targets();
    let bugs = targets.iter().flat_map(|target| &target.bugs);
    let (absent, seeded): (Vec<_>, Vec<_>) = bugs.partition(|bug| bug.mutants.is_empty());
    let deferred = targets.iter().flat_map(|target| target.deferred).count();
    let of_model =
        |target: &Target| target.bugs.iter().filter(|bug| target.is_model_only(bug)).count();
    let model_only: usize = targets.iter().map(of_model).sum();
    let mut lines = vec![format!(
        "{} bugs have mutants, {} cannot show here, and {deferred} need a missing feature.\n\
         {model_only} bugs of implemented targets are *model only*: no mutant changes the code.",
        seeded.len(),
        absent.len(),
    )];
    for target in targets.iter().filter(|target| target.bugs.len() + target.deferred.len() > 0) {
        lines.push(format!("\n## {}\n", target.name()));
        lines.extend(target.bugs.iter().map(|bug| bug_line(target, bug)));
        lines.extend(target.deferred.iter().map(deferred_line));
    }
    is_current("docs/known-bugs.md", &lines);
}
