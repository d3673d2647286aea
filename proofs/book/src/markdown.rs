//! The generated Markdown of a chapter. Its links lead to files, so no edit of a line outdates it.

use crate::catalogue::Target;
use crate::seeded::Seeded;
use crate::{Edit, Excerpt, Rule};

/// The way from a chapter to the root of the repository.
const ROOT: &str = "../..";

fn link(name: &str, file: &str) -> String {
    format!("[`{name}`]({ROOT}/{file})")
}

fn listed(items: impl Iterator<Item = String>) -> String {
    items.collect::<Vec<_>>().join(", ")
}

pub(crate) fn rule(rule: &Rule) -> String {
    let Rule { title, says, paper, .. } = rule;
    let links = |items: &[Excerpt]| listed(items.iter().map(|item| link(&item.name, &item.file)));
    let lines = [
        ("Source", paper.clone()),
        ("Model", links(&rule.model)),
        ("Specification", links(&rule.specification)),
        ("One file", links(&rule.small)),
        ("Code", links(&rule.code)),
        ("Tests", listed(rule.tests.iter().map(|test| link(&test.name, &test.file)))),
        ("Bugs", listed(rule.bugs.iter().map(|bug| link(&bug.slug, &bug.file)))),
        ("Try", edit(rule).filter(|_| is_shown(rule)).unwrap_or_default()),
        ("No edit", rule.unbreakable.clone()),
    ];
    let lines = lines.iter().filter(|(_, text)| !text.is_empty());
    let lines: String = lines.map(|(label, text)| format!("- {label}: {text}\n")).collect();
    format!("\n### {title}\n\n{says}\n\n{lines}{}", seeded(&rule.seeded))
}

/// Returns the list of a rule's seeded edits, which all change one file.
fn seeded(all: &[Seeded]) -> String {
    let Some(first) = all.first() else { return String::new() };
    let file = link(&format!("{}.rs", first.name), &first.path());
    let command = format!("cargo test --release --test {}", first.name);
    let mut text = format!("- Break {file}, and `{command}` fails:\n");
    for Seeded { edit, .. } in all {
        let (from, to, says) = (edit.from.trim(), edit.to.trim(), edit.says);
        text += &match to {
            "" => format!("  - Delete `{from}`. {says}\n"),
            _ => format!("  - Replace `{from}` by `{to}`. {says}\n"),
        };
    }
    text
}

fn is_shown(rule: &Rule) -> bool {
    rule.edit.as_ref().is_some_and(|edit| edit.shown)
}

/// Returns the line of a rule's edit, if the chapter's Markdown leaves it out.
pub fn further_edit(rule: &Rule) -> String {
    let edit = edit(rule).filter(|_| !is_shown(rule));
    edit.map(|text| format!("- Try: {text}\n")).unwrap_or_default()
}

fn edit(rule: &Rule) -> Option<String> {
    let Edit { item, from, to, fails, .. } = rule.edit.as_ref()?;
    let command = &rule.tests.iter().find(|test| test.name == *fails)?.command;
    let change = match (from.trim(), to.trim()) {
        (from, "") => format!("delete `{from}`"),
        (from, to) => format!("replace `{from}` by `{to}`"),
    };
    Some(format!("in {}, {change}. Then `{command}` fails.", link(&item.name, &item.file)))
}

/// Returns the table of the targets' evidence, and the commands that run it.
pub(crate) fn checks<'a>(targets: impl Iterator<Item = &'a Target>) -> String {
    let (mut rows, mut commands) = (String::new(), String::new());
    let (mut sampled, mut proved) = (None, Vec::new());
    for target in targets {
        let Target { name, tests, .. } = target;
        let prefix = format!("{}::", name.replace('-', "_"));
        let kinds = listed(tests.iter().map(|test| test.trim_start_matches(&prefix).to_owned()));
        let theorem = target.specification().map(|path| format!("[yes]({ROOT}/{path})"));
        rows += &format!("| {name} | {kinds} | {} |\n", theorem.as_deref().unwrap_or("no"));
        commands += &format!("{}  # slow\n", target.test_command(&prefix));
        let test = tests.iter().find(|test| test.ends_with("::sampled"));
        sampled = sampled.or(test.map(|test| target.test_command(test)));
        proved.extend(target.proved.then_some(name.as_str()));
    }
    commands.extend(sampled.map(|command| format!("PROPTEST_CASES=5000 {command}  # slow\n")));
    if !proved.is_empty() {
        commands += &format!("bisim prove {}  # slow\n", proved.join(" "));
    }
    let head = "| target | [tests](../property-tests.md) | [proved](../proofs.md) |\n|---|---|---|";
    if rows.contains("one_step") || rows.contains("recovers") {
        rows += "\n[From any state](../any-state.md) explains the further tests of the code.\n";
    }
    format!("\n{head}\n{rows}\n```sh\n{commands}```\n")
}
