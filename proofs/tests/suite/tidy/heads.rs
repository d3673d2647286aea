//! Generates the head of each family's file in `proofs/tests/properties`, from the catalogue.

use bisim_proofs::evidence::{ConformOptions, Evidence, Target};
use bisim_proofs::targets::targets;
use serde_json::Value;

use super::book::LIST;
use super::tables::is_fresh;
use super::{files, root, text};

const MAX_COLUMNS: usize = 100;
/// The modules of a target that neither draw nor map the cases of its test `sampled`.
const OTHER_CHECKS: [&str; 4] = ["/bugs", "/one_step", "/recovery", "/theorem"];

/// Returns an item of a list in a module's documentation, on as many lines as it needs.
fn item(label: &str, text: &str) -> String {
    let mut lines = vec![format!("//! - {label}:")];
    for word in text.split_whitespace() {
        let line = lines.last_mut().expect("the label is the first line");
        if line.chars().count() + 1 + word.chars().count() <= MAX_COLUMNS {
            *line += &format!(" {word}");
        } else {
            lines.push(format!("//!   {word}"));
        }
    }
    lines.join("\n") + "\n"
}

fn quoted<T: AsRef<str>>(names: impl IntoIterator<Item = T>) -> String {
    Vec::from_iter(names.into_iter().map(|name| format!("`{}`", name.as_ref()))).join(", ")
}

/// Returns the description that the target's first sampled system gives of its cases.
fn drawn(target: &Target) -> Option<String> {
    let system = target.systems.iter().find(|it| it.evidence().contains(&Evidence::Sampled))?;
    let options = ConformOptions { cases: 1, quick: true, ..ConformOptions::default() };
    let scope = system.conform_by(Evidence::Sampled, &options).remove(0).scope;
    // The seed and the length of a schedule depend on the options.
    let scope = scope.trim_start_matches("shuttle: ").split(", seed ").next()?;
    Some(match scope.split_once(", schedules of up to ") {
        Some((nodes, _)) => format!("{nodes}; random schedules of events and faults"),
        None => scope.to_owned(),
    })
}

/// Returns the files of the target's code. If its entry names only a page, its rules name them.
fn code(target: &Target) -> String {
    let is_code = |path: &&&str| path.starts_with("impls/") && path.ends_with(".rs");
    let listed = quoted(target.files.iter().filter(is_code));
    if !listed.is_empty() {
        return listed;
    }
    let rules = text(&format!("{}/rules.toml", target.proofs()));
    let rules: toml::Table = rules.parse().expect("the rules are TOML");
    let listed = rules["code"].as_array().expect("the rules list the code");
    quoted(listed.iter().filter_map(toml::Value::as_str))
}

/// Returns the file or the folder of a module, given its path without an extension.
fn module(path: &str) -> Option<String> {
    [format!("{path}.rs"), path.to_owned()].into_iter().find(|it| root().join(it).exists())
}

/// Returns those files of some modules that serve the test `sampled`, and contain one of `words`.
fn files_with(modules: &[String], words: &[&str]) -> Option<Vec<String>> {
    let of =
        |path: &String| if path.ends_with(".rs") { vec![path.clone()] } else { files(path, ".rs") };
    let mut found = Vec::from_iter(modules.iter().flat_map(of));
    found.retain(|path| !OTHER_CHECKS.iter().any(|other| path.contains(other)));
    found.retain(|path| words.iter().any(|word| text(path).contains(word)));
    (!found.is_empty()).then_some(found)
}

/// Returns the files of the target's generator and of its mapping. A target that lacks one shares
/// it with a module of its family, which its entry imports.
fn generator_and_mapping(target: &Target) -> [Vec<String>; 2] {
    let (family, folder) = (target.folder, target.proofs());
    let (entry, absolute) = (text(&format!("{folder}/mod.rs")), format!("use crate::{family}::"));
    let imports = entry.lines().filter_map(|line| {
        line.strip_prefix("use super::").or_else(|| line.strip_prefix(&absolute))
    });
    let names = imports.flat_map(|it| it.split(|it: char| !it.is_alphanumeric() && it != '_'));
    let names = names.filter(|name| !name.is_empty());
    let shared =
        Vec::from_iter(names.filter_map(|it| module(&format!("proofs/src/{family}/{it}"))));

    let own = |name| module(&format!("{folder}/{name}")).map(|path| vec![path]);
    let draws = ["proptest::", "Samples"];
    let generator = files_with(std::slice::from_ref(&folder), &draws)
        .or_else(|| files_with(&shared, &draws))
        .or_else(|| own("scenarios"));
    let mapping = own("mapping").or_else(|| files_with(&shared, &["Mapping<", "Mapping for"]));
    [generator, mapping].map(|paths| paths.unwrap_or_else(|| vec![format!("{folder}/mod.rs")]))
}

fn section(target: &Target, tests: &[&str]) -> String {
    let mut text = format!("//!\n//! # {}\n//!\n{}", target.name(), item("Tests", &quoted(tests)));
    let models = target.files.iter().filter(|path| path.starts_with("models/"));
    text += &item("Model", &quoted(models));
    if let Some(drawn) = drawn(target) {
        let [generator, mapping] = generator_and_mapping(target);
        text += &item("Code", &code(target));
        text += &item("proptest draws", &drawn);
        text += &item("Generator", &quoted(generator));
        text += &item("Mapping", &quoted(mapping));
    }
    text
}

fn head(family: &[Target], list: &Value) -> String {
    let name = family[0].folder;
    let mut head = format!(
        "//! The named tests of the family `{name}`, which check its full models and the library.\n\
         //!\n\
         //! `cargo test -p bisim-family -F {name}` runs them. Each test `sampled` is a\n\
         //! property test, which compares the code with its model after each step.\n\
         //! `docs/property-tests.md` describes the other kinds, and the long tests. This head\n\
         //! is generated from the catalogue.\n"
    );
    let mut others = Vec::new();
    for target in family {
        let mut entries = list["targets"].as_array().into_iter().flatten();
        let entry = entries.find(|it| it["target"] == target.name()).expect("it is listed");
        let tests = entry["tests"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let prefix = format!("{}::", target.name().replace('-', "_"));
        let (own, shared): (Vec<_>, Vec<_>) = tests.partition(|test| test.starts_with(&prefix));
        head += &section(target, &own);
        others.extend(shared);
    }
    others.sort_unstable();
    others.dedup();
    if !others.is_empty() {
        head += &format!("//!\n//! # The whole family\n//!\n{}", item("Tests", &quoted(others)));
    }
    head
}

#[test]
fn each_familys_file_begins_with_its_tests_and_their_sources() {
    let list = serde_json::from_str(&LIST).unwrap();
    for family in targets().chunk_by(|one, next| one.folder == next.folder) {
        let path = format!("proofs/tests/properties/{}.rs", family[0].folder);
        let old = text(&path);
        let (_, rest) = old.split_once("\n\n").expect("a blank line ends the head");
        is_fresh(&path, &format!("{}\n{rest}", head(family, &list)));
    }
}
