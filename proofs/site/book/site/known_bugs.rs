//! The list of known bugs, to which the site adds descriptions and counterexamples.

use crate::html::to_root;
use crate::traces::{self, Run, Runs};

/// The list's file, from the root of the repository.
pub(crate) const PAGE: &str = "docs/known-bugs.md";

/// Returns the name of the bug that a line of the page lists, if it lists one.
pub(crate) fn slug(line: &str) -> Option<&str> {
    Some(line.strip_prefix("- [")?.split_once(']')?.0)
}

/// Returns the page, in which each bug has an anchor, a link to the line of its record, and its
/// details. `runs` must have every listed bug.
pub(crate) fn with_details(page: &str, runs: &Runs) -> String {
    let expand = |line: &str| match slug(line) {
        Some(slug) => {
            let number = runs[slug].record.split(':').nth(1).unwrap_or_default();
            let item = line["- ".len()..].replacen(')', &format!("#L{number})"), 1);
            format!("- <a id=\"{slug}\"></a>{item}<br>{}\n", details(slug, &runs[slug]))
        }
        None => format!("{line}\n"),
    };
    page.lines().map(expand).collect()
}

fn details(slug: &str, Run { row, title, note, mutants, .. }: &Run) -> String {
    let label = if row == "own" { "Bug".to_owned() } else { format!("Bug {row}") };
    let text = format!("**{label}:** {title}.");
    if mutants.is_empty() {
        format!("{text} {note}")
    } else if mutants.iter().any(|mutant| mutant.steps.is_some()) {
        format!(r#"{text} <a href="{}{}">Counterexample</a>"#, to_root(PAGE), traces::page(slug))
    } else {
        text
    }
}
