//! The three files of each pair of the tour stand alone, and README describes them as they are.

use super::{files, is_test, text};

/// The folders of the models, of the code and of the tests.
const FOLDERS: [&str; 3] = ["models/small", "impls/small", "proofs/small"];

/// Returns the three files of each pair, in the order of [`FOLDERS`].
fn pairs() -> Vec<[String; 3]> {
    let mut tests = files(FOLDERS[2], ".rs");
    tests.retain(|path| is_test(path));
    assert_eq!(tests.len(), 10, "the small tests share no helper");
    tests.iter().map(|test| FOLDERS.map(|folder| test.replace(FOLDERS[2], folder))).collect()
}

#[test]
fn the_readme_gives_the_lines_of_each_file() {
    let readme = text("README.md");
    for pair in pairs() {
        let cells = pair.map(|path| format!("[{} lines]({path})", text(&path).lines().count()));
        let cells = cells.join(" | ");
        assert!(readme.contains(&cells), "README.md must have the cells {cells}");
    }
}

/// Checks the quotations of a page, and returns their files. A quotation is an `rs` block whose
/// first line names its file.
fn quoted_files(page: &str) -> Vec<String> {
    let mut files = Vec::new();
    for block in text(page).split("```rs\n// ").skip(1) {
        let mut lines = block.lines().map(str::trim).take_while(|line| *line != "```");
        let path = lines.next().expect("a quotation names its file");
        let (quotation, source) = (Vec::from_iter(lines), text(path));
        let source = Vec::from_iter(source.lines().map(str::trim));
        let is_quoted = source.windows(quotation.len()).any(|lines| lines == quotation);
        assert!(is_quoted, "{page} quotes lines that {path} does not have: {quotation:#?}");
        files.push(path.to_owned());
    }
    files
}

#[test]
fn the_readme_quotes_a_model_and_its_code() {
    assert_eq!(quoted_files("README.md"), ["models/small/raft.rs", "impls/small/raft.rs"]);
}

/// The quotations of the other chapters are generated.
#[test]
fn the_chapter_on_changes_of_members_quotes_its_model_and_its_code() {
    let mut files = quoted_files("docs/algorithms/raft-membership.md");
    files.dedup();
    let pair = ["models/small/raft_membership.rs", "impls/small/raft_membership.rs"];
    assert_eq!(files, pair.repeat(2));
}

#[test]
fn a_chapter_begins_with_the_files_of_each_pair() {
    let chapters: Vec<_> = files("docs/algorithms", ".md").iter().map(|path| text(path)).collect();
    let first_sections: Vec<_> =
        chapters.iter().filter_map(|it| it.split("\n## ").nth(1)).collect();
    for pair in pairs() {
        let has_all = |section: &&str| pair.iter().all(|path| section.contains(path));
        assert!(first_sections.iter().any(has_all), "no chapter begins with links to {pair:?}");
    }
}

/// A test could name a crate without `use`, so this checks each dependency of its package.
#[test]
fn each_test_imports_only_its_model_its_code_stateright_proptest_and_loom() {
    let manifest = text("proofs/small/Cargo.toml");
    let tables = manifest.split("dependencies]\n").skip(1).filter_map(|it| it.split("\n[").next());
    let entries = tables.flat_map(str::lines).filter(|line| line.starts_with(char::is_alphabetic));
    let names = entries.filter_map(|line| line.split(['.', ' ']).next());
    let others = names.filter(|name| !["stateright", "proptest", "loom"].contains(name));
    let mut forbidden: Vec<_> = others.map(|name| name.replace('-', "_")).collect();
    assert!(!forbidden.is_empty(), "the test finds the dependencies of the command");
    forbidden.push("include!".to_owned());

    for [model, code, test] in pairs() {
        let source = text(&test);
        assert_eq!(forbidden.iter().find(|word| source.contains(*word)), None, "{test}");
        let is_module = |line: &&str| line.ends_with(';') && line.split(' ').any(|it| it == "mod");
        let found = source.lines().filter(|line| line.contains("#[path") || is_module(line));
        let [model, code] = [model, code].map(|path| format!("#[path = \"../../{path}\"]"));
        let expected = [&code, "pub mod code;", &model, "pub mod model;"];
        assert_eq!(found.collect::<Vec<_>>(), expected, "{test}");
    }
}
