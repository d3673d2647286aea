//! The rules name what exists, leave out no action, and stand in the chapters.

use std::fs;
use std::process::Command;
use std::sync::LazyLock;

use bisim_book::{Book, Chapter};
use bisim_test_support::output;

use super::tables::is_fresh;
use super::{root, text};

/// The chapters, or the faults of the rules.
static CHAPTERS: LazyLock<Result<Vec<Chapter>, String>> = LazyLock::new(|| {
    let list =
        output(Command::new(env!("CARGO_BIN_EXE_bisim-under-test")).args(["list", "--json"]));
    Book::read(&root(), &String::from_utf8_lossy(&list.stdout))?.chapters(&|_| String::new())
});

pub(super) fn chapters() -> &'static [Chapter] {
    CHAPTERS.as_ref().unwrap_or_else(|faults| panic!("{faults}"))
}

#[test]
fn the_rules_resolve_and_the_chapters_show_them() {
    chapters().iter().for_each(|chapter| is_fresh(&chapter.path, &chapter.text));
}

#[test]
fn the_examples_of_every_chapter_are_doctests() {
    let examples = "proofs/site/book/src/examples.rs";
    let listed = text(examples);
    for entry in fs::read_dir(root().join(bisim_book::CHAPTERS)).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        let is_listed = listed.contains(&format!("\"{name}\""));
        assert!(is_listed || !name.ends_with(".md"), "add {name} to {examples}");
    }
}
