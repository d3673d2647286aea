//! The edits of the rules: for each rule, a one-line bug in its code and the test that catches it.

use std::path::Path;

use crate::items::Kind;
use crate::rules_file::{File, Written, WrittenEdit};
use crate::sources::{Excerpt, Sources, files};

/// A change of one line that breaks a rule.
pub struct Edit {
    /// The function of the rule that contains `from`. Its file has that text once.
    pub item: Excerpt,
    /// The text that is replaced, within one line.
    pub from: String,
    /// The text that replaces it.
    pub to: String,
    /// The name of the test that then fails. It is one of the rule's tests.
    pub fails: String,
    /// Whether the chapter's Markdown shows the edit. The site shows every edit.
    pub shown: bool,
}

/// Resolves the edit of a rule, whose functions are `code`.
pub(crate) fn of_rule(
    rule: &Written,
    code: &[Excerpt],
    sources: &Sources,
) -> Result<Option<Edit>, String> {
    let Some(WrittenEdit { from, to, fails, shown }) = &rule.edit else { return Ok(None) };
    let item = code.iter().find(|item| item.text.lines().any(|line| line.contains(from)));
    let item = item.ok_or_else(|| format!("no line of the rule's code has `{from}`"))?.clone();
    if sources.read(&item.file)?.matches(from).count() > 1 {
        return Err(format!("{} has `{from}` several times: quote more of it", item.file));
    }
    if !rule.tests.contains(fails) {
        return Err(format!("the edit fails {fails}: add that test to the rule's `tests`"));
    }
    let (from, to, fails) = (from.clone(), to.clone(), fails.clone());
    Ok(Some(Edit { item, from, to, fails, shown: *shown }))
}

/// Returns the fault of a rule that has code but neither an edit nor a reason, or has both.
pub(crate) fn fault(rule: &Written) -> Option<&'static str> {
    match (rule.edit.is_some(), rule.unbreakable.trim().is_empty()) {
        (false, true) if !rule.code.is_empty() => Some(
            "the rule needs an `edit`, or in `unbreakable` the reason why no line can break it",
        ),
        (true, false) => Some("the rule has an `edit`, so remove `unbreakable`"),
        _ => None,
    }
}

/// An edit, with what it takes to run its test.
pub struct NamedEdit {
    /// The rule's family, target and title, as in `lock::mutex::avoid_lost_wake_ups`.
    pub name: String,
    /// The change.
    pub edit: Edit,
    /// The program that has the edit's test.
    pub program: Program,
}

/// A test program.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Program {
    /// The named tests of this family.
    Family(String),
    /// The unit tests of `bisim`.
    Library,
    /// The integration test of `bisim` with this name.
    Integration(String),
}

/// Returns the edits of all rules. Unlike [`Book::read`](crate::Book::read), this needs no
/// catalogue, and so no build of the targets.
///
/// Each edit that does not resolve is an error, which starts with the name of its rule.
pub fn edits(root: &Path) -> Vec<Result<NamedEdit, String>> {
    let mut sources = Sources::new(root);
    let mut paths = files(root, "proofs/src");
    paths.retain(|path| path.ends_with("/rules.toml"));
    let mut found = Vec::new();
    for path in &paths {
        let target = path.trim_start_matches("proofs/src/").trim_end_matches("/rules.toml");
        let target = target.replace('/', "::");
        let file = match sources.toml::<File>(path) {
            Ok(file) => file,
            Err(why) => {
                found.push(Err(format!("{target}: {why}")));
                continue;
            }
        };
        for rule in &file.rule {
            let name = format!("{target}::{}", snake_case(&rule.title));
            let mut resolve = || {
                let code = rule.code.iter().map(|it| sources.find(Kind::Shipped, it, &file.code));
                let code: Vec<_> = code.collect::<Result<_, _>>()?;
                let Some(edit) = of_rule(rule, &code, &sources)? else { return Ok(None) };
                let program = program(&edit.fails, &paths, &mut sources)?;
                Ok(Some(NamedEdit { name: name.clone(), edit, program }))
            };
            found.extend(resolve().map_err(|why: String| format!("{name}: {why}")).transpose());
        }
    }
    found
}

/// Returns the program that has a test. `rule_files` has the `rules.toml` of every target.
fn program(test: &str, rule_files: &[String], sources: &mut Sources) -> Result<Program, String> {
    let Some((target, _)) = test.split_once("::") else {
        let within = ["impls/src".to_owned(), "impls/tests".to_owned()];
        let file = sources.find(Kind::Test, test, &within)?.file;
        return Ok(match file.strip_prefix("impls/tests/") {
            Some(path) => Program::Integration(path.split(['/', '.']).take(1).collect()),
            None => Program::Library,
        });
    };
    // The simulations of the service layer have no folder of their own.
    if target.ends_with("_service") {
        return Ok(Program::Family("service".to_owned()));
    }
    let family = rule_files.iter().find_map(|path| {
        path.strip_prefix("proofs/src/")?.strip_suffix(&format!("/{target}/rules.toml"))
    });
    let family = family.ok_or_else(|| format!("there is no target {target}"))?;
    Ok(Program::Family(family.to_owned()))
}

fn snake_case(title: &str) -> String {
    let words = title.split(|it: char| !it.is_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("_").to_lowercase()
}
