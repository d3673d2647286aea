//! The rules name what exists, leave out no action, and stand in the chapters.

use std::process::Command;
use std::sync::LazyLock;

use bisim_book::{Book, Chapter};
use bisim_test_support::output;

use super::tables::is_fresh;
use super::{files, root, text};

/// The output of `bisim list --json`.
pub(super) static LIST: LazyLock<String> = LazyLock::new(|| {
    let list =
        output(Command::new(env!("CARGO_BIN_EXE_bisim-under-test")).args(["list", "--json"]));
    String::from_utf8_lossy(&list.stdout).into_owned()
});

/// The chapters, or the faults of the rules.
static CHAPTERS: LazyLock<Result<Vec<Chapter>, String>> =
    LazyLock::new(|| Book::read(&root(), &LIST)?.chapters(&|_| String::new()));

pub(super) fn chapters() -> &'static [Chapter] {
    CHAPTERS.as_ref().unwrap_or_else(|faults| panic!("{faults}"))
}

#[test]
fn the_rules_resolve_and_the_chapters_show_them() {
    chapters().iter().for_each(|chapter| is_fresh(&chapter.path, &chapter.text));
}

#[test]
fn the_examples_of_every_chapter_are_doctests() {
    let line = |path: &String| {
        let file = path.rsplit('/').next().unwrap();
        format!("    {} {file:?}\n", file.trim_end_matches(".md").replace('-', "_"))
    };
    let lines: String = files(bisim_book::CHAPTERS, ".md").iter().map(line).collect();
    let examples = "proofs/site/book/src/examples.rs";
    let found = text(examples);
    let (head, _) = found.split_once("chapters! {").unwrap();
    is_fresh(examples, &format!("{head}chapters! {{\n{lines}}}\n"));
}
